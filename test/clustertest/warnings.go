package clustertest

import (
	"slices"
	"strings"
)

// WithoutSlowDisk returns the warnings that a test has caused. On a busy machine, any write to the
// raft log can be slow, and the status then warns of a slow disk for a minute.
func WithoutSlowDisk(warnings []string) []string {
	return slices.DeleteFunc(slices.Clone(warnings), func(w string) bool {
		return strings.Contains(w, "slow disk: a write to the raft log took")
	})
}
