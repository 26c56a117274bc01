package main

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// renameInto moves a table to another database of the metastore. Its folder stays.
func (s *lakeTable) renameInto(database string) {
	s.lake.metastore.DropTable("sales", s.name)
	s.lake.metastore.PutTable(hivetest.Iceberg(database, s.name, s.file))
}

// The move of one database neither deletes nor exposes the files of another one.
func TestFenceOfOneDatabaseSeesTheTablesOfOthers(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders, around, host, apart, salaries := l.table("orders"), l.table("around"), l.table("host"), l.table("apart"), l.table("salaries")
	l.tableIn("orders_old", orders.folder).renameInto("archive")
	l.metastore.PutTable(hivetest.Table{Database: "raw", Name: "inner", Location: "file:" + around.folder + "/raw"})
	writer := hivetest.Iceberg("raw", "writer", "file://"+l.dir+"/raw.db/writer/metadata/1.metadata.json")
	writer.Parameters["write.data.path"] = "file://" + host.folder + "/data"
	l.metastore.PutTable(writer)
	salaries.renameInto("hr")
	l.table("sample").append(salaries.folder + "/data")
	migrated := l.table("migrated").append(l.dir + "/raw.db/plain")
	l.metastore.PutTable(hivetest.Table{Database: "raw", Name: "plain", Location: "file:" + l.dir + "/raw.db/plain"})
	l.want(importResults{
		"orders": "registered: archive.orders_old has files", "around": "registered: raw.inner has files", "host": "registered: raw.writer has files",
		"apart": "registered", "sample": "skipped: hr.salaries has files there too", "migrated": "registered: with the added directories",
	}, "--namespace", "sales", "--add-folders", "--fence")
	for _, table := range []*lakeTable{orders, around, host, apart} {
		table.wantAdopted(table == apart)
	}
	migrated.wantAdopted(true)
}

// An expiry would delete the files that a table in the metastore has taken by add_files.
func TestFenceAdoptsNoTableWhoseFilesAnotherOneUses(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	original := l.table("original")
	l.table("copy").append(original.folder + "/data")
	const reason = ": sales.copy has files in its directory"
	l.want(importResults{"original": "registered" + reason, "copy": "skipped"}, "--fence")
	l.want(importResults{"original": "present" + reason, "copy": "skipped"}, "--fence")
	l.want(importResults{"original": "present" + reason, "copy": "omitted"}, "--fence", "--exclude", "sales.copy")
	original.wantAdopted(false)
	l.metastore.DropTable("sales", "copy")
	l.want(importResults{"original": "present"}, "--fence")
	original.wantAdopted(true)
}

func TestFenceAdoptsNoTableWhoseFilesAnotherDatabaseUses(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	original, apart := l.table("original"), l.table("apart")
	l.table("copy").append(original.folder + "/data").renameInto("hr")
	l.tableIn("far", t.TempDir()).renameInto("hr")
	for _, status := range []string{"registered", "present"} {
		_, stderr := l.want(importResults{"original": status + ": hr.copy has files in its directory", "apart": status}, "--namespace", "sales", "--fence")
		if !strings.Contains(stderr, "1 of the tables that stay in the metastore, such as hr.far, could not be checked") {
			t.Errorf("no warning names the table outside of the warehouse: %s", stderr)
		}
	}
	original.wantAdopted(false)
	apart.wantAdopted(true)
}

// Maintenance deletes no file in an added folder, so the Hive table there is no obstacle.
func TestFenceAdoptsATableWithTheFolderOfAHiveTable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders").append(l.dir + "/plain")
	l.metastore.PutTable(hivetest.Table{Database: "sales", Name: "plain", Location: "file:" + l.dir + "/plain"})
	l.want(importResults{"orders": "registered: it uses files of sales.plain", "plain": "omitted"}, "--add-folders")
	l.want(importResults{"orders": "present: it uses files of sales.plain", "plain": "omitted"}, "--fence")
	orders.wantAdopted(true)
}

func TestFenceWarnsOfADatabaseWithTheFolderOfARenamedTable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for name, folder := range map[string]string{"default": "", "sales": "/sales.db", "stage": "/stage.db", "apart": "/apart.db"} {
		l.metastore.PutDatabase(hivetest.Database{Name: name, Location: "file:" + l.dir + folder})
	}
	l.table("orders")
	l.tableIn("renamed", l.dir+"/stage.db/renamed")
	_, stderr := l.want(importResults{"orders": "importable", "renamed": "importable"}, "--namespace", "sales", "--fence", "--dry-run")
	if strings.Count(stderr, "DROP DATABASE") != 1 || !strings.Contains(stderr, "/stage.db, in which sales.renamed has files") {
		t.Errorf("want one warning, of the database stage: %s", stderr)
	}
}

func TestFenceWarnsIfMaintenanceIsOn(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.table("orders")
	for _, parts := range []string{"off", "all"} {
		l.run(t, exitDone, "warehouse", "update", "default", "--maintenance", parts)
		if _, stderr := l.want(importResults{"orders": "importable"}, "--fence", "--dry-run"); strings.Contains(stderr, "floeberg.maintenance=off") != (parts == "all") {
			t.Errorf("with the maintenance %s: %s", parts, stderr)
		}
	}
}
