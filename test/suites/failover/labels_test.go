//go:build long_upgrades

package failover

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	check "github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestLabelsSurviveTheUpgrade labels tables and a view with release 0.6, the last release that stores column labels by field
// id. The labels must stay on their columns before and after the raise of the command version, and in a cluster that is restored from
// that release's backup.
func TestLabelsSurviveTheUpgrade(t *testing.T) {
	parallel(t)
	release := cluster.SixthRelease
	args := []string{"--read-restrictions", "--backup-store", "file://" + t.TempDir()}
	warehouse := "file://" + t.TempDir()
	c := cluster.Start(t, cluster.Options{Binary: release.MustBinary(t), Warehouse: warehouse, Args: args})
	c.AwaitVersion(t, release.Version)
	old := createLabelled(t, c)
	var backup struct {
		ID        string
		ClusterID string `json:"cluster_id"`
	}
	must(t, json.Unmarshal([]byte(run(t, c, "backup", "create", "--output", "json")), &backup))

	c.UpgradeAll(t, manual...)
	old.checkOriginal("tables/seed", "tables/model", "views/v")
	run(t, c, "cluster", "upgrade", "finish")
	c.AwaitVersion(t, command.NewestVersion)
	old.checkRebuilds(c)
	must(t, c.Verify(trial.Context(t)))

	for _, node := range c.Nodes {
		must(t, node.Kill9())
	}
	restored := cluster.Start(t, cluster.Options{Nodes: 1, Warehouse: warehouse, Args: args})
	restored.AwaitVersion(t, command.NewestVersion)
	run(t, restored, "backup", "restore", "--yes", "--cluster-id", backup.ClusterID, backup.ID)
	old.through(restored.Client()).checkRebuilds(restored)
}

// labelled represents the namespace "ns". Each table and view in this namespace has the label "tier", and has a column "email" with the label
// "pii".
type labelled struct {
	t     *testing.T
	admin *client.Client
	// analystKey is an API key for which the column email is masked.
	analystKey string
	// past names a past state of the warehouse, from before any drop.
	past string
}

func createLabelled(t *testing.T, c *cluster.Cluster) labelled {
	t.Helper()
	var key struct{ Key string }
	must(t, json.Unmarshal([]byte(run(t, c, "key", "create", "ann", "--group", "analysts", "--output", "json")), &key))
	l := labelled{t: t, admin: c.At(0), analystKey: key.Key}
	check.Do(t, l.admin, http.StatusOK, client.NamespaceRequest(l.admin, nil, "ns"))
	check.Do(t, l.admin, http.StatusOK, client.Request{Method: http.MethodPut, Path: "/management/v1/policies?warehouse=default", Body: client.Object{
		"text": `@column_mask("{\"labels\":{\"pii\":\"replace-with-null\"}}")
			permit (principal in Floeberg::Group::"analysts", action in [Floeberg::Action::"Read", Floeberg::Action::"LoadDropped"], resource);`,
	}})
	for _, name := range []string{"seed", "model", "dropped"} {
		l.create(http.StatusOK, name, "id", "email")
		l.label("table=" + name)
	}
	l.send(http.StatusOK, http.MethodPost, "views", client.Object{
		"name": "v", "schema": schemaOf("id", "email"), "view-version": viewVersion(0, "SELECT id, email"), "properties": client.Object{},
	})
	l.label("view=v")
	var history management.History
	must(t, check.Do(t, l.admin, http.StatusOK, client.Get("/management/v1/history")).Decode(&history))
	l.past = fmt.Sprint("default@r", history.NewestRevision)
	l.send(http.StatusNoContent, http.MethodDelete, "tables/dropped", nil)
	return l
}

