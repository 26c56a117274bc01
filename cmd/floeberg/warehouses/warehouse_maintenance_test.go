package warehouses_test

import (
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

const week = 7 * 24 * 60 * 60

func wantMaintenance(t *testing.T, n *clitest.Node, warehouse string, delaySeconds int64, maintenance string) {
	t.Helper()
	var got management.Warehouse
	n.RunJSON(t, &got, "warehouse", "show", warehouse)
	if got.PurgeDelaySeconds != delaySeconds || got.Maintenance != maintenance {
		t.Errorf("%s has a purge delay of %d seconds and the maintenance %q", warehouse, got.PurgeDelaySeconds, got.Maintenance)
	}
}

func TestMaintenanceOfTheFirstWarehouse(t *testing.T) {
	t.Parallel()
	wantMaintenance(t, clitest.StartNode(t, "warehouse-purge-delay", "14d", "warehouse-maintenance", "expire"), "default", 2*week, "expire")
	wantMaintenance(t, clitest.StartNode(t, "warehouse-purge-delay", "0s", "warehouse-maintenance", "off"), "default", 0, "off")
}

func TestMaintenanceOfANewWarehouse(t *testing.T) {
	t.Parallel()
	place := t.TempDir()
	n := clitest.StartNode(t, "warehouse-locations", "file://"+place)
	create := func(name string) string { return "warehouse create " + name + " --root " + filepath.Join(place, name) }
	n.Expect(t, clitest.ExitDone, create("bare")+" --purge-delay 0 --maintenance off --property write.metadata.compression-codec=none",
		"can't be undone", "off (small files", "codec=none")
	wantMaintenance(t, n, "bare", 0, "off")
	const deadline = " --property floeberg.erase-within=30d"
	n.Expect(t, clitest.ExitFailed, create("wrong")+" --maintenance expire"+deadline, "orphans is off")
	n.Expect(t, clitest.ExitFailed, "warehouse update bare --maintenance compact"+deadline, "orphans is off")
	n.Expect(t, clitest.ExitDone, "warehouse update bare"+deadline)
	n.Expect(t, clitest.ExitDone, create("erasing")+deadline)
	n.Expect(t, clitest.ExitDone, create("partly")+" --maintenance expire,compact", "compact,expire (off: manifests, orphans)")
	n.Expect(t, clitest.ExitFailed, create("wrong")+" --maintenance some", "expected all, off or a list")
	n.Expect(t, clitest.ExitFailed, create("wrong")+" --purge-delay -1d", "0 or more")
	n.Expect(t, clitest.ExitUsage, create("wrong")+" --property write.metadata.compression-codec-", "compression-codec=none")
	n.Expect(t, clitest.ExitFailed, "warehouse show wrong")

	n.Expect(t, clitest.ExitDone, create("good")+" --property gc.enabled=false", "gc.enabled=false", "codec=gzip")
	wantMaintenance(t, n, "good", week, "off")

	n.ConsolePage(t, "/ui/warehouses/new", nil, " checked", `value="7d"`)
	form := url.Values{"name": {"team"}, "root": {filepath.Join(place, "team")}, "purge_delay": {"a week"}}
	n.ConsolePage(t, "/ui/warehouses/new", form, "purge delay: expected a duration", `value="a week"`)
	form.Set("purge_delay", "7d")
	n.ConsolePage(t, "/ui/warehouses/new", form, `value="7d"`, "codec=gzip")
	wantMaintenance(t, n, "team", week, "off")
	n.ConsolePage(t, "/ui/warehouses/settings?name=team", url.Values{"purge_delay_shown": {"7d"}, "purge_delay": {""}})
	wantMaintenance(t, n, "team", week, "off")
	n.ConsolePage(t, "/ui/warehouses/settings?name=team", url.Values{"purge_delay_shown": {"7d"}, "purge_delay": {"0s"}}, "can't be undone")
	wantMaintenance(t, n, "team", 0, "off")
}

func TestPlainDropKeepsTheFilesByDefault(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.CreateTable(t, "a", "t")
	if _, said := n.Run(t, clitest.ExitDone, "table", "drop", "a.t", "--yes"); strings.Contains(said, "deleted") {
		t.Errorf("a drop without a purge: %s", said)
	}
	n.Expect(t, clitest.ExitDone, "table undrop a.t")

	n.Expect(t, clitest.ExitDone, "warehouse update default --property floeberg.purge-on-drop=true")
	n.Expect(t, clitest.ExitDone, "table drop a.t --yes", "then its files are deleted")
	n.Expect(t, clitest.ExitDone, "table undrop a.t")
	n.Expect(t, clitest.ExitDone, "table verify a.t")
}

func TestPropertiesAreInherited(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.Expect(t, clitest.ExitDone, "namespace create a.b")
	n.CreateTable(t, "a", "t")
	n.Expect(t, clitest.ExitDone, "table rename a.t a.b.t")
	const name = "write.metadata.previous-versions-max"
	want := func(value int, origin string) {
		t.Helper()
		var shown struct {
			Properties []management.EffectiveProperty `json:"effective_properties"`
		}
		n.RunJSON(t, &shown, "table", "show", "a.b.t")
		if !slices.ContainsFunc(shown.Properties, func(p management.EffectiveProperty) bool {
			return p.Name == name && p.Value == strconv.Itoa(value) && strings.HasPrefix(origin, p.Origin)
		}) {
			t.Errorf("want %d from %s, got %v", value, origin, shown.Properties)
		}
	}
	levels := []string{"warehouse update default", "namespace update a", "namespace update a.b", "table update a.b.t"}
	for i, update := range levels {
		n.Expect(t, clitest.ExitFailed, update+" --property "+name+"=many", name, "expected a whole number")
		n.Expect(t, clitest.ExitDone, update+" --property "+name+"="+strconv.Itoa(i))
		want(i, update)
	}
	for i, update := range slices.Backward(levels) {
		want(i, update)
		n.Expect(t, clitest.ExitDone, update+" --property "+name+"-")
	}
	want(100, "default")
	n.Expect(t, clitest.ExitFailed, "namespace create c --property gc.enabled=no", "true or false")
	n.Expect(t, clitest.ExitFailed, levels[0]+" --property owner=me", "don't inherit", name)
	n.Expect(t, clitest.ExitDone, levels[0]+" --property floeberg.maintenance=compact")
	wantMaintenance(t, n, "default", week, "compact")
}

func TestMoveKeepsInheritedGCEnabled(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	for _, namespace := range []string{"a --property gc.enabled=false", "a.b", "c"} {
		n.Expect(t, clitest.ExitDone, "namespace create "+namespace)
	}
	n.CreateTable(t, "a", "t")
	n.Expect(t, clitest.ExitDone, "table rename a.t a.b.t")
	n.Expect(t, clitest.ExitFailed, "table rename a.b.t c.t", "--property gc.enabled=false")
	n.Expect(t, clitest.ExitDone, "table drop a.b.t --yes")
	n.Expect(t, clitest.ExitFailed, "table undrop a.b.t --as c.t", "gc.enabled=false")
	n.Expect(t, clitest.ExitDone, "table undrop a.b.t")
	n.Expect(t, clitest.ExitDone, "table update a.b.t --property gc.enabled=false")
	n.Expect(t, clitest.ExitDone, "table rename a.b.t c.t")
}
