//go:build engines

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

const teamsHeading = "## Example: three teams"

// TestTutorial follows the example of three teams in docs/grants.md.
func TestTutorial(t *testing.T) {
	t.Parallel()
	blocks := manual.Blocks(t, "grants.md", teamsHeading)
	for i, printed := range follow(t, start(t, cluster.Options{}).Nodes[0].URL, blocks) {
		wantOutput(t, blocks[i], printed)
	}
}

// follow runs the shell scripts of a page in one shell, and returns the output of each block.
func follow(t *testing.T, address string, blocks []manual.Block) []string {
	t.Helper()
	for _, tool := range []string{"jq", "curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Fatalf("the commands of the page use %s; install it: %v", tool, err)
		}
	}
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	if len(blocks) < 3 || !strings.Contains(blocks[0].Text, "FLOEBERG_KEY=…") {
		t.Fatalf("%d blocks; the first must set the address and the key:\n%s", len(blocks), blocks[0].Text)
	}
	// Replace the first block, in which a reader of the page would enter their own address and key.
	script := fmt.Sprintf("set -eu\nexport FLOEBERG_ADDR=%s FLOEBERG_KEY=%s\n", address, cluster.Key)
	const mark = "=== end of a block ==="
	for _, b := range blocks[1:] {
		if b.Language == "sh" {
			script += b.Text
		}
		script += "echo '" + mark + "'\n"
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir = t.TempDir()
	// The page's commands call the binary as "floeberg", so put a link with that name into PATH.
	bin := t.TempDir()
	if err := os.Symlink(binary, filepath.Join(bin, "floeberg")); err != nil {
		t.Fatal(err)
	}
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	printed := strings.Split(string(out), mark+"\n")
	if len(printed) < len(blocks) {
		t.Fatalf("%v:\n%s\noutput:\n%s", err, blocks[len(printed)].Text, printed[len(printed)-1])
	}
	return append([]string{""}, printed[:len(blocks)-1]...)
}

// wantOutput compares the output of a block with the page.
func wantOutput(t *testing.T, b manual.Block, printed string) {
	t.Helper()
	if diff := cmp.Diff(trimmed(b.Prints), trimmed(printed)); diff != "" {
		t.Errorf("the output differs (-page +run):\n%s\n%s", b.Text, diff)
	}
}

// trimmed removes spaces at the ends of lines.
func trimmed(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return out.String()
}
