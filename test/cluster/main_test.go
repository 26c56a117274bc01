package cluster_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/cluster"
)

// start starts a cluster for one test.
func start(t testing.TB, o cluster.Options) *cluster.Cluster {
	t.Helper()
	needProcesses(t)
	return cluster.Start(t, o)
}

func needProcesses(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
}

// within returns a context with a timeout for one step of a test.
func within(t testing.TB, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// warningsOf returns the warnings and errors in a log, except those about this machine's disk.
func warningsOf(log string) []string {
	var out []string
	for line := range strings.Lines(log) {
		if (strings.Contains(line, "level=WARN") || strings.Contains(line, "level=ERROR")) && !strings.Contains(line, `msg="low disk space"`) {
			out = append(out, line)
		}
	}
	return out
}
