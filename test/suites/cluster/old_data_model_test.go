//go:build upgrades

package cluster_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

// oldCatalog is the model of a namespace that a release has filled.
type oldCatalog struct {
	t       *testing.T
	cluster *cluster.Cluster
	ns      string
	// maintenance is the setting that the release has given the warehouse.
	maintenance string
	// readerKey is an API key that the release has created.
	readerKey string
	// rows has the rows of each table that exists. metadata has the metadata of those that have not changed since the release stored them.
	rows     map[string][]rowstest.Row
	metadata map[string]any
	// dropped has the rows of the dropped tables that can come back.
	dropped map[string][]rowstest.Row
	// locations has the directory of each table, also after its drop.
	locations map[string]string
	// past is a revision of the release, and pastRows has the rows at that revision. They are empty if the release keeps no history.
	past     string
	pastRows map[string][]rowstest.Row
	lastID   int64
}

// newOldCatalog creates tables with rows in a cluster that runs a release.
func newOldCatalog(t *testing.T, s *cluster.Cluster, release cluster.Release) *oldCatalog {
	t.Helper()
	s.AwaitVersion(t, release.Version)
	c := s.Client()
	m := &oldCatalog{
		t: t, cluster: s, ns: must.Namespace(t, c), maintenance: release.Maintenance(),
		rows: map[string][]rowstest.Row{}, metadata: map[string]any{}, dropped: map[string][]rowstest.Row{}, locations: map[string]string{},
	}
	var key struct{ Key string }
	noErrors(t, json.Unmarshal([]byte(outputOfRelease(t, s.Nodes[0], "key create ann --group reader --output json")), &key))
	m.readerKey = key.Key
	for _, name := range []string{"kept", "undone", "narrowed", "dropped", "purged"} {
		m.create(name)
	}
	if release.Version >= cluster.ThirdRelease.Version {
		m.past, m.pastRows = m.revision(), maps.Clone(m.rows)
	}
	return m
}

// change makes the release's later changes: it replaces rows, drops a column and drops a table.
func (m *oldCatalog) change() {
	m.t.Helper()
	for _, name := range []string{"kept", "undone", "narrowed"} {
		m.overwrite(name)
	}
	c := m.cluster.Client()
	onlyID := client.Object{"type": "struct", "fields": []client.Object{{"id": 1, "name": "id", "type": "long", "required": true}}}
	must.Do(m.t, c, http.StatusOK, client.CommitRequest(c, m.ns, "narrowed", nil, []client.Object{
		client.SetProperty("history.expire.max-snapshot-age-ms", "1"),
		{"action": "add-schema", "schema": onlyID},
		{"action": "set-current-schema", "schema-id": -1},
	}))
	must.Do(m.t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(m.ns, "dropped")})
	if m.past != "" {
		m.dropped["dropped"] = m.rows["dropped"]
	}
	delete(m.rows, "dropped")
	for name := range m.rows {
		m.metadata[name] = m.metadataOf(c, name)
	}
}

// leavePurge drops the table "due" with a purge, which fails on a damaged manifest list until the caller calls repair.
func (m *oldCatalog) leavePurge() (repair func()) {
	m.t.Helper()
	c := m.cluster.Client()
	m.create("due")
	list := strings.TrimPrefix(must.Load(m.t, c, m.ns, "due").Metadata.Snapshots[0].ManifestList, "file://")
	intact, err := os.ReadFile(list)
	noErrors(m.t, err, os.WriteFile(list, []byte("not Avro"), 0o600))
	must.Do(m.t, c, http.StatusNoContent, purgeRequest(c, m.ns, "due"))
	delete(m.rows, "due")
	awaitTaskThat(m.t, c, m.ns, "due", func(last task) bool { return last.Failures > 0 })
	return func() { noErrors(m.t, os.WriteFile(list, intact, 0o600)) }
}

// check compares what each node serves with the model.
func (m *oldCatalog) check() {
	m.t.Helper()
	for i := range m.cluster.Nodes {
		reader := m.cluster.At(i).With(func(o *client.Options) { o.Token = m.readerKey })
		m.wantRows(reader, m.rows)
		must.HaveMaintenance(m.t, m.cluster.At(i), "default", m.maintenance)
		for name, want := range m.metadata {
			if diff := cmp.Diff(want, m.metadataOf(reader, name)); diff != "" {
				m.t.Errorf("the metadata of %s (-release +now):\n%s", name, diff)
			}
		}
	}
}

