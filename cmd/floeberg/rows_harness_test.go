package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/client"
)

// write commits a snapshot to main of a table in the namespace a. Its id is its sequence number.
func (n *served) write(t *testing.T, table string, id int, summary string) {
	t.Helper()
	parent := ""
	if id > 1 {
		parent = fmt.Sprintf(`"parent-snapshot-id":%d,`, id-1)
	}
	n.post(t, "/v1/default/namespaces/a/tables/"+table, fmt.Sprintf(`{"requirements":[],"updates":[
		{"action":"add-snapshot","snapshot":{"snapshot-id":%d,%s"sequence-number":%[1]d,"timestamp-ms":%[3]d,"manifest-list":%q,"summary":{%s}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]}`, id, parent, time.Now().UnixMilli(), n.emptyList(t, table, id), summary))
}

// emptyList writes the manifest list of a snapshot, which an undrop looks for.
func (n *served) emptyList(t *testing.T, table string, id int) string {
	t.Helper()
	var shown client.Table
	n.asJSON(t, &shown, "table", "show", "a."+table)
	location := fmt.Sprintf("%s/metadata/list-%d.avro", shown.Location, id)
	if err := os.WriteFile(strings.TrimPrefix(location, "file://"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return location
}

func (n *served) swap(t *testing.T, table string) {
	t.Helper()
	n.newTable(t, "a", table+"__tmp")
	n.write(t, table+"__tmp", 1, `"operation":"append","total-records":"2"`)
	for _, line := range []string{"rename a.T a.T__backup", "rename a.T__tmp a.T", "drop a.T__backup --yes"} {
		n.says(t, exitDone, "table "+strings.ReplaceAll(line, "T", table))
	}
}
