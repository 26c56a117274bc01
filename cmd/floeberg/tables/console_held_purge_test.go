package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestConsoleShowsAHeldPurge(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	clitest.EditFile(t, n.CreateAgedTable(t), func(string) string { return "damaged" })
	n.RunAll(t, "namespace create crm", "grant own crm --to group:crm", "grant own a --to group:others")
	n.CreateTable(t, "crm", "people")
	owner, stranger := n.WithNewKey(t, "owner", "crm"), n.WithNewKey(t, "stranger", "others")
	owner.RunAll(t, "table drop crm.people --yes", "reclaim --older-than 0s --yes")

	const dropped, reason = "/ui/catalog/dropped?warehouse=default", "another table can't be read"
	await.True(t, "the hold", func() bool { return strings.Contains(owner.ConsolePage(t, dropped, nil), "purge on hold") })
	for _, path := range []string{dropped, "/ui/catalog/usage", "/ui/catalog/usage?warehouse=default", "/ui/catalog/usage/reclaim?warehouse=default"} {
		page := owner.ConsolePage(t, path, nil, "crm.people", "purge on hold", reason)
		if strings.Contains(page, "a.t") || strings.Contains(page, "cluster status") {
			t.Errorf("%s names the unreadable table, or a command:\n%s", path, page)
		}
		if page := stranger.ConsolePage(t, path, nil); strings.Contains(page, "crm.people") {
			t.Errorf("%s shows the purge to another team:\n%s", path, page)
		}
	}
}
