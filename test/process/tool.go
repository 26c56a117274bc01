package process

import (
	"os"
	"path/filepath"
	"testing"
)

// Tool returns the path of a program that a script in test/tools has installed. The test fails if the program is missing.
// Tool does not run the script: on a new machine, a test then fails if it needs a tool that its target does not install.
func Tool(t testing.TB, script string, path ...string) string {
	t.Helper()
	tools := os.Getenv("FLOEBERG_TOOLS")
	if tools == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			t.Fatalf("neither FLOEBERG_TOOLS nor a home folder is set: %v", err)
		}
		tools = filepath.Join(home, ".cache", "floeberg-tools")
	}
	program := filepath.Join(append([]string{tools}, path...)...)
	if _, err := os.Stat(program); err != nil {
		t.Fatalf("a tool is not installed: %v; run test/tools/%s", err, script)
	}
	return program
}