// checkRebuilds rebuilds each table and view with the columns in a different order. It checks that the label stays on the column "email".
func (l labelled) checkRebuilds(c *cluster.Cluster) {
	l.checkOriginal("tables/seed", "tables/model", "views/v")
	run(l.t, c, "table", "undrop", "ns.dropped")
	l.wantEmailAt("tables/dropped", 2)
	for _, name := range []string{"seed", "dropped"} {
		l.send(http.StatusNoContent, http.MethodDelete, "tables/"+name, nil)
		l.create(http.StatusOK, name, "email", "id")
	}
	l.create(http.StatusOK, "model__dbt_tmp", "email", "id")
	l.rename("model", "model__dbt_backup")
	l.wantEmailAt("tables/model__dbt_backup", 2)
	l.rename("model__dbt_tmp", "model")
	l.send(http.StatusNoContent, http.MethodDelete, "tables/model__dbt_backup", nil)
	l.send(http.StatusOK, http.MethodPost, "views/v", client.Object{"updates": []client.Object{
		{"action": "add-schema", "schema": schemaOf("email", "id")},
		{"action": "add-view-version", "view-version": viewVersion(-1, "SELECT email, id")},
		{"action": "set-current-view-version", "view-version-id": -1},
	}})
	all := []string{"tables/seed", "tables/dropped", "tables/model", "views/v"}
	for _, path := range all {
		l.wantEmailAt(path, 1)
	}
	l.through(l.admin.With(func(o *client.Options) { o.Warehouse = l.past })).checkOriginal(all...)
}

func (l labelled) checkOriginal(paths ...string) {
	l.t.Helper()
	for _, path := range paths {
		l.wantEmailAt(path, 2)
	}
}

// wantEmailAt checks that the given field is the only labelled column of a table or view. For a table, it also checks that only this field is masked.
func (l labelled) wantEmailAt(path string, field int32) {
	l.t.Helper()
	analyst := l.admin.With(func(o *client.Options) { o.Token = l.analystKey })
	load := client.Get(analyst.NamespacePath("ns") + "/" + path)
	load.Header = http.Header{"X-Iceberg-Client-Capabilities": {"read-restrictions"}}
	var got struct {
		Labels       wire.Labels
		Restrictions json.RawMessage `json:"read-restrictions"`
	}
	must(l.t, check.Do(l.t, analyst, http.StatusOK, load).Decode(&got))
	if got.Labels.Object["tier"] != "gold" || len(got.Labels.Fields) != 1 || got.Labels.Fields[0].ID != field {
		l.t.Errorf("%s has the labels %v, want one on field %d", load.Path, got.Labels, field)
	}
	want := fmt.Sprintf(`{"required-column-projections":[{"field-id":%d,"action":"replace-with-null"}]}`, field)
	if strings.HasPrefix(path, "tables/") && string(got.Restrictions) != want {
		l.t.Errorf("%s has the restrictions %s, want %s", load.Path, got.Restrictions, want)
	}
}

func (l labelled) through(admin *client.Client) labelled {
	l.admin = admin
	return l
}

func (l labelled) send(status int, method, path string, body any) {
	l.t.Helper()
	check.Do(l.t, l.admin, status, client.Request{Method: method, Path: l.admin.NamespacePath("ns") + "/" + path, Body: body})
}

func (l labelled) create(status int, name string, columns ...string) {
	l.t.Helper()
	l.send(status, http.MethodPost, "tables", client.Object{"name": name, "schema": schemaOf(columns...)})
}

func (l labelled) label(query string) {
	l.t.Helper()
	check.Do(l.t, l.admin, http.StatusNoContent, client.Request{
		Method: http.MethodPatch, Path: "/management/v1/labels?namespace=ns&" + query,
		Body: client.Object{"labels": client.Object{"tier": "gold"}, "fields": []client.Object{{"field_id": 2, "labels": client.Object{"pii": "yes"}}}},
	})
}

func (l labelled) rename(from, to string) {
	l.t.Helper()
	check.Do(l.t, l.admin, http.StatusNoContent, client.Request{Method: http.MethodPost, Path: "/v1/default/tables/rename", Body: client.Object{
		"source": client.Object{"namespace": []string{"ns"}, "name": from}, "destination": client.Object{"namespace": []string{"ns"}, "name": to},
	}})
}

func schemaOf(columns ...string) client.Object {
	var fields []client.Object
	for i, name := range columns {
		fields = append(fields, client.Object{"id": i + 1, "name": name, "type": "string", "required": false})
	}
	return client.Object{"type": "struct", "schema-id": 0, "fields": fields}
}

func viewVersion(schemaID int, query string) client.Object {
	return client.Object{
		"version-id": 1, "timestamp-ms": 1, "schema-id": schemaID, "summary": client.Object{}, "default-namespace": []string{"ns"},
		"representations": []client.Object{{"type": "sql", "sql": query, "dialect": "trino"}},
	}
}
