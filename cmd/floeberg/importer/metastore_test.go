package importer_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

func trinoView(name, definition string) hivetest.Table {
	return hivetest.Table{
		Database: "sales", Name: name, Owner: "amundsen", Type: "VIRTUAL_VIEW", Parameters: map[string]string{"presto_view": "true", "comment": "Presto View"},
		ViewText: "/* Presto View: " + base64.StdEncoding.EncodeToString([]byte(definition)) + " */",
	}
}

// icebergView puts a view with a metadata file into the metastore.
func (f *fixture) icebergView(name string) string {
	folder := f.dir + "/sales.db/" + name
	file := f.write(folder+"/metadata/00000-a.metadata.json",
		fmt.Appendf(nil, `{"view-uuid":"0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99","format-version":1,"location":%q,
		"current-version-id":1,"properties":{},"version-log":[{"version-id":1,"timestamp-ms":1}],"schemas":[%s],"versions":[%s]}`,
			"file://"+folder, strings.TrimPrefix(oneColumn, `"schema":`), strings.TrimPrefix(viewVersion("SELECT 1"), `"view-version":`)))
	f.metastore.PutTable(hivetest.Table{
		Database: "sales", Name: name, Type: "VIRTUAL_VIEW", Parameters: map[string]string{"table_type": "ICEBERG-VIEW", "metadata_location": file},
	})
	return file
}

// An import registers each Iceberg table of a metastore, and reports all other entries by name.
func TestImportFromMetastore(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	m := f.metastore
	m.PutDatabase(hivetest.Database{
		Name: "sales", Comment: "for the shop", Location: "file:" + f.dir + "/sales.db", Properties: map[string]string{"team": "north"},
	})
	m.PutDatabase(hivetest.Database{Name: "default", Location: "hdfs://old:8020/warehouse"})
	orders := f.table("orders")
	f.icebergView("latest")
	for name, parameters := range map[string]map[string]string{
		"lower": {"table_type": "iceberg", "metadata_location": f.table("lower").file}, "untyped": {"metadata_location": f.table("untyped").file}, "plain": nil,
	} {
		m.PutTable(hivetest.Table{Database: "sales", Name: name, Parameters: parameters})
	}
	m.PutTable(hivetest.Table{Database: "sales", Name: "of_hive", Type: "VIRTUAL_VIEW", ViewText: "SELECT 1"})
	m.PutTable(hivetest.Table{
		Database: "sales", Name: "sums", Type: "VIRTUAL_VIEW", ViewText: "/* Presto Materialized View: e30= */",
		Parameters: map[string]string{"presto_view": "true", "comment": "Presto Materialized View", "metadata_location": f.table("sums").file},
	})
	all := func(status string) importResults {
		return importResults{
			"orders": status, "lower": status, "untyped": status, "latest": status,
			"plain": "omitted: another format", "of_hive": "omitted: view of Hive", "sums": "omitted: materialized view",
		}
	}
	f.want(all("importable"), "--dry-run")
	_, stderr := f.want(all("registered"))
	if !strings.Contains(stderr, "warning: sales.sums is a materialized view") || !strings.Contains(stderr, "7 of 7 tables and views\n") {
		t.Errorf("no warning or no progress: %s", stderr)
	}
	// The metastore ignores the letter case of a name, and responds in lower case.
	f.want(all("present"), "--namespace", "Sales")
	orders.wantMoved(false)
	if orders.fileHere() != orders.file {
		t.Errorf("the table has the file %s", orders.fileHere())
	}
	orders.wantAdopted(false)
	stdout, _ := f.Run(t, clitest.ExitDone, "namespace", "show", "sales")
	for _, says := range []string{"for the shop", "north", f.Root + "/sales"} {
		if !strings.Contains(stdout, says) {
			t.Errorf("the namespace lacks %q: %s", says, stdout)
		}
	}
	stdout, _ = f.Run(t, clitest.ExitDone, "import", m.URL)
	if !strings.Contains(stdout, "7 tables and views: 3 omitted, 4 present") || !strings.Contains(stdout, "sales.plain") {
		t.Errorf("the report: %s", stdout)
	}
}

