package warehouses_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

// TestEachWayToMakeAWarehouse chooses no setting, drops a table as Trino does, and expects its rows back after an undrop. The suites of
// init, the image, Compose and the chart have the same check, because these need systemd or a container engine.
func TestEachWayToMakeAWarehouse(t *testing.T) {
	t.Parallel()
	atRunTime := func(create func(t *testing.T, n *clitest.Node, root string)) func(*testing.T) (*clitest.Node, string) {
		return func(t *testing.T) (*clitest.Node, string) {
			root := "file://" + t.TempDir()
			n := clitest.StartNode(t, "warehouse-locations", root)
			create(t, n, root)
			return n, "new"
		}
	}
	for way, start := range map[string]func(*testing.T) (*clitest.Node, string){
		"serve": func(t *testing.T) (*clitest.Node, string) {
			n, _ := clitest.StartNodeProcess(t)
			return n, "default"
		},
		"package": func(t *testing.T) (*clitest.Node, string) {
			n, _ := clitest.StartNodeProcess(t, "--config", "../../../deploy/package/floeberg.toml")
			return n, "default"
		},
		"dev": func(t *testing.T) (*clitest.Node, string) {
			first := fmt.Sprint(port.Row(t, 4))
			p := clitest.Launch(t, "dev", "--nodes", "1", "--dir", t.TempDir(), "--port", first)
			await.True(t, "the cluster", func() bool { return strings.Contains(p.Output.String(), "Ctrl-C stops") })
			t.Cleanup(func() {
				if err := p.Process.Signal(os.Interrupt); err != nil {
					t.Error(err)
				}
				p.AwaitExit(t)
			})
			key := regexp.MustCompile(`Admin key: +(\S+)`).FindStringSubmatch(p.Output.String())[1]
			return &clitest.Node{URL: "http://127.0.0.1:" + first, Key: key}, "default"
		},
		"warehouse create": atRunTime(func(t *testing.T, n *clitest.Node, root string) {
			n.Expect(t, clitest.ExitDone, "warehouse create new --root "+root, "floeberg warehouse update new --maintenance all")
		}),
		"apply": atRunTime(func(t *testing.T, n *clitest.Node, root string) {
			file := filepath.Join(t.TempDir(), "lake.toml")
			if err := os.WriteFile(file, fmt.Appendf(nil, "[warehouse.new]\nroot = %q\n[end]\n", root), 0o600); err != nil {
				t.Fatal(err)
			}
			n.Run(t, clitest.ExitDone, "apply", file, "--yes")
			n.Expect(t, clitest.ExitDone, "apply "+file, "no changes")
		}),
		"API": atRunTime(func(t *testing.T, n *clitest.Node, root string) {
			n.Post(t, "/management/v1/warehouses", fmt.Sprintf(`{"name": "new", "root": %q}`, root))
		}),
		"console": atRunTime(func(t *testing.T, n *clitest.Node, root string) {
			n.ConsolePage(t, "/ui/warehouses/new", url.Values{"name": {"new"}, "root": {root}})
		}),
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			n, name := start(t)
			wantMaintenance(t, n, name, int64(management.DefaultPurgeDelay.Seconds()), "off")
			n.Expect(t, clitest.ExitDone, "warehouse show "+name, "compression-codec="+management.DefaultMetadataCodec)
			wantRowsAfterUndrop(t, n, name)
		})
	}
}

func TestEachWayToChooseMaintenance(t *testing.T) {
	t.Parallel()
	root := "file://" + t.TempDir()
	n := clitest.StartNode(t, "warehouse-locations", root, "warehouse-maintenance", "all")
	if _, said := n.RunLine(t, clitest.ExitDone, "warehouse create command --maintenance all --root "+root+"/command"); strings.Contains(said, "maintenance") {
		t.Errorf("advice although maintenance is on: %s", said)
	}
	n.Post(t, "/management/v1/warehouses", fmt.Sprintf(`{"name": "api", "root": %q, "maintenance": "all"}`, root+"/api"))
	n.ConsolePage(t, "/ui/warehouses/new", url.Values{"name": {"console"}, "root": {root + "/console"}, "maintenance": {"yes"}})
	file := filepath.Join(t.TempDir(), "lake.toml")
	err := os.WriteFile(file, fmt.Appendf(nil, "[warehouse.file]\nroot = %q\nmaintenance = 'all'\n[end]\n", root+"/file"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitDone, "apply --yes "+file)
	n.Expect(t, clitest.ExitDone, "apply "+file, "no changes")
	for _, name := range []string{"default", "command", "api", "console", "file"} {
		wantMaintenance(t, n, name, week, "all")
	}
}

// wantRowsAfterUndrop writes a table in a warehouse, drops it with a purge, undrops it, and reads its row.
func wantRowsAfterUndrop(t *testing.T, n *clitest.Node, warehouse string) {
	t.Helper()
	tables := "/v1/" + warehouse + "/namespaces/sales/tables"
	c := client.New(client.Options{URLs: []string{n.URL}, Token: n.Key})
	n.Expect(t, clitest.ExitDone, "namespace create sales --warehouse "+warehouse)
	create := client.Request{Method: http.MethodPost, Path: tables, Body: client.Object{"name": "orders", "schema": client.Schema()}}
	table := must.TableOf(t, must.Do(t, c, http.StatusOK, create))
	if !strings.HasSuffix(table.MetadataLocation, ".gz.metadata.json") {
		t.Errorf("the metadata file is not compressed: %s", table.MetadataLocation)
	}
	commit, err := json.Marshal(rowstest.Overwrite(t, table, "", rowstest.Row{ID: 1, Data: new("growler")}))
	if err != nil {
		t.Fatal(err)
	}
	n.Post(t, tables+"/orders", string(commit))
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: tables + "/orders?purgeRequested=true"})
	n.Expect(t, clitest.ExitDone, "table undrop sales.orders --warehouse "+warehouse)
	n.Expect(t, clitest.ExitDone, "table head sales.orders --warehouse "+warehouse, "growler")
}
