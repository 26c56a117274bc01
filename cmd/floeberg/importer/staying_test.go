package importer_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// renameInto moves a table to another database of the metastore. Its directory stays.
func (s *sourceTable) renameInto(database string) {
	s.fixture.metastore.DropTable("sales", s.name)
	s.fixture.metastore.PutTable(hivetest.Iceberg(database, s.name, s.file))
}

// The migration of one database neither deletes nor exposes the files of another database.
func TestFenceOfOneDatabaseSeesTheTablesOfOthers(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders, around, host, apart, salaries := f.table("orders"), f.table("around"), f.table("host"), f.table("apart"), f.table("salaries")
	f.tableIn("orders_old", orders.folder).renameInto("archive")
	f.metastore.PutTable(hivetest.Table{Database: "raw", Name: "inner", Location: "file:" + around.folder + "/raw"})
	writer := hivetest.Iceberg("raw", "writer", "file://"+f.dir+"/raw.db/writer/metadata/1.metadata.json")
	writer.Parameters["write.data.path"] = "file://" + host.folder + "/data"
	f.metastore.PutTable(writer)
	salaries.renameInto("hr")
	f.table("sample").append(salaries.folder + "/data")
	migrated := f.table("migrated").append(f.dir + "/raw.db/plain")
	f.metastore.PutTable(hivetest.Table{Database: "raw", Name: "plain", Location: "file:" + f.dir + "/raw.db/plain"})
	f.want(importResults{
		"orders": "registered: archive.orders_old has files", "around": "registered: raw.inner has files", "host": "registered: raw.writer has files",
		"apart": "registered", "sample": "skipped: hr.salaries has files there too", "migrated": "registered: with the added directories",
	}, "--namespace", "sales", "--add-folders", "--fence")
	for _, table := range []*sourceTable{orders, around, host, apart} {
		table.wantAdopted(table == apart)
	}
	migrated.wantAdopted(true)
}

// A table that stays in the metastore uses another table's files, through add_files. If floeberg adopted that other table,
// snapshot expiry could delete these files.
func TestFenceAdoptsNoTableWhoseFilesAnotherOneUses(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	original := f.table("original")
	f.table("copy").append(original.folder + "/data")
	const reason = ": sales.copy has files in its directory"
	f.want(importResults{"original": "registered" + reason, "copy": "skipped"}, "--fence")
	f.want(importResults{"original": "present" + reason, "copy": "skipped"}, "--fence")
	f.want(importResults{"original": "present" + reason, "copy": "omitted"}, "--fence", "--exclude", "sales.copy")
	original.wantAdopted(false)
	f.metastore.DropTable("sales", "copy")
	f.want(importResults{"original": "present"}, "--fence")
	original.wantAdopted(true)
}

func TestFenceAdoptsNoTableWhoseFilesAnotherDatabaseUses(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	original, apart := f.table("original"), f.table("apart")
	f.table("copy").append(original.folder + "/data").renameInto("hr")
	f.tableIn("far", t.TempDir()).renameInto("hr")
	for _, status := range []string{"registered", "present"} {
		_, stderr := f.want(importResults{"original": status + ": hr.copy has files in its directory", "apart": status}, "--namespace", "sales", "--fence")
		if !strings.Contains(stderr, "1 of the tables that stay in the metastore, such as hr.far, could not be checked") {
			t.Errorf("no warning names the table outside of the warehouse: %s", stderr)
		}
	}
	original.wantAdopted(false)
	apart.wantAdopted(true)
}

// Maintenance deletes no file in an added directory, so a Hive table there does not prevent the adoption.
func TestFenceAdoptsATableWithTheFolderOfAHiveTable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders").append(f.dir + "/plain")
	f.metastore.PutTable(hivetest.Table{Database: "sales", Name: "plain", Location: "file:" + f.dir + "/plain"})
	f.want(importResults{"orders": "registered: it uses files of sales.plain", "plain": "omitted"}, "--add-folders")
	f.want(importResults{"orders": "present: it uses files of sales.plain", "plain": "omitted"}, "--fence")
	orders.wantAdopted(true)
}

func TestFenceWarnsOfADatabaseWithTheFolderOfARenamedTable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for name, folder := range map[string]string{"default": "", "sales": "/sales.db", "stage": "/stage.db", "apart": "/apart.db"} {
		f.metastore.PutDatabase(hivetest.Database{Name: name, Location: "file:" + f.dir + folder})
	}
	f.table("orders")
	f.tableIn("renamed", f.dir+"/stage.db/renamed")
	_, stderr := f.want(importResults{"orders": "importable", "renamed": "importable"}, "--namespace", "sales", "--fence", "--dry-run")
	if strings.Count(stderr, "DROP DATABASE") != 1 || !strings.Contains(stderr, "/stage.db, in which sales.renamed has files") {
		t.Errorf("want one warning, of the database stage: %s", stderr)
	}
}

func TestFenceWarnsIfMaintenanceIsOn(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.table("orders")
	for _, parts := range []string{"off", "all"} {
		f.Run(t, clitest.ExitDone, "warehouse", "update", "default", "--maintenance", parts)
		_, stderr := f.want(importResults{"orders": "importable"}, "--fence", "--dry-run")
		if strings.Contains(stderr, "floeberg.maintenance=off") != (parts == "all") {
			t.Errorf("with the maintenance %s: %s", parts, stderr)
		}
	}
}
