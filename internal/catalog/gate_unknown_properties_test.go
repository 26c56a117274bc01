package catalog

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
)

const misspelt = "floeberg.erase_within"

func TestUnknownPropertyNamesTheNearest(t *testing.T) {
	t.Parallel()
	g := newGateSite(t, "t")
	g.must(g.createTable())
	for name, advice := range map[string]string{
		misspelt:                    `did you mean "floeberg.erase-within"?`,
		"Floeberg.Maintenance":      `did you mean "floeberg.maintenance"?`,
		"floeberg.rebase":           `did you mean "floeberg.rebase-appends"?`,
		"floeberg.keep-for-readers": "use another prefix, or one of floeberg.maintenance, ",
	} {
		err := g.commitTable(setting(name, "30d"))
		wantKind(t, err, ledger.KindInvalid)
		if !strings.Contains(err.Error(), advice) {
			t.Errorf("%s: got %v, want %q", name, err, advice)
		}
	}
	for _, name := range []string{"floeberg.allow-required", "floeberg.rebase-appends", folders.PropReleased + "s3://b/t", "floeberg", "my.floeberg.x"} {
		g.must(g.commitTable(setting(name, "true")))
	}
}

// A stored unknown property stops no commit, even if the engine sends it again, and can be removed.
func TestTableKeepsStoredUnknownProperty(t *testing.T) {
	t.Parallel()
	g := newGateSite(t, "t")
	_, err := g.c.RegisterTable(g.ctx(), g.change(), "", register(g.id, g.tableFile("old", setting(misspelt, "30d"))))
	g.must(err)
	g.must(g.commitTable(setting("a", "b") + "," + setting(misspelt, "30d")))
	wantKind(t, g.commitTable(setting(misspelt, "40d")), ledger.KindInvalid)
	g.must(g.commitTable(removing(misspelt)))
}

func TestUnknownPropertyOfNamespace(t *testing.T) {
	t.Parallel()
	g := newGateSite(t, "t")
	_, err := g.c.CreateNamespace(g.ctx(), g.change(), "", Namespace{"new"}, map[string]string{misspelt: "30d"})
	wantKind(t, err, ledger.KindInvalid)

	update := func(removals []string, updates map[string]string) error {
		_, err := g.c.UpdateNamespaceProperties(g.ctx(), g.change(), "", g.id.Namespace, removals, updates)
		return err
	}
	wantKind(t, update(nil, map[string]string{misspelt: "30d"}), ledger.KindInvalid)

	rec, _, _, err := g.state().Namespace("default", g.id.Namespace)
	g.must(err)
	rec.Properties = map[string]string{misspelt: "30d"} // as an older release has stored it
	g.put(state.NamespaceKey("default", g.id.Namespace), rec)
	g.must(update(nil, map[string]string{misspelt: "30d", "a": "b"}))
	wantKind(t, update(nil, map[string]string{misspelt: "40d"}), ledger.KindInvalid)
	g.must(update([]string{misspelt}, nil))
}
