package main

import (
	"io"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

func TestTableHeadFitsTheTerminal(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	narrow, wide := strings.Repeat("x", 60), strings.Repeat("氷", 30)
	n.tableWithRows(t, "t", "", rowstest.Row{ID: 1, Data: &narrow}, rowstest.Row{ID: 2, Data: &wide})
	piped, _ := n.run(t, exitDone, "table", "head", "a.t")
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
		code := run(t.Context(), []string{"table", "head", "a.t", "--addr", n.url, "--key", testKey}, binary, binary)
		binary.Close()
		seen, _ := io.ReadAll(person) // It ends with an error, because the other end is closed.
		if got := strings.ReplaceAll(string(seen), "\r", ""); code != exitDone || got != want {
			t.Errorf("%d columns: exit code %d:\n%s\nwant:\n%s", columns, code, got, want)
		}
	}
}
