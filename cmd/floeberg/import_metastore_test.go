package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

func trinoView(name, definition string) hivetest.Table {
	return hivetest.Table{
		Database: "sales", Name: name, Owner: "amundsen", Type: "VIRTUAL_VIEW", Parameters: map[string]string{"presto_view": "true", "comment": "Presto View"},
		ViewText: "/* Presto View: " + base64.StdEncoding.EncodeToString([]byte(definition)) + " */",
	}
}

// icebergView puts a view with a metadata file into the metastore.
func (l *lake) icebergView(name string) string {
	folder := l.dir + "/sales.db/" + name
	file := l.write(folder+"/metadata/00000-a.metadata.json", fmt.Appendf(nil, `{"view-uuid":"0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99","format-version":1,"location":%q,
		"current-version-id":1,"properties":{},"version-log":[{"version-id":1,"timestamp-ms":1}],"schemas":[%s],"versions":[%s]}`,
		"file://"+folder, strings.TrimPrefix(oneColumn, `"schema":`), strings.TrimPrefix(viewVersion("SELECT 1"), `"view-version":`)))
	l.metastore.PutTable(hivetest.Table{Database: "sales", Name: name, Type: "VIRTUAL_VIEW", Parameters: map[string]string{"table_type": "ICEBERG-VIEW", "metadata_location": file}})
	return file
}

// An import takes each Iceberg table of a metastore, and names all other entries.
func TestImportFromMetastore(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	m := l.metastore
	m.PutDatabase(hivetest.Database{Name: "sales", Comment: "for the shop", Location: "file:" + l.dir + "/sales.db", Properties: map[string]string{"team": "north"}})
	m.PutDatabase(hivetest.Database{Name: "default", Location: "hdfs://old:8020/warehouse"})
	orders := l.table("orders")
	l.icebergView("latest")
	for name, parameters := range map[string]map[string]string{
		"lower": {"table_type": "iceberg", "metadata_location": l.table("lower").file}, "untyped": {"metadata_location": l.table("untyped").file}, "plain": nil,
	} {
		m.PutTable(hivetest.Table{Database: "sales", Name: name, Parameters: parameters})
	}
	m.PutTable(hivetest.Table{Database: "sales", Name: "of_hive", Type: "VIRTUAL_VIEW", ViewText: "SELECT 1"})
	m.PutTable(hivetest.Table{
		Database: "sales", Name: "sums", Type: "VIRTUAL_VIEW", ViewText: "/* Presto Materialized View: e30= */",
		Parameters: map[string]string{"presto_view": "true", "comment": "Presto Materialized View", "metadata_location": l.table("sums").file},
	})
	all := func(status string) importResults {
		return importResults{
			"orders": status, "lower": status, "untyped": status, "latest": status,
			"plain": "omitted: another format", "of_hive": "omitted: view of Hive", "sums": "omitted: materialized view",
		}
	}
	l.want(all("importable"), "--dry-run")
	if _, stderr := l.want(all("registered")); !strings.Contains(stderr, "warning: sales.sums is a materialized view") || !strings.Contains(stderr, "7 of 7 tables and views\n") {
		t.Errorf("no warning or no progress: %s", stderr)
	}
	// The metastore finds a name in any case, and answers in lower case.
	l.want(all("present"), "--namespace", "Sales")
	if orders.wantMoved(false); orders.fileHere() != orders.file {
		t.Errorf("the table has the file %s", orders.fileHere())
	}
	orders.wantAdopted(false)
	stdout, _ := l.run(t, exitDone, "namespace", "show", "sales")
	for _, says := range []string{"for the shop", "north", l.root + "/sales"} {
		if !strings.Contains(stdout, says) {
			t.Errorf("the namespace lacks %q: %s", says, stdout)
		}
	}
	if stdout, _ = l.run(t, exitDone, "import", m.URL); !strings.Contains(stdout, "7 tables and views: 3 omitted, 4 present") || !strings.Contains(stdout, "sales.plain") {
		t.Errorf("the report: %s", stdout)
	}
}