// checkPast compares the release's history with the model.
func (m *oldCatalog) checkPast() {
	m.t.Helper()
	if m.past != "" {
		m.wantRows(m.cluster.Client().With(func(o *client.Options) { o.Warehouse = "default@" + m.past }), m.pastRows)
	}
}

// work commits, undoes, undrops, purges and maintains, and checks the model after each step.
func (m *oldCatalog) work() {
	m.t.Helper()
	for _, step := range []func(){m.commit, m.undo, m.undrop, m.purge, m.maintain} {
		step()
		m.check()
	}
	noErrors(m.t, m.cluster.Verify(patient(m.t)))
}

func (m *oldCatalog) commit() {
	m.create("new")
	m.overwrite("purged")
}

// undo takes back a new commit, and then a commit of the release.
func (m *oldCatalog) undo() {
	revision, rows := m.revision(), m.rows["undone"]
	m.overwrite("undone")
	m.run("undo " + m.ns + ".undone --yes --to " + revision)
	m.rows["undone"] = rows
	if m.past != "" {
		m.check()
		m.run("undo " + m.ns + ".undone --yes --to " + m.past)
		m.rows["undone"] = m.pastRows["undone"]
	}
}

func (m *oldCatalog) undrop() {
	for name, rows := range m.dropped {
		m.run("table undrop " + m.ns + "." + name)
		m.rows[name] = rows
	}
}

// purge purges a table of the release, and also waits for the purge that the release has left.
func (m *oldCatalog) purge() {
	m.run("table drop " + m.ns + ".purged --purge --now --yes")
	delete(m.rows, "purged")
	for _, name := range []string{"due", "purged"} {
		awaitTask(m.t, m.cluster.Client(), m.ns, name, "done", await.Timeout)
		if left := filesBelow(m.t, m.locations[name]); len(left) > 0 {
			m.t.Errorf("the purge of %s has left %v", name, left)
		}
	}
}

// maintain rewrites the table with the dropped column. The expiry must delete both data files of the release.
func (m *oldCatalog) maintain() {
	m.run("maintenance update --delete-delay 0s")
	printed := m.run("table maintain --rewrite " + m.ns + ".narrowed")
	delete(m.metadata, "narrowed")
	var narrow []rowstest.Row
	for _, row := range m.rows["narrowed"] {
		narrow = append(narrow, rowstest.Row{ID: row.ID})
	}
	m.rows["narrowed"] = narrow
	if diff := cmp.Diff(narrow, rowsBelow(m.t, m.locations["narrowed"])); diff != "" {
		m.t.Errorf("the rows in all files of the table (-want +got):\n%s\n%s", diff, printed)
	}
}

func (m *oldCatalog) create(name string) {
	m.t.Helper()
	c := m.cluster.Client()
	m.locations[name] = must.TableOf(m.t, must.Do(m.t, c, http.StatusOK, client.CreateTableRequest(c, m.ns, name))).Metadata.Location
	m.overwrite(name)
}

// overwrite replaces the rows of a table with rows that no table has had.
func (m *oldCatalog) overwrite(name string) {
	m.t.Helper()
	c := m.cluster.Client()
	m.lastID += 2
	m.rows[name] = []rowstest.Row{{ID: m.lastID - 1, Data: &name}, {ID: m.lastID}}
	delete(m.metadata, name)
	body := rowstest.Overwrite(m.t, must.Load(m.t, c, m.ns, name), "", m.rows[name]...)
	must.Do(m.t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.TablePath(m.ns, name), Body: body})
}

func (m *oldCatalog) wantRows(c *client.Client, want map[string][]rowstest.Row) {
	m.t.Helper()
	var list struct{ Identifiers []struct{ Name string } }
	noErrors(m.t, must.Do(m.t, c, http.StatusOK, client.Get(c.NamespacePath(m.ns)+"/tables")).Decode(&list))
	got := map[string][]rowstest.Row{}
	for _, id := range list.Identifiers {
		got[id.Name] = rowstest.Read(m.t, must.Load(m.t, c, m.ns, id.Name))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		m.t.Fatalf("the rows (-model +catalog):\n%s", diff)
	}
}

func (m *oldCatalog) metadataOf(c *client.Client, name string) any {
	m.t.Helper()
	var table struct{ Metadata any }
	noErrors(m.t, must.Do(m.t, c, http.StatusOK, client.Get(c.TablePath(m.ns, name))).Decode(&table))
	return table.Metadata
}

func (m *oldCatalog) revision() string {
	return fmt.Sprint("r", historyOf(m.t, m.cluster.Client()).NewestRevision)
}

func (m *oldCatalog) run(line string) string {
	m.t.Helper()
	return outputOf(m.t, m.cluster.Nodes[0], line)
}
