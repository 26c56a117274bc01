// Package long gives a test a small size for CI and a full size for `make long`. The build tag "long" selects the full size.
//
// A file that calls Only, Subtests or Size names both of its targets, as in "//go:build engines || long_hive".
package long

import (
	"path"
	"slices"
	"testing"
)

// Only skips a subtest, except in `make long`. A whole test that CI leaves out needs only the build tag of its part.
func Only(t *testing.T) {
	t.Helper()
	if !enabled {
		t.Skip("runs in make long, or with the build tag long")
	}
}

// Subtests is like Only, if the running subtest has one of the names.
func Subtests(t *testing.T, names ...string) {
	t.Helper()
	if slices.Contains(names, path.Base(t.Name())) {
		Only(t)
	}
}

// UnderRace is like Only, if the race detector is on. The test still runs in CI without it.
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
