package clitest

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// OrdersSchema is an Iceberg schema in JSON, with primitive and nested columns.
const OrdersSchema = `{"type":"struct","fields":[
	{"id":1,"name":"id","type":"long","required":true,"doc":"one per order"},
	{"id":2,"name":"at","type":"timestamptz","required":false},
	{"id":3,"name":"lines","required":false,"type":{"type":"list","element-id":4,"element-required":true,"element":
		{"type":"struct","fields":[{"id":5,"name":"item","type":"string","required":true},{"id":6,"name":"price","type":"decimal(9,2)","required":false}]}}},
	{"id":7,"name":"tags","required":false,"type":{"type":"map","key-id":8,"key":"string","value-id":9,"value":"int","value-required":false}}]}`

// CreateTable creates a table with OrdersSchema. The namespace is encoded as in a URL.
func (n *Node) CreateTable(t *testing.T, namespace, name string) {
	t.Helper()
	n.Post(t, "/v1/default/namespaces/"+namespace+"/tables", `{"name":"`+name+`","schema":`+OrdersSchema+`}`)
}

// NewestPointInTime returns the newest revision in the form that flags take, such as "r12".
func (n *Node) NewestPointInTime(t *testing.T) string {
	t.Helper()
	var h management.History
	n.RunJSON(t, &h, "history", "show")
	return fmt.Sprint("r", h.NewestRevision)
}

// CommitSnapshot commits a snapshot to the main branch of a table in the namespace "a". The id is also the snapshot's sequence number. The argument
// summary holds the JSON fields of the snapshot's summary.
func (n *Node) CommitSnapshot(t *testing.T, table string, id int, summary string) {
	t.Helper()
	parent := ""
	if id > 1 {
		parent = fmt.Sprintf(`"parent-snapshot-id":%d,`, id-1)
	}
	n.Post(t, "/v1/default/namespaces/a/tables/"+table, fmt.Sprintf(`{"requirements":[],"updates":[
		{"action":"add-snapshot","snapshot":{"snapshot-id":%d,%s"sequence-number":%[1]d,"timestamp-ms":%[3]d,"manifest-list":%q,"summary":{%s}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]}`, id, parent,
		time.Now().UnixMilli(), n.StubManifestList(t, table, id), summary))
}

// StubManifestList writes an empty file as a snapshot's manifest list, and returns the file's location. The table must be in the namespace
// "a". Tests need the file because undropping a table checks that the manifest list exists.
func (n *Node) StubManifestList(t *testing.T, table string, id int) string {
	t.Helper()
	var shown client.Table
	n.RunJSON(t, &shown, "table", "show", "a."+table)
	location := fmt.Sprintf("%s/metadata/list-%d.avro", shown.Location, id)
	if err := os.WriteFile(strings.TrimPrefix(location, "file://"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return location
}

// EmptyManifestList writes a valid manifest list without entries into a table's directory, and returns the list's location. The argument path is
// the table's REST path.
func (n *Node) EmptyManifestList(t *testing.T, path string) string {
	t.Helper()
	var doc client.Document[struct{ Location string }]
	_, response := Request(t, n.Key, "GET", n.URL+path, "")
	err := json.Unmarshal([]byte(response), &doc)
	file := doc.Metadata.Location + "/metadata/empty.avro"
	if err == nil {
		err = os.WriteFile(usertext.Path(file), manifesttest.List(1, nil), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// SwapTable replaces a table in the namespace "a". It creates a new table with two rows, renames the old table, gives the original name to the new
// table, and drops the old table.
func (n *Node) SwapTable(t *testing.T, table string) {
	t.Helper()
	n.CreateTable(t, "a", table+"__tmp")
	n.CommitSnapshot(t, table+"__tmp", 1, `"operation":"append","total-records":"2"`)
	for _, line := range []string{"rename a.T a.T__backup", "rename a.T__tmp a.T", "drop a.T__backup --yes"} {
		n.Expect(t, ExitDone, "table "+strings.ReplaceAll(line, "T", table))
	}
}
