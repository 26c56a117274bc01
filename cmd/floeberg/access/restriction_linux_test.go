package access_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// atTerminal runs a command line at a terminal, and checks its exit code. If response is "", a question makes the test fail.
func atTerminal(t *testing.T, n *clitest.Node, response string, want int, line string) (seen string) {
	t.Helper()
	code, seen := clitest.AtTerminal(t, response, append(strings.Fields(line), "--addr", n.URL, "--key", clitest.AdminKey)...)
	if code != want {
		t.Errorf("%s: exit code %d, want %d: %s", line, code, want, seen)
	}
	return seen
}

func TestCreateAsksWithoutASharedTrino(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.RunAll(t, "namespace create sales", "key create etl --group writer", "key create exempt --group writer")
	n.CreateTable(t, "sales", "orders")
	for noun, flags := range map[string]string{"mask": "", "filter": " --in 1"} {
		line := noun + " create sales --column id --except key:exempt --except group:admin" + flags
		seen := clitest.Squeezed(atTerminal(t, n, "n", clitest.ExitFailed, line))
		if !strings.Contains(seen, "keys that lose direct access: etl\r\n") {
			t.Errorf("the question does not name exactly the restricted key: %q", seen)
		}
		n.Expect(t, clitest.ExitDone, noun+" list", "no "+noun+"s")
		atTerminal(t, n, "y", clitest.ExitDone, line)
		if seen := atTerminal(t, n, "", clitest.ExitDone, line); !strings.Contains(seen, "already exists") {
			t.Errorf("the repeated command printed %q", seen)
		}
	}
	atTerminal(t, n, "", clitest.ExitDone, "mask create sales --column id --dry-run")
	atTerminal(t, n, "", clitest.ExitDone, "mask create sales --column id --yes")
}

func TestCreateDoesNotAskWithASharedTrino(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t, "trino-access-control", "true")
	n.RunAll(t, "namespace create sales")
	n.CreateTable(t, "sales", "orders")
	atTerminal(t, n, "", clitest.ExitDone, "mask create sales --column id")
}
