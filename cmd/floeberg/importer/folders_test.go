package importer_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// list saves a list of tables, and returns the flags to import it.
func (f *fixture) list(tables ...*sourceTable) []string {
	text := ""
	for _, table := range tables {
		text += fmt.Sprintf("sales,%s,%s\n", table.name, table.file)
	}
	return []string{"--list", f.write(f.t.TempDir()+"/tables.csv", []byte(text))}
}

// With each kind of source, the import reports the data directories outside of a table's location, and adds them to the
// table with --add-folders.
func TestImportOfFilesOutsideOfTheTable(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"metastore", "list", "REST"} {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			outside := f.dir + "/sales.db/orders_hive"
			orders, later := f.table("orders").append(outside), f.table("later").append(f.dir+"/raw")
			switch source {
			case "list":
				f.from = f.list(orders, later)
			case "REST":
				old := clitest.StartNode(t, "allow-locations", "file://"+f.dir)
				old.Run(t, clitest.ExitFailed, "import", f.metastore.URL)
				f.from = []string{old.URL, "--source-token", clitest.AdminKey}
			}
			unreadable := "unreadable: file://" + outside + ": repeat the command with --add-folders"
			f.want(importResults{"orders": unreadable, "later": "unreadable"}, "--dry-run")
			f.want(importResults{"orders": "importable: " + outside, "later": "importable"}, "--dry-run", "--add-folders")
			for range 2 {
				info, _ := f.want(importResults{"orders": unreadable, "later": "omitted"}, "--exclude", "sales.later")
				if got := info.Items[1].OutsideFolders; !slices.Equal(got, []string{"file://" + outside}) || orders.fileHere() != orders.file {
					t.Errorf("the folders %v, and the file %s", got, orders.fileHere())
				}
			}
			f.want(importResults{"orders": "present: with the added directories", "later": "registered: with the added directories"}, "--add-folders")
			f.want(importResults{"orders": "present", "later": "present"})
			if stdout, _ := f.Run(t, clitest.ExitDone, "table", "folders", "sales.orders"); !strings.Contains(stdout, outside) {
				t.Errorf("the folders: %s", stdout)
			}
		})
	}
}

// An import does not add a directory to a table if another table has files there. It fences a table only if clients can still
// read that table afterwards.
func TestImportOfFoldersThatOthersUse(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	copied := f.table("copy").append(f.table("original").folder + "/data")
	f.table("a").append(f.dir + "/raw")
	f.table("b").append(f.dir + "/raw")
	far := t.TempDir()
	f.table("far").append(far + "/raw")
	for _, name := range []string{"c", "d"} {
		table := f.table(name)
		table.properties["write.data.path"] = "file://" + f.dir + "/common"
		table.commit()
	}
	all := func(status, original string) importResults {
		return importResults{
			"original": original, "copy": status + ": sales.original has files there too", "a": status + ": sales.b has", "b": status + ": sales.a has",
			"c": status + ": which it shares", "d": status + ": which it shares", "far": status + ": can't be added",
		}
	}
	if info, _ := f.want(all("unreadable", "importable"), "--add-folders", "--dry-run"); !slices.Contains(info.AllowLocations, "file://"+far) {
		t.Errorf("the locations to allow: %v", info.AllowLocations)
	}
	f.want(all("skipped", "registered"), "--add-folders", "--fence")
	copied.wantMoved(false)
}

func TestImportOfAList(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.table("orders")
	text := fmt.Sprintf("table_namespace|table_name|metadata_location|iceberg_type\n"+
		"sales|orders|%s|TABLE\nsales.eu.north|latest|%s|VIEW\ncrm|broken||\n(3 rows)\n", orders.file, f.icebergView("latest"))
	f.from = []string{"--list", f.write(t.TempDir()+"/tables.txt", []byte(text))}
	f.want(importResults{"orders": "importable", "latest": "importable", "broken": "skipped: no metadata file"}, "--dry-run")
	f.want(importResults{"latest": "registered"}, "--namespace", "sales.eu")
	f.want(importResults{"orders": "registered", "latest": "present"}, "--namespace", "sales")
	f.Run(t, clitest.ExitDone, "view", "show", "sales.eu.north.latest")
	orders.commit()
	f.from = f.list(orders)
	f.want(importResults{"orders": "updated"})

	root, out := rootcmd.New(clitest.Build), &strings.Builder{}
	root.SetArgs([]string{"import", "--list", "-", "--addr", f.URL, "--key", clitest.AdminKey})
	root.SetIn(strings.NewReader("sales;piped;" + f.table("piped").file))
	root.SetOut(out)
	root.SetErr(out)
	if err := root.ExecuteContext(t.Context()); err != nil || !strings.Contains(out.String(), "1 registered") {
		t.Errorf("from standard input: %v\n%s", err, out)
	}
	faulty := f.write(t.TempDir()+"/faulty.csv", []byte("sales,a,/a.json\nsales,b\n"))
	if _, stderr := f.Run(t, clitest.ExitUsage, "import", "--list", faulty); !strings.Contains(stderr, "faulty.csv: line 2: expected") {
		t.Errorf("a faulty list: %s", stderr)
	}
}
