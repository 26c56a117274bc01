package node_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func privateFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOnlineCheckRecognizesNodes(t *testing.T) {
	t.Parallel()
	n := clitest.NewRestartableNode(t, t.TempDir())
	n.Start(t)
	online := slices.Concat([]string{"config", "check", "--online", "--config", privateFile(t, "")}, n.Args[1:], []string{"--join", port.Address(t)})
	if code, stdout, stderr := clitest.Command(t, online...); code != clitest.ExitDone || strings.Contains(stdout, "warning") {
		t.Errorf("with the running node's settings: exit code %d: %s%s", code, stdout, stderr)
	}
	clitest.Expect(t, clitest.ExitDone, "the port is in use", append(online, "--node-id", "n2")...)

	moved := strings.Split(strings.ReplaceAll(strings.Join(online, "\n"), "127.0.0.1:", "127.0.0.2:"), "\n")
	moved[len(moved)-1] = online[len(online)-1]
	clitest.Expect(t, clitest.ExitFailed, "the node at 127.0.0.1 also has the id n1", moved...)
	clitest.Expect(t, clitest.ExitDone, "have passed", append(moved, "--node-id", "n2")...)
}
