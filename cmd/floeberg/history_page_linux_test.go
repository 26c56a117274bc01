package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestTranscriptOfHistoryPage types the first example of docs/history.md at a terminal, with the key that made the mistake.
func TestTranscriptOfHistoryPage(t *testing.T) {
	t.Parallel()
	admin := serveInProcess(t)
	var key management.NewKey
	admin.asJSON(t, &key, "key", "create", "etl", "--group", "writer")
	n := &served{url: admin.url, root: admin.root, key: key.Key}
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "orders")
	n.write(t, "orders", 1, `"operation":"append","added-records":"1000120","total-records":"1000120"`)
	n.write(t, "orders", 2, `"operation":"delete","deleted-records":"1000000","total-records":"120"`)

	page := strings.NewReplacer("sales.", "a.", "r1234", n.lastChange(t, "a.orders"), "r1240", "r…", "2026-12-01T06:12:09Z", "…", "\n…\n", "\n")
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
		code, seen := atTerminal(t, response, append(strings.Fields(line), "--addr", n.url, "--key", n.key)...)
		if missing := (manual.Block{Prints: prints}).Missing(strings.ReplaceAll(seen, "\r", "")); code != exitDone || missing != "" {
			t.Errorf("%s: exit code %d, and the output lacks %q:\n%s", line, code, missing, seen)
		}
	}
	n.says(t, exitDone, "table list", "1000120")
}