func TestImportOfFaultyEntries(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.table("good")
	if err := os.Remove(strings.TrimPrefix(l.table("lost").file, "file://")); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(strings.NewReplacer("file://", "", ".metadata.json", "-m0.avro").Replace(l.table("damaged").file)); err != nil {
		t.Fatal(err)
	}
	l.metastore.PutTable(hivetest.Iceberg("sales", "on_hdfs", "hdfs://old:8020/t/metadata/1.metadata.json"))
	l.metastore.PutTable(hivetest.Table{Database: "sales", Name: "no_file", Parameters: map[string]string{"table_type": "ICEBERG"}})
	want := importResults{
		"good": "importable", "lost": "skipped: .metadata.json", "damaged": "unreadable: -m0.avro", "on_hdfs": "skipped: scheme is not supported", "no_file": "skipped: no metadata file",
	}
	l.want(want, "--dry-run")
	l.table("dropped")
	l.metastore.Before(func(method string) {
		if method == "get_table_req" {
			l.metastore.DropTable("sales", "dropped")
		}
	})
	want["good"], want["dropped"] = "registered", "gone"
	l.want(want)
}

func TestImportNamesTheLocationsToAllow(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	other := t.TempDir()
	l.metastore.PutTable(hivetest.Iceberg("sales", "a", "s3a://lake/hive/sales.db/a/metadata/1.metadata.json"))
	l.metastore.PutTable(hivetest.Iceberg("crm", "b", "s3a://lake/hive/crm.db/b/metadata/1.metadata.json"))
	l.metastore.PutTable(hivetest.Iceberg("crm", "c", "s3://top/crm.db/c/metadata/1.metadata.json"))
	path := l.table("path")
	path.properties["write.data.path"] = "file://" + other + "/data"
	path.commit()
	stdout, _ := l.run(t, exitFailed, "import", l.metastore.URL, "--dry-run")
	if want := fmt.Sprintf("  floeberg warehouse update default --allow-locations 'file://%s,file://%s,s3://lake/hive,s3://top/crm.db'\n", l.dir, other); !strings.HasSuffix(stdout, want) {
		t.Errorf("want %s at the end of:\n%s", want, stdout)
	}
}

// A renamed table and its successor have one folder.
func TestImportOfTablesInOneFolder(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	old, inner := l.tableIn("orders_old", orders.folder), l.tableIn("inner", l.table("outer").folder+"/inner")
	l.table("orders2")
	want := importResults{
		"orders": "skipped: with sales.orders_old", "orders_old": "skipped: with sales.orders,", "orders2": "importable",
		"inner": "skipped: with sales.outer", "outer": "skipped: with sales.inner",
	}
	l.want(want, "--dry-run")
	want["orders2"] = "registered"
	l.want(want, "--fence")
	if orders.fileHere()+old.fileHere()+inner.fileHere() != "" || orders.isFenced() || old.isFenced() {
		t.Error("a table was moved without a choice")
	}
	if _, stderr := l.run(t, exitFailed, "import", l.metastore.URL, "--exclude", "sales.order"); !strings.Contains(stderr, "no table or view sales.order;") {
		t.Errorf("a misspelled name: %s", stderr)
	}
	l.want(importResults{"orders": "registered: sales.orders_old has files in its directory", "orders_old": "omitted", "orders2": "present", "inner": "omitted", "outer": "omitted"},
		"--fence", "--exclude", "sales.orders_old", "--exclude", "sales.inner", "--exclude", "sales.outer")
	orders.wantMoved(true)
	orders.wantAdopted(false)
	old.wantMoved(false)
}

