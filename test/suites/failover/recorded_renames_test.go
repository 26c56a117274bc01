//go:build long_upgrades

package failover

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	check "github.com/floeberg/floeberg/test/helpers/must"
)

// TestRecordsOfDroppedObjectsSurviveTheUpgrade lets release 0.7 keep the labels and record the renames of dropped tables and views. After an
// upgrade, and after a restore of that release's backup, they must be listed, and must protect until they are removed.
func TestRecordsOfDroppedObjectsSurviveTheUpgrade(t *testing.T) {
	parallel(t)
	release := cluster.SeventhRelease
	args := []string{"--read-restrictions", "--backup-store", "file://" + t.TempDir()}
	warehouse := "file://" + t.TempDir()
	c := cluster.Start(t, cluster.Options{Nodes: 1, Binary: release.MustBinary(t), Warehouse: warehouse, Args: args})
	c.AwaitVersion(t, release.Version)
	old := createLabelled(t, c)
	old.recordRenames(c)
	var backup struct {
		ID        string
		ClusterID string `json:"cluster_id"`
	}
	must(t, json.Unmarshal([]byte(run(t, c, "backup", "create", "--output", "json")), &backup))

	c.UpgradeAll(t)
	c.AwaitVersion(t, command.NewestVersion)
	old.checkRecords(c)
	must(t, c.Nodes[0].Kill9())

	restored := cluster.Start(t, cluster.Options{Nodes: 1, Warehouse: warehouse, Args: args})
	restored.AwaitVersion(t, command.NewestVersion)
	run(t, restored, "backup", "restore", "--yes", "--cluster-id", backup.ClusterID, backup.ID)
	old.through(restored.Client()).checkRecords(restored)
}

// recordRenames renames the masked column phone to mobile in a table and in a view, and drops both.
func (l labelled) recordRenames(c *cluster.Cluster) {
	l.create(http.StatusOK, "was_table", "id", "phone")
	run(l.t, c, "mask", "create", "ns", "--column", "phone", "--for", "group:analysts")
	l.send(http.StatusOK, http.MethodPost, "tables/was_table", client.Object{"requirements": []any{}, "updates": []client.Object{
		{"action": "add-schema", "schema": schemaOf("id", "mobile")},
		{"action": "set-current-schema", "schema-id": -1},
	}})
	l.send(http.StatusNoContent, http.MethodDelete, "tables/was_table", nil)
	l.send(http.StatusOK, http.MethodPost, "views", client.Object{
		"name": "was_view", "schema": schemaOf("id", "phone"), "view-version": viewVersion(0, "SELECT id, phone"), "properties": client.Object{},
	})
	l.send(http.StatusOK, http.MethodPost, "views/was_view", client.Object{"updates": []client.Object{
		{"action": "add-schema", "schema": schemaOf("id", "mobile")},
		{"action": "add-view-version", "view-version": viewVersion(-1, "SELECT id, mobile")},
		{"action": "set-current-view-version", "view-version-id": -1},
	}})
	l.send(http.StatusNoContent, http.MethodDelete, "views/was_view", nil)
	l.send(http.StatusNoContent, http.MethodDelete, "views/v", nil)
}

func (l labelled) checkRecords(c *cluster.Cluster) {
	labels := run(l.t, c, "table", "label")
	for _, name := range []string{"dropped", "v"} {
		l.wantOutput(labels, "ns."+name+" (does not exist now) tier gold")
		l.wantOutput(labels, "ns."+name+" (does not exist now) pii yes email")
		l.create(http.StatusOK, name, "email", "id")
		l.wantEmailAt("tables/"+name, 1)
	}
	masks := run(l.t, c, "mask", "list")
	for _, name := range []string{"was_table", "was_view"} {
		l.wantOutput(masks, "recorded rename on table ns."+name+" (does not exist now): column phone to mobile extends: mask")
		l.create(http.StatusOK, name, "mobile", "id")
		l.wantOutput(l.restrictionsOf(name), `[{"field-id":1,"action":"replace-with-null"}]`)
		run(l.t, c, "mask", "drop-rename", "ns."+name, "--from", "phone", "--to", "mobile")
		if got := l.restrictionsOf(name); got != "" {
			l.t.Errorf("%s still has the restrictions %s", name, got)
		}
	}
}

// restrictionsOf returns the restrictions that the analyst gets with a table.
func (l labelled) restrictionsOf(table string) string {
	l.t.Helper()
	analyst := l.admin.With(func(o *client.Options) { o.Token = l.analystKey })
	load := client.Get(analyst.NamespacePath("ns") + "/tables/" + table)
	load.Header = http.Header{"X-Iceberg-Client-Capabilities": {"read-restrictions"}}
	var got struct {
		Restrictions json.RawMessage `json:"read-restrictions"`
	}
	must(l.t, check.Do(l.t, analyst, http.StatusOK, load).Decode(&got))
	return string(got.Restrictions)
}

// wantOutput checks that an output contains a text, ignoring its layout.
func (l labelled) wantOutput(output, want string) {
	l.t.Helper()
	if !strings.Contains(strings.Join(strings.Fields(output), " "), want) {
		l.t.Errorf("the output lacks %q: %s", want, output)
	}
}
