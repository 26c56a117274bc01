package main

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// list saves a list of tables, and returns the flags to import it.
func (l *lake) list(tables ...*lakeTable) []string {
	text := ""
	for _, table := range tables {
		text += fmt.Sprintf("sales,%s,%s\n", table.name, table.file)
	}
	return []string{"--list", l.write(l.t.TempDir()+"/tables.csv", []byte(text))}
}

// Each kind of source names the folders outside of a table, and adds them on request.
func TestImportOfFilesOutsideOfTheTable(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"metastore", "list", "REST"} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			l := newLake(t)
			outside := l.dir + "/sales.db/orders_hive"
			orders, later := l.table("orders").append(outside), l.table("later").append(l.dir+"/raw")
			switch source {
			case "list":
				l.from = l.list(orders, later)
			case "REST":
				old := serveInProcess(t, "allow-locations", "file://"+l.dir)
				old.run(t, exitFailed, "import", l.metastore.URL)
				l.from = []string{old.url, "--source-token", testKey}
			}
			unreadable := "unreadable: file://" + outside + ": repeat the command with --add-folders"
			l.want(importResults{"orders": unreadable, "later": "unreadable"}, "--dry-run")
			l.want(importResults{"orders": "importable: " + outside, "later": "importable"}, "--dry-run", "--add-folders")
			for range 2 {
				info, _ := l.want(importResults{"orders": unreadable, "later": "omitted"}, "--exclude", "sales.later")
				if got := info.Items[1].OutsideFolders; !slices.Equal(got, []string{"file://" + outside}) || orders.fileHere() != orders.file {
					t.Errorf("the folders %v, and the file %s", got, orders.fileHere())
				}
			}
			l.want(importResults{"orders": "present: with the added directories", "later": "registered: with the added directories"}, "--add-folders")
			l.want(importResults{"orders": "present", "later": "present"})
			if stdout, _ := l.run(t, exitDone, "table", "folders", "sales.orders"); !strings.Contains(stdout, outside) {
				t.Errorf("the folders: %s", stdout)
			}
		})
	}
}

// No table of an import gets a folder at the cost of another one, and none is fenced unless clients can read it.
func TestImportOfFoldersThatOthersUse(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	copied := l.table("copy").append(l.table("original").folder + "/data")
	l.table("a").append(l.dir + "/raw")
	l.table("b").append(l.dir + "/raw")
	far := t.TempDir()
	l.table("far").append(far + "/raw")
	for _, name := range []string{"c", "d"} {
		table := l.table(name)
		table.properties["write.data.path"] = "file://" + l.dir + "/common"
		table.commit()
	}
	all := func(status, original string) importResults {
		return importResults{
			"original": original, "copy": status + ": sales.original has files there too", "a": status + ": sales.b has", "b": status + ": sales.a has",
			"c": status + ": which it shares", "d": status + ": which it shares", "far": status + ": can't be added",
		}
	}
	if info, _ := l.want(all("unreadable", "importable"), "--add-folders", "--dry-run"); !slices.Contains(info.AllowLocations, "file://"+far) {
		t.Errorf("the locations to allow: %v", info.AllowLocations)
	}
	l.want(all("skipped", "registered"), "--add-folders", "--fence")
	copied.wantMoved(false)
}

func TestImportOfAList(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	text := fmt.Sprintf("table_namespace|table_name|metadata_location|iceberg_type\nsales|orders|%s|TABLE\nsales.eu.north|latest|%s|VIEW\ncrm|broken||\n(3 rows)\n", orders.file, l.icebergView("latest"))
	l.from = []string{"--list", l.write(t.TempDir()+"/tables.txt", []byte(text))}
	l.want(importResults{"orders": "importable", "latest": "importable", "broken": "skipped: no metadata file"}, "--dry-run")
	l.want(importResults{"latest": "registered"}, "--namespace", "sales.eu")
	l.want(importResults{"orders": "registered", "latest": "present"}, "--namespace", "sales")
	l.run(t, exitDone, "view", "show", "sales.eu.north.latest")
	orders.commit()
	l.from = l.list(orders)
	l.want(importResults{"orders": "updated"})

	root, out := rootCommand(), &strings.Builder{}
	root.SetArgs([]string{"import", "--list", "-", "--addr", l.url, "--key", testKey})
	root.SetIn(strings.NewReader("sales;piped;" + l.table("piped").file))
	root.SetOut(out)
	root.SetErr(out)
	if err := root.ExecuteContext(t.Context()); err != nil || !strings.Contains(out.String(), "1 registered") {
		t.Errorf("from standard input: %v\n%s", err, out)
	}
	faulty := l.write(t.TempDir()+"/faulty.csv", []byte("sales,a,/a.json\nsales,b\n"))
	if _, stderr := l.run(t, exitUsage, "import", "--list", faulty); !strings.Contains(stderr, "faulty.csv: line 2: expected") {
		t.Errorf("a faulty list: %s", stderr)
	}
}

// A node of the last release has no preview of a register.
func TestImportThroughAnOlderNode(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	older := l.inFront(t, func(w http.ResponseWriter, r *http.Request) bool {
		isNew := strings.HasPrefix(r.URL.Path, "/management/") && (strings.HasSuffix(r.URL.Path, "/register") || strings.HasSuffix(r.URL.Path, "/adopt"))
		return isNew && reply(w, http.StatusNotFound, refusal("NoSuchEndpointException", "no such path"))
	})
	l.want(importResults{"orders": "skipped: can't be adopted"}, "--fence", "--addr", older)
	if _, stderr := l.want(importResults{"orders": "registered"}, "--addr", older); !strings.Contains(stderr, "warning: a node runs an older version") {
		t.Errorf("no warning: %s", stderr)
	}
	orders.wantMoved(false)
}
