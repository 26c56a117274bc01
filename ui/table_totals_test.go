package ui_test

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

func TestRowsChartDrawsTheUpperBound(t *testing.T) {
	t.Parallel()
	const inserted = "operation=append total-records=1000"
	for name, c := range map[string]struct {
		summaries []string
		want      string
	}{
		"delete between inserts": {[]string{
			inserted, "operation=append total-records=2000",
			"operation=delete total-records=2000 added-position-deletes=100 total-position-deletes=100",
			"operation=append total-records=5000 total-position-deletes=100",
		}, "last 5k, highest 5k."},
		"refilled": {[]string{
			inserted, "operation=delete total-records=1000 added-position-deletes=1000 total-position-deletes=1000",
			"operation=append total-records=1500 total-position-deletes=1000",
		}, "last 1.5k, highest 1.5k."},
		"two updates": {[]string{
			inserted, "operation=overwrite total-records=1010 added-position-deletes=10 total-position-deletes=10",
			"operation=overwrite total-records=1020 added-position-deletes=10 total-position-deletes=20",
		}, "last 1.02k, highest 1.02k."},
		"compacted": {[]string{
			inserted, "operation=overwrite total-records=1400 total-equality-deletes=400", "operation=replace total-records=1000",
		}, "last 1k, highest 1.4k."},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			for i, summary := range c.summaries {
				n.commitToOrders(i+1, summary+" total-files-size=1")
			}
			for _, tab := range []string{"", "&tab=snapshots"} {
				wantText(t, n.open("admin", ordersPage+tab), http.StatusOK, "Rows, at most: "+c.want, "Deleted rows count until a compaction")
			}
		})
	}
}

// commitToOrders adds a snapshot without files to the main branch. Its parent is the snapshot with the id before.
func (n *node) commitToOrders(id int, summary string) {
	n.t.Helper()
	s := snapshot(id, id-1, summaryOf(summary))
	s["timestamp-ms"], s["sequence-number"], s["manifest-list"] = time.Now().UnixMilli(), id, n.manifestList(id)
	n.send(ordersAPI, object{"requirements": []any{}, "updates": []object{
		{"action": "add-snapshot", "snapshot": s}, {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": id},
	}})
}

func TestCurrentSnapshotHasOneSize(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.overwriteOrders(1)
	n.overwriteOrders(77)
	overview := n.open("admin", ordersPage)
	found := regexp.MustCompile(`Size</dt><dd>([0-9.]+ k?B)<`).FindStringSubmatch(overview.Body.String())
	if found == nil {
		t.Fatalf("the overview has no size: %s", overview.Body)
	}
	size, snapshots := found[1], n.open("admin", ordersPage+"&tab=snapshots")
	wantText(t, overview, http.StatusOK, "Size: last "+size, "did not record this for all snapshots")
	wantText(t, snapshots, http.StatusOK, "Size: last "+size)
	wantWords(t, snapshots, "| 77 | "+size+" |")
	wantWords(t, n.open("admin", ordersPage+"&tab=snapshots&snapshots=0"), "| 77 | "+size+" |")
	current := regexp.MustCompile(`snapshot=\d+`).FindString(snapshots.Body.String())
	wantWords(t, n.open("admin", ordersPage+"&tab=snapshots&"+current), "Rows: 77 Size: "+size)
	wantWords(t, n.open("admin", "/ui/catalog?in=sales&in=eu"), "| 77 | "+size+" |")
}

func TestDropFormHasTheCountedSize(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.overwriteOrders(77)
	form := n.open("admin", n.linkTo(n.open("admin", ordersPage), "Drop"))
	wantWords(t, form, "Rows: 77 Size: ")
	wantNoText(t, form, "unknown")
}

// As in the summaries of Iceberg's Java library, a deletion vector counts with its own bytes, because several can share a file.
func TestCountedSizeIncludesDeletionVectors(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	directory := n.detail("location") + "/metadata/"
	write := func(name string, body []byte) string {
		if err := n.Store.Put(t.Context(), directory+name, body); err != nil {
			t.Fatal(err)
		}
		return directory + name
	}
	var listed []manifesttest.Listed
	for i, f := range []manifesttest.DataFile{
		{Status: 1, Path: directory + "rows.parquet", Format: "PARQUET", Records: 1000, Size: 3000},
		{Status: 1, Content: 1, Path: directory + "deletes.puffin", Format: "PUFFIN", Records: 100, Size: 560, ContentLength: new(int64(240))},
	} {
		body := manifesttest.Files(3, nil, []manifesttest.DataFile{f})
		listed = append(listed, manifesttest.Listed{Path: write(fmt.Sprint(i, ".avro"), body), Length: int64(len(body)), Deletes: i == 1, Added: 1})
	}
	write("snap-1.avro", manifesttest.Listing(listed))
	n.commitToOrders(1, "operation=overwrite total-records=1000")
	wantWords(t, n.open("admin", ordersPage), "Rows: at most 1,000 Size: 3.24 kB")
}
