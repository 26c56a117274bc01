// Package long gives a test a small size for CI and a full size for `make long`. The build tag "long" selects the full size.
//
// A file that calls Only, Subtests or Size needs the build tags of both its CI target and its long target, as in
// "//go:build engines || long_hive".
package long

import (
	"path"
	"slices"
	"testing"
)

// Only skips a subtest, except in `make long`. To exclude a whole test from CI, give its file only the build tag of a long
// target, such as long_hive.
func Only(t *testing.T) {
	t.Helper()
	if !enabled {
		t.Skip("runs in make long, or with the build tag long")
	}
}

// Subtests calls Only if the running subtest has one of the given names.
func Subtests(t *testing.T, names ...string) {
	t.Helper()
	if slices.Contains(names, path.Base(t.Name())) {
		Only(t)
	}
}

// UnderRace calls Only if the race detector is on. CI still runs the test without the race detector.
func UnderRace(t *testing.T) {
	t.Helper()
	if race {
		Only(t)
	}
}

// Size returns the size of a test: full in `make long`, otherwise small.
func Size[T any](small, full T) T {
	if enabled {
		return full
	}
	return small
}
