package node_test

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/output"
)

func TestAdminKeyIsPrintedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, terminal := range []bool{true, false} {
		dir, screen := t.TempDir(), &output.Buffer{}
		cmd := exec.CommandContext(t.Context(), self, "serve", "--node-id", "n1", "--data-dir", dir,
			"--http-listen", "127.0.0.1:0", "--cluster-listen", "127.0.0.1:0", "--gossip-listen", "127.0.0.1:0")
		cmd.Env, cmd.Stdout = append(os.Environ(), clitest.AsBinaryEnv+"=yes"), screen
		if terminal {
			person, binary := output.OpenTerminal(t)
			cmd.Stdout = binary
			go func() { _, _ = io.Copy(screen, person) }() // ends with an error when the terminal is closed
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context has killed the process
		file := filepath.Join(dir, "admin.key")
		await.True(t, "the name of the key's file", func() bool { return strings.Contains(screen.String(), file) })
		key, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		shown := func() bool { return strings.Contains(screen.String(), strings.TrimSpace(string(key))) }
		if terminal {
			await.True(t, "the key", shown)
		} else if shown() {
			t.Errorf("the key is in the output: %s", screen)
		}
	}
}
