package clitest

import (
	"bytes"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
)

// The exit codes that docs/commands.md promises.
const (
	ExitDone   = 0
	ExitFailed = 1
	ExitUsage  = 2
	ExitConfig = 78
)

// AdminKey is the bootstrap key of all nodes that this package starts.
const AdminKey = "fb_test_0123456789abcdef"

// Command runs a command line in this process, and returns its exit code and its output.
func Command(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = rootcmd.Run(t.Context(), Build, args, &out, &errs)
	return code, out.String(), errs.String()
}

// Expect runs a command line, and checks its exit code and that its output contains text.
func Expect(t *testing.T, code int, text string, args ...string) {
	t.Helper()
	if got, stdout, stderr := Command(t, args...); got != code || !strings.Contains(stdout+stderr, text) {
		t.Errorf("want exit code %d and %q, got %d: %s%s", code, text, got, stdout, stderr)
	}
}
