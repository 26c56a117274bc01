package rest_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// firstAppend prepares a commit that appends a snapshot to an empty table. It writes the snapshot's manifest and manifest list. It returns the
// JSON members of the commit's body, without the enclosing braces.
func firstAppend(t *testing.T, location string, id int64) string {
	t.Helper()
	list, added := fmt.Sprintf("%s/metadata/snap-%d.avro", location, id), fmt.Sprintf("%s/metadata/%d-m0.avro", location, id)
	for name, content := range map[string][]byte{
		added: manifest.Adding(fmt.Sprintf("%s/data/%d.parquet", location, id)),
		list:  manifest.NewList(2, -1).Add(added, id, 1, 0, 10, false).File(-1, 1, 0),
	} {
		if err := os.WriteFile(strings.TrimPrefix(name, "file://"), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return fmt.Sprintf(`"requirements":[{"type":"assert-ref-snapshot-id","ref":"main","snapshot-id":null}],"updates":[
		{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"append"}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]`, id, time.Now().UnixMilli(), list)
}

// The header Floeberg-Rebase-Appends decides whether a stale append is rebased, both in a commit and in a transaction. If the header is
// missing, the table property floeberg.rebase-appends decides.
func TestRebaseHeader(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	type table struct {
		Metadata struct {
			Location  string
			Snapshots []struct{}
		}
	}
	for i, test := range []struct {
		property string
		header   []string
		status   int
	}{
		{"false", nil, 409},
		{"false", []string{"true"}, 200},
		{"false", []string{"True"}, 200},
		{"true", nil, 200},
		{"true", []string{"false"}, 409},
		{"true", []string{"yes"}, 400},
		{"true", []string{"true", "false"}, 400},
	} {
		name := fmt.Sprint("t", i)
		path, header := tables+"/"+name, http.Header{"Floeberg-Rebase-Appends": test.header}
		create := fmt.Sprintf(`{"name":%q,"schema":%s,"properties":{"floeberg.rebase-appends":%q}}`, name, oneColumn, test.property)
		location := decode[table](t, ask{method: "POST", path: tables, body: create}.want(t, h, 200)).Metadata.Location
		ask{method: "POST", path: path, body: "{" + firstAppend(t, location, 1) + "}"}.want(t, h, 200)
		ask{method: "POST", path: path, body: "{" + firstAppend(t, location, 2) + "}", header: header}.want(t, h, test.status)
		status, want := test.status, 1
		if status == 200 {
			status, want = 204, 3
		}
		body := fmt.Sprintf(`{"table-changes":[{"identifier":{"namespace":["a"],"name":%q},%s}]}`, name, firstAppend(t, location, 3))
		for range 2 { // the repeat adds nothing
			ask{method: "POST", path: "/v1/default/transactions/commit", body: body, header: header}.want(t, h, status)
		}
		if got := len(decode[table](t, ask{method: "GET", path: path}.want(t, h, 200)).Metadata.Snapshots); got != want {
			t.Errorf("property %s, header %q: %d snapshots, want %d", test.property, test.header, got, want)
		}
	}
}
