package main

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// fenceAndLoseNode runs an import whose registers get no answer from the node.
func (l *lake) fenceAndLoseNode(want importResults) {
	l.t.Helper()
	l.want(want, append(l.atRequest("/register", func(w http.ResponseWriter) bool { return reply(w, http.StatusBadGateway, "") }), "--fence")...)
}

// Two clusters that have imported a table must not both maintain it.
func TestFenceOfAnotherWarehouseAdoptsNothing(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	other := serveInProcess(t, "allow-locations", "file://"+l.dir)
	l.want(importResults{"orders": "registered"})
	l.want(importResults{"orders": "registered"}, "--addr", other.url)
	l.want(importResults{"orders": "present"}, "--addr", other.url, "--fence")
	l.want(importResults{"orders": "skipped: moved to another warehouse"}, "--fence")
	orders.wantAdopted(false)
}

// A table that was dropped after its move does not return in the version of its fence, and no purge waits for a returned table.
func TestImportOfATableThatWasDroppedAfterItsMove(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.run(t, exitDone, "warehouse", "update", "default", "--purge-delay", "7d")
	changed, purged := l.table("changed"), l.table("purged")
	l.want(importResults{"changed": "registered", "purged": "registered"}, "--fence")
	changed.commitHere()
	last := changed.fileHere()
	l.run(t, exitDone, "table", "drop", "sales.changed", "-y")
	l.run(t, exitDone, "table", "rename", "sales.purged", "sales.old")
	l.run(t, exitDone, "table", "drop", "sales.old", "--purge", "-y")
	dropped := importResults{"changed": "skipped: table undrop sales.changed", "purged": "skipped: table undrop sales.old"}
	l.want(dropped, "--unfence")
	l.want(dropped, "--fence")

	l.run(t, exitDone, "table", "undrop", "sales.changed")
	l.run(t, exitDone, "table", "undrop", "sales.old", "--as", "sales.purged")
	l.want(importResults{"changed": "returned", "purged": "returned"}, "--unfence")
	changed.wantReturned(last)
	purged.wantReturned(purged.file)
}

// An unregister leaves no record, so only the table's files show its commits here.
func TestImportOfATableThatWasUnregisteredAfterACommit(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"}, "--fence")
	orders.commitHere()
	orders.commitHere()
	last := orders.fileHere()
	l.post(t, "/v1/default/namespaces/sales/tables/orders/unregister", "")
	for _, flag := range []string{"--unfence", "--fence"} {
		l.want(importResults{"orders": "skipped: " + last}, flag)
	}
	l.run(t, exitDone, "table", "register", "sales.orders", orders.file)
	l.want(importResults{"orders": "returned"}, "--unfence")
}

// The cluster of the backup has marked those files, not the restored one.
func TestImportAfterARestoreFindsTheCommitsOfTheOldCluster(t *testing.T) {
	t.Parallel()
	l, store, root := newLake(t), "file://"+t.TempDir(), "file://"+t.TempDir()
	settings := []string{"allow-locations", "file://" + l.dir, "warehouse", root, "snapshot-store", store}
	l.served = serveInProcess(t, settings...)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"}, "--fence")
	orders.commitHere()
	last := orders.fileHere()
	l.post(t, "/v1/default/namespaces/sales/tables/orders/unregister", "")
	var made management.Backup
	l.asJSON(t, &made, "backup", "create")
	l.served = serveInProcess(t, settings...)
	l.run(t, exitDone, "backup", "restore", made.ID, "--cluster-id", made.ClusterID, "--yes")
	l.want(importResults{"orders": "skipped: " + last}, "--unfence")
}

// Maintenance and a Hive table in the same folder would delete each other's files.
func TestFenceAdoptsNoTableThatSharesItsFolderWithAHiveTable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	migrated, around, apart := l.table("migrated"), l.table("around"), l.table("apart")
	for name, folder := range map[string]string{"backup": migrated.folder + "/", "inner": around.folder + "/raw", "beside": apart.folder + "_csv"} {
		l.metastore.PutTable(hivetest.Table{Database: "sales", Name: name, Location: "file:" + folder})
	}
	l.want(importResults{
		"migrated": "registered: sales.backup has files in its directory", "around": "registered: sales.inner has files in its directory", "apart": "registered",
		"backup": "omitted", "inner": "omitted", "beside": "omitted",
	}, "--fence")
	migrated.wantAdopted(false)
	around.wantAdopted(false)
	apart.wantAdopted(true)
}

func TestFenceKeepsAViewThatIsReplacedDuringTheMove(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	first := l.icebergView("latest")
	l.want(importResults{"latest": "registered"})
	content, err := os.ReadFile(usertext.Path(first))
	if err != nil {
		t.Fatal(err)
	}
	second := l.write(strings.Replace(usertext.Path(first), "00000-a", "00001-b", 1), []byte(strings.Replace(string(content), "SELECT 1", "SELECT 2", 1)))
	l.beforeLock(func() {
		entry, _ := l.metastore.Table("sales", "latest")
		entry.Parameters["metadata_location"] = second
		l.metastore.PutTable(entry)
	})
	l.want(importResults{"latest": "updated"}, "--fence")
	l.says(t, exitDone, "view show sales.latest", "SELECT 2")
	l.post(t, "/v1/default/namespaces/sales/views/latest", `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"b"}}]}`)
	l.want(importResults{"latest": "present: changed here since its move"}, "--fence")
}

// A table gets a commit here after its move has ended behind the fence. Both histories stay until the user chooses one.
func TestFenceOfAnInterruptedMoveStaysAfterACommitHere(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	near, far := l.table("near"), l.table("far")
	both := func(result string) importResults { return importResults{"near": result, "far": result} }
	l.want(both("registered"))
	l.post(t, "/management/v1/warehouses/default/namespaces/sales/tables/far/adopt", "{}")
	near.commit()
	for range 4 {
		far.commit()
	}
	l.fenceAndLoseNode(both("skipped: FENCED"))
	near.commitHere()
	far.commitHere()
	for _, flag := range []string{"--fence", "--unfence"} {
		l.want(both("skipped: floeberg table register --overwrite"), flag)
	}

	for _, table := range []*lakeTable{near, far} {
		l.run(t, exitDone, "table", "register", "--overwrite", "sales."+table.name, table.file)
	}
	l.want(both("present"), "--fence")
	near.wantMoved(true)
	far.wantAdopted(true)
}