func TestImportOfFaultyEntries(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.table("good")
	if err := os.Remove(strings.TrimPrefix(f.table("lost").file, "file://")); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(strings.NewReplacer("file://", "", ".metadata.json", "-m0.avro").Replace(f.table("damaged").file)); err != nil {
		t.Fatal(err)
	}
	f.metastore.PutTable(hivetest.Iceberg("sales", "on_hdfs", "hdfs://old:8020/t/metadata/1.metadata.json"))
	f.metastore.PutTable(hivetest.Table{Database: "sales", Name: "no_file", Parameters: map[string]string{"table_type": "ICEBERG"}})
	want := importResults{
		"good": "importable", "lost": "skipped: .metadata.json", "damaged": "unreadable: -m0.avro",
		"on_hdfs": "skipped: scheme is not supported", "no_file": "skipped: no metadata file",
	}
	f.want(want, "--dry-run")
	f.table("dropped")
	f.metastore.Before(func(method string) {
		if method == "get_table_req" {
			f.metastore.DropTable("sales", "dropped")
		}
	})
	want["good"], want["dropped"] = "registered", "gone"
	f.want(want)
}

func TestImportNamesTheLocationsToAllow(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	other := t.TempDir()
	f.metastore.PutTable(hivetest.Iceberg("sales", "a", "s3a://lake/hive/sales.db/a/metadata/1.metadata.json"))
	f.metastore.PutTable(hivetest.Iceberg("crm", "b", "s3a://lake/hive/crm.db/b/metadata/1.metadata.json"))
	f.metastore.PutTable(hivetest.Iceberg("crm", "c", "s3://top/crm.db/c/metadata/1.metadata.json"))
	path := f.table("path")
	path.properties["write.data.path"] = "file://" + other + "/data"
	path.commit()
	stdout, _ := f.Run(t, clitest.ExitFailed, "import", f.metastore.URL, "--dry-run")
	want := fmt.Sprintf("  floeberg warehouse update default --allow-locations 'file://%s,file://%s,s3://lake/hive,s3://top/crm.db'\n", f.dir, other)
	if !strings.HasSuffix(stdout, want) {
		t.Errorf("want %s at the end of:\n%s", want, stdout)
	}
}

// If the directories of two tables overlap, the import skips both tables. This can happen after a rename: the renamed table keeps its
// directory, and a new table with the old name gets the same directory.
func TestImportOfTablesInOneFolder(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	old, inner := f.tableIn("orders_old", orders.folder), f.tableIn("inner", f.table("outer").folder+"/inner")
	f.table("orders2")
	want := importResults{
		"orders": "skipped: with sales.orders_old", "orders_old": "skipped: with sales.orders,", "orders2": "importable",
		"inner": "skipped: with sales.outer", "outer": "skipped: with sales.inner",
	}
	f.want(want, "--dry-run")
	want["orders2"] = "registered"
	f.want(want, "--fence")
	if orders.fileHere()+old.fileHere()+inner.fileHere() != "" || orders.isFenced() || old.isFenced() {
		t.Error("a table was moved without a choice")
	}
	_, stderr := f.Run(t, clitest.ExitFailed, "import", f.metastore.URL, "--exclude", "sales.order")
	if !strings.Contains(stderr, "no table or view sales.order;") {
		t.Errorf("a misspelled name: %s", stderr)
	}
	f.want(importResults{
		"orders": "registered: sales.orders_old has files in its directory", "orders_old": "omitted", "orders2": "present", "inner": "omitted", "outer": "omitted",
	}, "--fence", "--exclude", "sales.orders_old", "--exclude", "sales.inner", "--exclude", "sales.outer")
	orders.wantMoved(true)
	orders.wantAdopted(false)
	old.wantMoved(false)
}

