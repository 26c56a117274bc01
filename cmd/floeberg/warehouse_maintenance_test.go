package main

import (
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

const week = 7 * 24 * 60 * 60

func (n *served) wantMaintenance(t *testing.T, warehouse string, delaySeconds int64, maintenance string) {
	t.Helper()
	var got management.Warehouse
	if n.asJSON(t, &got, "warehouse", "show", warehouse); got.PurgeDelaySeconds != delaySeconds || got.Maintenance != maintenance {
		t.Errorf("%s has a purge delay of %d seconds and the maintenance %q", warehouse, got.PurgeDelaySeconds, got.Maintenance)
	}
}

func TestMaintenanceOfTheFirstWarehouse(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "warehouse-purge-delay", "7d", "warehouse-maintenance", "all")
	n.wantMaintenance(t, "default", week, "all")
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table drop a.t --purge --yes")
	n.says(t, exitDone, "table undrop a.t")
	n.says(t, exitDone, "table show a.t")
}

func TestMaintenanceOfANewWarehouse(t *testing.T) {
	t.Parallel()
	place := t.TempDir()
	n := serveInProcess(t, "warehouse-locations", "file://"+place)
	create := func(name string) string { return "warehouse create " + name + " --root " + filepath.Join(place, name) }
	n.says(t, exitDone, create("plain"), "can't be undone", "off (small files")
	n.wantMaintenance(t, "plain", 0, "off")
	n.says(t, exitDone, create("kept")+" --purge-delay 7d --maintenance all")
	n.wantMaintenance(t, "kept", week, "all")
	n.says(t, exitDone, create("partly")+" --maintenance expire,compact", "compact,expire (off: manifests, orphans)")
	n.says(t, exitFailed, create("wrong")+" --maintenance some", "expected all, off or a list")
	n.says(t, exitFailed, create("wrong")+" --purge-delay -1d", "0 or more")
	n.says(t, exitFailed, "warehouse show wrong")

	n.says(t, exitDone, create("good")+" --recommended --property gc.enabled=false", "gc.enabled=false", "codec=gzip")
	n.wantMaintenance(t, "good", week, "all")

	n.consolePage(t, "/ui/warehouses/new", nil, " checked", `value="7d"`)
	form := url.Values{"name": {"team"}, "root": {filepath.Join(place, "team")}, "recommended": {"yes"}, "purge_delay": {"a week"}}
	n.consolePage(t, "/ui/warehouses/new", form, "purge delay: expected a duration", `value="a week"`)
	form.Set("purge_delay", "7d")
	n.consolePage(t, "/ui/warehouses/new", form, `value="7d"`, "codec=gzip")
	n.wantMaintenance(t, "team", week, "all")
	n.consolePage(t, "/ui/warehouses/settings?name=team", url.Values{"purge_delay_shown": {"7d"}, "purge_delay": {""}}, "can't be undone")
	n.wantMaintenance(t, "team", 0, "all")
}

func TestRecommendedSettings(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "warehouse-purge-delay", "14d")
	const update = "warehouse update default --recommended"
	n.says(t, exitDone, update+" --dry-run", "compression-codec", "nothing was changed")
	n.says(t, exitUsage, update, "--yes")
	n.wantMaintenance(t, "default", 2*week, "off")
	n.says(t, exitDone, update+" --yes")
	n.wantMaintenance(t, "default", 2*week, "all")
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table show a.t", ".gz.metadata.json")
	if _, said := n.run(t, exitDone, "table", "drop", "a.t", "--yes"); strings.Contains(said, "deleted") {
		t.Errorf("a drop without a purge: %s", said)
	}
	n.says(t, exitDone, "table undrop a.t")

	n.says(t, exitDone, "warehouse update default --property floeberg.purge-on-drop=true")
	n.says(t, exitDone, update+" --yes", "floeberg.purge-on-drop=true")
	n.says(t, exitDone, "table drop a.t --yes", "then its files are deleted")
	n.says(t, exitDone, "table undrop a.t")
	n.says(t, exitDone, "table verify a.t")
}

func TestPropertiesAreInherited(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.says(t, exitDone, "namespace create a.b")
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table rename a.t a.b.t")
	const name = "write.metadata.previous-versions-max"
	want := func(value int, origin string) {
		t.Helper()
		var shown struct {
			Properties []management.EffectiveProperty `json:"effective_properties"`
		}
		n.asJSON(t, &shown, "table", "show", "a.b.t")
		if !slices.ContainsFunc(shown.Properties, func(p management.EffectiveProperty) bool {
			return p.Name == name && p.Value == strconv.Itoa(value) && strings.HasPrefix(origin, p.Origin)
		}) {
			t.Errorf("want %d from %s, got %v", value, origin, shown.Properties)
		}
	}
	levels := []string{"warehouse update default", "namespace update a", "namespace update a.b", "table update a.b.t"}
	for i, update := range levels {
		n.says(t, exitFailed, update+" --property "+name+"=many", name, "expected a whole number")
		n.says(t, exitDone, update+" --property "+name+"="+strconv.Itoa(i))
		want(i, update)
	}
	for i, update := range slices.Backward(levels) {
		want(i, update)
		n.says(t, exitDone, update+" --property "+name+"-")
	}
	want(100, "default")
	n.says(t, exitFailed, "namespace create c --property gc.enabled=no", "true or false")
	n.says(t, exitFailed, levels[0]+" --property owner=me", "don't inherit", name)
	n.says(t, exitDone, levels[0]+" --property floeberg.maintenance=compact")
	n.wantMaintenance(t, "default", 0, "compact")
}

func TestMoveKeepsInheritedGCEnabled(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, namespace := range []string{"a --property gc.enabled=false", "a.b", "c"} {
		n.says(t, exitDone, "namespace create "+namespace)
	}
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table rename a.t a.b.t")
	n.says(t, exitFailed, "table rename a.b.t c.t", "--property gc.enabled=false")
	n.says(t, exitDone, "table drop a.b.t --yes")
	n.says(t, exitFailed, "table undrop a.b.t --as c.t", "gc.enabled=false")
	n.says(t, exitDone, "table undrop a.b.t")
	n.says(t, exitDone, "table update a.b.t --property gc.enabled=false")
	n.says(t, exitDone, "table rename a.b.t c.t")
}

func TestImportOmitsInheritedProperties(t *testing.T) {
	t.Parallel()
	const age = "history.expire.max-snapshot-age-ms"
	old := serveInProcess(t)
	old.says(t, exitDone, "namespace create a --property gc.enabled=false --property "+age+"=1")
	target := serveInProcess(t, "allow-locations", "file://"+old.root)
	old.newTable(t, "a", "t")
	_, warnings := target.run(t, exitDone, "import", old.url, "--source-token", testKey)
	shown, _ := target.run(t, exitDone, "namespace", "show", "a")
	if !strings.Contains(warnings, age) || strings.Contains(shown, age) || !strings.Contains(shown, "gc.enabled") {
		t.Errorf("the warnings are %q, and the namespace is %s", warnings, shown)
	}
}
