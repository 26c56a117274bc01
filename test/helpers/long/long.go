// Package long marks the work that `make long` does and CI leaves out, because it is slow and seldom breaks.
//
// Use the package only in the body of a Test function: test/tools/long.sh finds the long tests by that.
package long

import (
	"os"
	"path"
	"slices"
	"testing"
)

// enabled reports whether the long forms of the tests run.
func enabled() bool { return os.Getenv("FLOEBERG_TEST_LONG") != "" }

// Only skips a test or a subtest, except in `make long`.
func Only(t *testing.T) {
	t.Helper()
	if !enabled() {
		t.Skip("runs in make long, or with FLOEBERG_TEST_LONG=1")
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
	if enabled() {
		return full
	}
	return small
}
