package tables_test

import (
	"io"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

func TestTableHeadFitsTheTerminal(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	narrow, wide := strings.Repeat("x", 60), strings.Repeat("氷", 30)
	tableWithRows(t, n, "t", "", rowstest.Row{ID: 1, Data: &narrow}, rowstest.Row{ID: 2, Data: &wide})
	piped, _ := n.Run(t, clitest.ExitDone, "table", "head", "a.t")
	for columns, want := range map[uint16]string{
		0:  piped,
		64: piped,
		50: "id  data\n1   " + narrow[:45] + "…\n2   " + strings.Repeat("氷", 22) + "…\n",
		39: "id\n1\n2\n\n1 more column: data\nTo see all, add -o json or | less -S\n",
	} {
		person, binary := output.OpenTerminal(t)
		if err := unix.IoctlSetWinsize(int(binary.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Col: columns}); err != nil {
			t.Fatal(err)
		}
		code := rootcmd.Run(t.Context(), clitest.Build, []string{"table", "head", "a.t", "--addr", n.URL, "--key", clitest.AdminKey}, binary, binary)
		binary.Close()
		seen, _ := io.ReadAll(person) // The read always ends with an error, because the other end is closed.
		if got := strings.ReplaceAll(string(seen), "\r", ""); code != clitest.ExitDone || got != want {
			t.Errorf("%d columns: exit code %d:\n%s\nwant:\n%s", columns, code, got, want)
		}
	}
}
