package tables_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// The test runs the first example of docs/history.md in a terminal, and compares the output with the page. The undo runs with the same API key
// that deleted the rows.
func TestTranscriptOfHistoryPage(t *testing.T) {
	t.Parallel()
	admin := clitest.StartNode(t)
	var key management.NewKey
	admin.RunJSON(t, &key, "key", "create", "etl", "--group", "writer")
	n := admin.WithKey(key.Key)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.CreateTable(t, "a", "orders")
	n.CommitSnapshot(t, "orders", 1, `"operation":"append","added-records":"1000120","total-records":"1000120"`)
	n.CommitSnapshot(t, "orders", 2, `"operation":"delete","deleted-records":"1000000","total-records":"120"`)

	page := strings.NewReplacer("sales.", "a.", "r1234", lastChange(t, n, "a.orders"), "r1240", "r…", "2026-12-01T06:12:09Z", "…", "\n…\n", "\n")
	steps := strings.Split(page.Replace(manual.Blocks(t, "history.md", "")[0].Text), "$ floeberg ")[1:]
	if len(steps) != 2 {
		t.Fatalf("the page has the commands %q, want a list and an undo", steps)
	}
	for _, step := range steps {
		line, prints, _ := strings.Cut(step, "\n")
		response := ""
		if m := regexp.MustCompile(`\[y/N\] (\w+)`).FindStringSubmatch(prints); m != nil {
			response = m[1]
		}
		code, seen := clitest.AtTerminal(t, response, append(strings.Fields(line), "--addr", n.URL, "--key", n.Key)...)
		if missing := (manual.Block{Prints: prints}).Missing(strings.ReplaceAll(seen, "\r", "")); code != clitest.ExitDone || missing != "" {
			t.Errorf("%s: exit code %d, and the output lacks %q:\n%s", line, code, missing, seen)
		}
	}
	n.Expect(t, clitest.ExitDone, "table list", "1000120")
}
