package tables_test

import (
	"fmt"
	"net/url"
	"regexp"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// undoFirst follows the first undo link on a page of the console, and confirms the preview that the link opens.
func undoFirst(t *testing.T, n *clitest.Node, page string, texts ...string) {
	t.Helper()
	link := regexp.MustCompile(`href="([^"]*/undo\?[^"]*)"`).FindStringSubmatch(page)[1]
	form := url.Values{}
	for _, m := range regexp.MustCompile(`name="(to|partial|revision)" value="(\w+)"`).FindAllStringSubmatch(n.ConsolePage(t, link, nil), -1) {
		form.Set(m[1], m[2])
	}
	n.ConsolePage(t, link, form, texts...)
}

func TestConsoleFollowsNames(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	const table, changes = "/ui/catalog/table?in=a&in=t", "/ui/catalog/changes?in=a"
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.CreateTable(t, "a", "t")
	n.CommitSnapshot(t, "t", 1, `"operation":"append","total-records":"54321"`)
	n.SwapTable(t, "t")
	undoFirst(t, n, n.ConsolePage(t, table+"&tab=history", nil, "Other tables have had this name", "dropped ", "54,321", "Undo from here"), "<bdi>Undone</bdi>")
	n.ConsolePage(t, table, nil, "54,321")

	n.Expect(t, clitest.ExitDone, "table drop a.t --yes")
	n.ConsolePage(t, table, nil, "does not exist", "It can come back until")
	undoFirst(t, n, n.ConsolePage(t, changes, nil, "drop-table"), "<bdi>Undone</bdi>")

	good := n.NewestPointInTime(t)
	n.Expect(t, clitest.ExitDone, "table drop a.t__tmp --purge --now --yes")
	n.Expect(t, clitest.ExitDone, "table rename a.t a.u")
	n.ConsolePage(t, table, nil, "renamed it to a.u")
	undoFirst(t, n, `href="/ui/catalog/undo?in=a&to=`+good+`"`, "Undone in part", "Not back: a.t__tmp")
	n.ConsolePage(t, table, nil, "54,321")

	for i := range 210 {
		n.Post(t, "/v1/default/namespaces", fmt.Sprintf(`{"namespace":["burst%d"]}`, i))
	}
	n.ConsolePage(t, "/ui/catalog/changes", nil, "create-namespace", "burst209", "burst185")
}