func TestImportOfTrinoViews(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	put := func(name, columns, more string) {
		l.metastore.PutTable(trinoView(name, `{"originalSql":"SELECT *\nFROM orders",`+more+`"columns":[`+columns+`]}`))
	}
	put("owned", `{"name":"id","type":"smallint","comment":"the key"},{"name":"price","type":"decimal(10,2)"},{"name":"at","type":"timestamp(3) with time zone"},
		{"name":"more","type":"map(varchar(20),array(row(\"a, \"\"b\" time(6), c real)))"}`,
		`"catalog":"iceberg","schema":"staging","comment":"for the shop","owner":"nansen","runAsInvoker":false,`)
	put("invoked", `{"name":"id","type":"bigint"}`, `"runAsInvoker":true,`)
	put("nanos", `{"name":"at","type":"timestamp(9)"}`, "")
	put("nested", `{"name":"doc","type":"array(json)"}`, "")
	l.metastore.PutTable(trinoView("garbled", "{"))
	want := importResults{"owned": "importable", "invoked": "importable", "nanos": "skipped: no type timestamp(9)", "nested": "skipped: no type json", "garbled": "skipped: can't be read"}
	l.want(want, "--dry-run")
	want["owned"], want["invoked"] = "created", "created"
	l.want(want, "--fence")

	for name, text := range map[string]string{
		"invoked": `{"properties":{},"versions":[{"default-namespace":["sales"],"representations":[{"dialect":"trino","sql":"SELECT *\nFROM orders"}]}],
			"schemas":[{"fields":[{"name":"id","type":"long"}]}]}`,
		"owned": `{"properties":{"comment":"for the shop","trino.run-as-owner":"amundsen"},
			"versions":[{"default-catalog":"iceberg","default-namespace":["staging"],"representations":[{"dialect":"trino","sql":"SELECT *\nFROM orders"}]}],
			"schemas":[{"fields":[{"name":"id","type":"int","doc":"the key"},{"name":"price","type":"decimal(10, 2)"},{"name":"at","type":"timestamptz"},
				{"name":"more","type":{"type":"map","key-id":5,"key":"string","value-id":6,"value-required":false,"value":{"type":"list","element-id":7,"element-required":false,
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
		_, response := request(t, testKey, http.MethodGet, l.url+"/v1/default/namespaces/sales/views/"+name, "")
		if json.Unmarshal([]byte(response), &got) != nil || json.Unmarshal([]byte(text), &wanted.Metadata) != nil || !cmp.Equal(wanted, got) {
			t.Errorf("%s: %s", name, cmp.Diff(wanted, got))
		}
	}

	// The user creates one view by hand, and replaces another one in the metastore.
	l.post(t, "/v1/default/namespaces/sales/views", `{"name":"nanos",`+oneColumn+`,"properties":{},`+viewVersion("SELECT 1")+`}`)
	l.metastore.PutTable(trinoView("invoked", `{"originalSql":"SELECT 2","runAsInvoker":true,"columns":[{"name":"x","type":"integer"}]}`))
	want["owned"], want["nanos"], want["invoked"] = "present", "present: not compared", "updated"
	l.want(want)
	l.says(t, exitDone, "view show sales.invoked", "SELECT 2")

	l.post(t, "/v1/default/namespaces/sales/views/invoked", setViewProperty)
	put("invoked", `{"name":"id","type":"bigint"}`, `"runAsInvoker":true,`)
	l.metastore.DropTable("sales", "owned")
	want["invoked"], want["owned"] = "skipped: drop the view here", "absent"
	l.want(want)
}

func TestImportChoosesAServerAndACatalog(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.table("orders")
	l.metastore.PutTable(hivetest.Iceberg("@spark#crm", "leads", l.table("leads").file))
	l.metastore.DropTable("sales", "leads")
	l.want(importResults{"leads": "registered"}, "--source-warehouse", "spark")
	stopped := hivetest.Start(t)
	stopped.Stop()
	if stdout, _ := l.run(t, exitDone, "import", stopped.URL+","+l.metastore.URL); !strings.Contains(stdout, "2 tables and views: 1 absent, 1 registered") {
		t.Errorf("with a stopped server: %s", stdout)
	}
	for says, tc := range map[string]struct {
		code int
		args []string
	}{
		"--list":                {exitFailed, []string{"thrift://" + strings.TrimPrefix(l.url, "http://")}},
		"no database crm":       {exitFailed, []string{l.metastore.URL, "--namespace", "crm"}},
		"need a Hive metastore": {exitUsage, []string{l.url, "--fence"}},
		"can't be combined":     {exitUsage, []string{l.metastore.URL, "--fence", "--unfence"}},
		"only for a REST":       {exitUsage, []string{l.metastore.URL, "--source-token", "a"}},
		"no URL beside --list":  {exitUsage, []string{l.metastore.URL, "--list", "-"}},
		"or --list FILE":        {exitUsage, nil},
	} {
		if _, stderr := l.run(t, tc.code, append([]string{"import"}, tc.args...)...); !strings.Contains(lastLine(stderr), says) {
			t.Errorf("%v: want %q: %s", tc.args, says, stderr)
		}
	}
}

// The metastore gets no call for all tables of a database at once.
func TestImportOfManyTables(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	count := long.Size(101, 10_000)
	for n := range count {
		l.table(fmt.Sprint("t", n))
	}
	batches := make(chan struct{}, count)
	l.metastore.Before(func(method string) {
		if method == "get_table_objects_by_name_req" {
			batches <- struct{}{}
		}
	})
	stdout, _ := l.run(t, exitDone, "import", l.metastore.URL, "--fence")
	if want := fmt.Sprintf("%d tables and views: %[1]d registered\n%[1]d fenced in the metastore\n", count); stdout != want || len(batches) < (count+99)/100 {
		t.Errorf("%d batches: %s", len(batches), stdout)
	}
}
