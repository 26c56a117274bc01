package box

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// Tool runs a script of test/tools, and returns the path that it prints.
func Tool(t testing.TB, script string, args ...string) string {
	t.Helper()
	return onHost(t, filepath.Join("test", "tools", script), args...)
}

// Python returns the path of an interpreter that has PyIceberg and DuckDB.
func Python(t testing.TB) string {
	t.Helper()
	return Tool(t, "python.sh", "test/conformance/pyiceberg/requirements.txt", "test/conformance/duckdb/requirements.txt")
}

// onHost runs a command in the real checkout, outside of any box, and returns its output.
func onHost(t testing.TB, name string, args ...string) string {
	t.Helper()
	root, err := cluster.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stderr = root, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}
