//go:build long_console

package console_test

import (
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

// TestConsolePreview opens the tab Preview as an admin, an owner, a reader and a masked reader.
func TestConsolePreview(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{Nodes: 1, Args: []string{"--worker-memory-mb", "0"}})
	all := c.Client()
	post := func(path string, body client.Object) {
		must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: path, Body: body})
	}
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "fleet"))
	table, err := must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, "fleet", "ships")).Table()
	if err != nil {
		t.Fatal(err)
	}
	rows := []rowstest.Row{{ID: math.MaxInt64, Data: new(hostile)}, {ID: -1}, {Data: new(strings.Repeat("long ", 1000))}, {Data: new("a\u202ebc")}}
	for i := range int64(30) {
		rows = append(rows, rowstest.Row{ID: i + 1, Data: new(fmt.Sprint("ship ", i+1))})
	}
	post(all.TablePath("fleet", "ships"), rowstest.Overwrite(t, table, "", rows...))
	const warehouse = "/management/v1/warehouses/default"
	keys := map[string]string{"admin": cluster.Key}
	for user, level := range map[string]string{"owner": "own", "reader": "read", "masked": "read"} {
		keys[user] = newKey(t, all, user, "crew")
		post(warehouse+"/grants", client.Object{"level": level, "holder": "key:" + user, "path": []string{"fleet"}})
	}
	post(warehouse+"/restrictions", client.Object{"type": "mask", "path": []string{"fleet"}, "column": "data", "for": []string{"key:masked"}})

	b := newBrowser(t, long.Size(false, true))
	page := c.Nodes[0].URL + "/ui/catalog/table?warehouse=default&in=fleet&in=ships"
	for _, user := range []string{"admin", "owner", "reader"} {
		b.open(page)
		b.signIn(keys[user])
		b.follow("Show files by size")
		b.read("under 100 kB\n1\n")
		if user == "reader" {
			b.look("file-sizes")
		}
		b.follow("Preview")
		b.read("9223372036854775807")
		b.read(hostile)
		b.read("20 rows of the main branch")
		b.look("preview-" + user)
		b.follow("Sign out")
	}
	b.expect("403 (Forbidden)")
	b.open(page + "&tab=preview")
	b.signIn(keys["masked"])
	b.read("the mask of column data")
	if text := b.textOf("main"); strings.Contains(text, "ship 1") {
		t.Errorf("the masked reader sees rows: %s", text)
	}
	b.look("preview-masked")
	b.checkErrors()
}