func TestImportOfTrinoViews(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	put := func(name, columns, more string) {
		f.metastore.PutTable(trinoView(name, `{"originalSql":"SELECT *\nFROM orders",`+more+`"columns":[`+columns+`]}`))
	}
	put("owned", `{"name":"id","type":"smallint","comment":"the key"},{"name":"price","type":"decimal(10,2)"},{"name":"at","type":"timestamp(3) with time zone"},
		{"name":"more","type":"map(varchar(20),array(row(\"a, \"\"b\" time(6), c real)))"}`,
		`"catalog":"iceberg","schema":"staging","comment":"for the shop","owner":"nansen","runAsInvoker":false,`)
	put("invoked", `{"name":"id","type":"bigint"}`, `"runAsInvoker":true,`)
	put("nanos", `{"name":"at","type":"timestamp(9)"}`, "")
	put("nested", `{"name":"doc","type":"array(json)"}`, "")
	f.metastore.PutTable(trinoView("garbled", "{"))
	want := importResults{
		"owned": "importable", "invoked": "importable", "nanos": "skipped: no type timestamp(9)",
		"nested": "skipped: no type json", "garbled": "skipped: can't be read",
	}
	f.want(want, "--dry-run")
	want["owned"], want["invoked"] = "created", "created"
	f.want(want, "--fence")

	for name, text := range map[string]string{
		"invoked": `{"properties":{},"versions":[{"default-namespace":["sales"],"representations":[{"dialect":"trino","sql":"SELECT *\nFROM orders"}]}],
			"schemas":[{"fields":[{"name":"id","type":"long"}]}]}`,
		"owned": `{"properties":{"comment":"for the shop","trino.run-as-owner":"amundsen"},
			"versions":[{"default-catalog":"iceberg","default-namespace":["staging"],"representations":[{"dialect":"trino","sql":"SELECT *\nFROM orders"}]}],
			"schemas":[{"fields":[{"name":"id","type":"int","doc":"the key"},{"name":"price","type":"decimal(10, 2)"},{"name":"at","type":"timestamptz"},
				{"name":"more","type":{"type":"map","key-id":5,"key":"string","value-id":6,"value-required":false,
				"value":{"type":"list","element-id":7,"element-required":false,
					"element":{"type":"struct","fields":[{"id":8,"name":"a, \"b","required":false,"type":"time"},{"id":9,"name":"c","required":false,"type":"float"}]}}}}]}]}`,
	} {
		var got, wanted struct {
			Metadata struct {
				Properties map[string]string
				Versions   []struct {
					Catalog         string   `json:"default-catalog"`
					Namespace       []string `json:"default-namespace"`
					Representations []struct{ Dialect, SQL string }
				}
				Schemas []struct {
					Fields []struct {
						Name, Doc string
						Type      any
					}
				}
			}
		}
		got.Metadata.Properties = map[string]string{}
		_, response := clitest.Request(t, clitest.AdminKey, http.MethodGet, f.URL+"/v1/default/namespaces/sales/views/"+name, "")
		if json.Unmarshal([]byte(response), &got) != nil || json.Unmarshal([]byte(text), &wanted.Metadata) != nil || !cmp.Equal(wanted, got) {
			t.Errorf("%s: %s", name, cmp.Diff(wanted, got))
		}
	}

	// The user creates one view by hand in the warehouse. In the metastore, the user replaces a different view.
	f.Post(t, "/v1/default/namespaces/sales/views", `{"name":"nanos",`+oneColumn+`,"properties":{},`+viewVersion("SELECT 1")+`}`)
	f.metastore.PutTable(trinoView("invoked", `{"originalSql":"SELECT 2","runAsInvoker":true,"columns":[{"name":"x","type":"integer"}]}`))
	want["owned"], want["nanos"], want["invoked"] = "present", "present: not compared", "updated"
	f.want(want)
	f.Expect(t, clitest.ExitDone, "view show sales.invoked", "SELECT 2")

	f.Post(t, "/v1/default/namespaces/sales/views/invoked", setViewProperty)
	put("invoked", `{"name":"id","type":"bigint"}`, `"runAsInvoker":true,`)
	f.metastore.DropTable("sales", "owned")
	want["invoked"], want["owned"] = "skipped: drop the view here", "absent"
	f.want(want)
}

func TestImportChoosesAServerAndACatalog(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.table("orders")
	f.metastore.PutTable(hivetest.Iceberg("@spark#crm", "leads", f.table("leads").file))
	f.metastore.DropTable("sales", "leads")
	f.want(importResults{"leads": "registered"}, "--source-warehouse", "spark")
	stopped := hivetest.Start(t)
	stopped.Stop()
	stdout, _ := f.Run(t, clitest.ExitDone, "import", stopped.URL+","+f.metastore.URL)
	if !strings.Contains(stdout, "2 tables and views: 1 absent, 1 registered") {
		t.Errorf("with a stopped server: %s", stdout)
	}
	for says, tc := range map[string]struct {
		code int
		args []string
	}{
		"--list":                {clitest.ExitFailed, []string{"thrift://" + strings.TrimPrefix(f.URL, "http://")}},
		"no database crm":       {clitest.ExitFailed, []string{f.metastore.URL, "--namespace", "crm"}},
		"need a Hive metastore": {clitest.ExitUsage, []string{f.URL, "--fence"}},
		"can't be combined":     {clitest.ExitUsage, []string{f.metastore.URL, "--fence", "--unfence"}},
		"only for a REST":       {clitest.ExitUsage, []string{f.metastore.URL, "--source-token", "a"}},
		"no URL beside --list":  {clitest.ExitUsage, []string{f.metastore.URL, "--list", "-"}},
		"or --list FILE":        {clitest.ExitUsage, nil},
	} {
		if _, stderr := f.Run(t, tc.code, append([]string{"import"}, tc.args...)...); !strings.Contains(clitest.LastLine(stderr), says) {
			t.Errorf("%v: want %q: %s", tc.args, says, stderr)
		}
	}
}
