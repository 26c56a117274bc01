package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// printedUndrop returns the arguments of the command that a recursive drop has printed.
func printedUndrop(stderr string) string {
	_, line, _ := strings.Cut(clitest.LastLine(stderr), ": floeberg ")
	return line
}

func TestPrintedUndropTakesARecursiveDropBack(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "namespace create sales", "namespace create sales.eu", "namespace create sales2")
	n.CreateSampleView(t)
	for _, table := range [][2]string{{"sales", "erased"}, {"sales", "t"}, {"sales%1Feu", "t"}, {"sales2", "t"}} {
		n.CreateTable(t, table[0], table[1])
	}
	n.RunAll(t, "table drop sales.erased --purge --yes", "clone a --to dev")
	listing := func() (all string) {
		for _, line := range []string{"namespace list -r", "table list", "view list"} {
			stdout, _ := n.RunLine(t, clitest.ExitDone, line)
			all += stdout
		}
		return all
	}
	before := listing()
	n.Expect(t, clitest.ExitUsage, "namespace drop sales --recursive --yes", "needs --warehouse")
	n.Expect(t, clitest.ExitUsage, "namespace drop sales --purge --yes", "needs --recursive")
	n.Expect(t, clitest.ExitUsage, "namespace drop sales -r --warehouse default", "2 tables, 1 view and 2 namespaces", "--yes")
	for _, flag := range []string{"", "--purge"} {
		_, stderr := n.RunLine(t, clitest.ExitDone, "namespace drop sales -r --warehouse default --yes "+flag)
		n.Expect(t, clitest.ExitFailed, "namespace show sales")
		n.Expect(t, clitest.ExitDone, "table show sales2.t")
		n.Expect(t, clitest.ExitDone, printedUndrop(stderr))
		if after := listing(); after != before {
			t.Errorf("%q: after the undrop:\n%s\nwant:\n%s", flag, after, before)
		}
	}

	n.RunAll(t, "grant write --warehouse dev --to group:data", "grant read a --to group:data")
	ann := n.WithNewKey(t, "ann", "data")
	_, stderr := ann.RunLine(t, clitest.ExitDone, "namespace drop a -r --purge --warehouse dev --yes")
	wantInDev(t, n, "")
	ann.Expect(t, clitest.ExitDone, printedUndrop(stderr))
	ann.Expect(t, clitest.ExitDone, "table show a.t --warehouse dev", "clone of")
}

func TestRecursiveDropSaysWhatIsLeftAndWhatIsLost(t *testing.T) {
	t.Parallel()
	n := startWithDev(t, "--purge-delay", "0")
	n.RunAll(t, "clone a --to dev")
	n.Expect(t, clitest.ExitDone, "namespace drop a -r --purge --warehouse dev --yes", "1 purged table can't come back")

	n.CreateTable(t, "a", "u")
	n.RunAll(t, "grant read a --to group:data", "grant write a.t --to group:data")
	n.WithNewKey(t, "ann", "data").Expect(t, clitest.ExitFailed, "namespace drop a -r --warehouse default --yes", "dropping table a.", "repeat the command")
	n.Expect(t, clitest.ExitDone, "table show a.u")
}
