package ui_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

// overwriteOrders commits one data file with the given number of rows. Like DuckDB, it records no size in the snapshot's summary.
func (n *node) overwriteOrders(rows int) {
	n.t.Helper()
	var table client.Table
	loaded := apitest.Ask{Method: http.MethodGet, Path: ordersAPI}.Want(n.t, n.h, http.StatusOK)
	if err := json.Unmarshal(loaded.Body.Bytes(), &table); err != nil {
		n.t.Fatal(err)
	}
	n.send(ordersAPI, rowstest.Overwrite(n.t, &table, "", make([]rowstest.Row, rows)...))
}

// dataFileOfOrders returns the path of the table's only data file.
func (n *node) dataFileOfOrders() string {
	n.t.Helper()
	files, err := filepath.Glob(strings.TrimPrefix(n.detail("location"), "file://") + "/*.parquet")
	if err != nil || len(files) != 1 {
		n.t.Fatalf("the table has the files %q: %v", files, err)
	}
	return files[0]
}

func TestTableWithoutItsDataFile(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.overwriteOrders(1)
	if err := os.Remove(n.dataFileOfOrders()); err != nil {
		t.Fatal(err)
	}
	wantWords(t, n.open("admin", ordersPage), "Health: Not checked Maintenance has not checked the files.")
	preview := n.open("admin", ordersPage+"&tab=preview")
	wantWords(t, preview, "A file is missing")
	wantNoText(t, preview, "with an engine")
}

func TestHealthSaysWhenItWasChecked(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses[tableAPI] = tableResponse(t, []object{snapshot(1, 0, summaryOf("total-files-size=1"))}, 1, nil)
	a.responses["GET /management/v1/warehouses/default/namespaces/a/tables/b/properties"] =
		`{"status":{"maintenance":"enabled","checked_at":"2020-01-02T03:04:05Z"}}`
	wantWords(t, get(t, a, tablePage), "Health: No problems found Files checked ", " days ago")
	wantText(t, get(t, a, tablePage), http.StatusOK, "2020-01-02 03:04:05 UTC")
}

func TestMaskedPreviewNamesNoFlag(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "group:analysts", "sales")
	n.restrict(management.ChangeRestriction{Type: management.TypeMask, Column: "data"})
	preview := n.open("ann", ordersPage+"&tab=preview")
	wantWords(t, preview, "ask an owner to exempt you.")
	wantNoText(t, preview, "--except")
}
