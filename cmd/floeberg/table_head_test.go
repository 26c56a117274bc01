package main

import (
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

// tableWithRows creates a table in the namespace a, and returns its location. The directory is that of rowstest.Overwrite.
func (n *served) tableWithRows(t *testing.T, name, directory string, rows ...rowstest.Row) string {
	t.Helper()
	const tables = "/v1/default/namespaces/a/tables"
	body, _ := json.Marshal(client.Object{"name": name, "schema": client.Schema()})
	_, created := request(t, testKey, http.MethodPost, n.url+tables, string(body))
	var table client.Table
	if err := json.Unmarshal([]byte(created), &table); err != nil {
		t.Fatal(err)
	}
	body, _ = json.Marshal(rowstest.Overwrite(t, &table, directory, rows...))
	n.post(t, tables+"/"+name, string(body))
	return table.Metadata.Location
}

func TestTableHead(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "worker-memory-mb", "0")
	n.says(t, exitDone, "namespace create a")
	n.says(t, exitDone, "maintenance pause")
	rows, long := make([]rowstest.Row, 30), strings.Repeat("é", 101)
	copy(rows, []rowstest.Row{{ID: math.MaxInt64, Data: &long}, {Data: new("\x1b[2J\n\u202e")}, {Data: new("NULL")}, {Data: new("")}})
	location := n.tableWithRows(t, "t", "", rows...)

	stdout, _ := n.run(t, exitDone, "table", "head", "a.t", "--limit", "5")
	want := `id data 9223372036854775807 ` + long[:200] + `… 0 "\x1b[2J\n\u202e" 0 "NULL" 0 "" 0 NULL`
	if diff := cmp.Diff(strings.Fields(want), strings.Fields(stdout)); diff != "" {
		t.Error(diff)
	}
	var head management.TableRows
	n.asJSON(t, &head, "table", "head", "a.t")
	if len(head.Rows) != 20 || *head.Rows[0][1] != long || head.Rows[4][1] != nil || head.SnapshotID == nil {
		t.Errorf("the JSON has %+v", head)
	}
	await.True(t, "two audit records", func() bool {
		records, _ := n.run(t, exitDone, "audit", "list", "--event", "credentials", "-o", "json")
		return strings.Count(records, `"preview"`) == 2
	})

	n.tableWithRows(t, "controls", "", rowstest.Row{Data: new("\x1b\u009b\u202eé")})
	n.says(t, exitDone, "table head a.controls -o json", `"\u001b\u009b\u202eé"`)

	n.newTable(t, "a", "empty")
	n.says(t, exitDone, "table head a.empty -o json", `"rows": []`)
	large := rowstest.Row{Data: new(strings.Repeat("x", 3<<20))}
	n.tableWithRows(t, "large", "", large, large)
	n.says(t, exitDone, "table head a.large", "row 2 exceeds the size limit")
	n.says(t, exitUsage, "table head a.t --limit 1001", "from 1 to 1000")
	n.says(t, exitFailed, "table head a.nothing", "does not exist")
	n.says(t, exitFailed, "table head a.t --warehouse default@"+n.newestPointInTime(t), "only current rows")

	n.tableWithRows(t, "borrower", location, rows...)
	n.says(t, exitFailed, "table head a.borrower", "Cannot preview", "table folders")
	imported := "file://" + n.root + "/imported"
	n.tableWithRows(t, "imported", imported, rows...)
	n.says(t, exitFailed, "table head a.imported", "Cannot preview", "table folders")
	n.says(t, exitDone, "table folders a.imported --add "+imported)
	n.says(t, exitDone, "table head a.imported", "9223372036854775807")
}

func TestPreviewFollowsNoLinkToAnotherTable(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	dataFile := func(table, text string) string {
		location := n.tableWithRows(t, table, "", rowstest.Row{Data: &text})
		files, _ := filepath.Glob(strings.TrimPrefix(location, "file://") + "/*.parquet")
		return files[0]
	}
	secret, own := dataFile("secret", "hidden"), dataFile("own", "public")
	target, err := filepath.Rel(filepath.Dir(own), secret)
	if err = errors.Join(err, os.Remove(own), os.Symlink(target, own)); err != nil {
		t.Fatal(err)
	}
	n.says(t, exitFailed, "table head a.own", "is a symbolic link")
}

func TestPreviewNeedsUnrestrictedFileAccess(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "read-restrictions", "true")
	n.says(t, exitDone, "namespace create a")
	n.tableWithRows(t, "t", "", rowstest.Row{Data: new("confidential")})
	keys := map[string]string{"admin": testKey}
	for name, group := range map[string]string{"reader": "reader", "masked": "reader", "filtered": "reader", "browser": "browsers", "outsider": "others"} {
		var made management.NewKey
		n.asJSON(t, &made, "key", "create", name, "--group", group)
		keys[name] = made.Key
	}
	n.says(t, exitDone, "mask create a --column data --for key:masked")
	n.says(t, exitDone, "filter create a.t --column data --in x --for key:filtered")
	n.says(t, exitDone, "grant read a --to group:browsers")
	n.run(t, exitDone, "policy", "put", writtenPolicies(t, `@id("no-files")
		forbid (principal in Floeberg::Group::"browsers", action == Floeberg::Action::"LoadTable", resource) when { context.access == "read" };`), "--warehouse", "default", "--yes")
	for _, tc := range []struct {
		key, query, viewAs string
		status             int
		says               string
	}{
		{"reader", "", "", 200, "confidential"},
		{"reader", "?limit=0", "", 400, "from 1 to 1000"},
		{"masked", "", "", 403, "the mask of column data"},
		{"filtered", "", "", 403, "the filter of column data"},
		{"browser", "", "", 403, "for its files"},
		{"outsider", "", "", 404, "does not exist"},
		{"admin", "", "id=reader", 403, "as another user"},
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.url+"/management/v1/warehouses/default/namespaces/a/tables/t/rows"+tc.query, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Close = true
		r.Header.Set("Authorization", "Bearer "+keys[tc.key])
		r.Header.Set(serve.CapabilitiesHeader, "read-restrictions")
		if tc.viewAs != "" {
			r.Header.Set(serve.ViewAsHeader, tc.viewAs)
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if response.StatusCode != tc.status || !strings.Contains(string(body), tc.says) {
			t.Errorf("%+v: got %d %s", tc, response.StatusCode, body)
		}
	}
}
