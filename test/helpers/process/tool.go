package process

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// ToolsDir returns the directory of the installed tools.
func ToolsDir() (string, error) {
	if tools := os.Getenv("FLOEBERG_TOOLS"); tools != "" {
		return tools, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("neither FLOEBERG_TOOLS nor a home folder is set: %w", err)
	}
	return filepath.Join(home, ".cache", "floeberg-tools"), nil
}

// Tool returns the path of a binary that a script in test/tools has installed. The test fails if the binary is missing. Tool deliberately does not
// run the script. If a make target forgets to install a tool, the tests should reveal that by failing on a new machine.
func Tool(t testing.TB, script string, path ...string) string {
	t.Helper()
	tools, err := ToolsDir()
	if err != nil {
		t.Fatal(err)
	}
	binary := filepath.Join(append([]string{tools}, path...)...)
	if _, err := os.Stat(binary); err != nil {
		t.Fatalf("a tool is not installed: %v; run test/tools/%s", err, script)
	}
	return binary
}
