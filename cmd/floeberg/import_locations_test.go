package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/servers/hivetest"
)

func TestImportedNamespaceHasItsOwnLocation(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	old := "file://" + l.dir + "/sales.db"
	l.metastore.PutDatabase(hivetest.Database{Name: "sales", Location: old})
	orders := l.table("orders")
	orders.properties["gc.enabled"] = "false"
	orders.commit()
	l.want(importResults{"orders": "registered: gc.enabled=false"})

	var owner struct{ Key string }
	l.asJSON(t, &owner, "key", "create", "etl", "--group", "sales")
	l.says(t, exitDone, "grant own sales --to group:sales")
	const tables = "/v1/default/namespaces/sales/tables"
	commit := fmt.Sprintf(`{"requirements":[],"updates":[{"action":"set-location","location":%q},{"action":"add-snapshot","snapshot":{"snapshot-id":9,"sequence-number":9,
		"timestamp-ms":1700000009000,"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}}]}`, old+"/orders", l.emptyManifestList(t, tables+"/orders"))
	if code, response := request(t, owner.Key, http.MethodPost, l.url+tables+"/orders", commit); code != http.StatusOK {
		t.Errorf("a grantee's commit: %d %s", code, response)
	}
	if code, response := request(t, owner.Key, http.MethodPost, l.url+tables, `{"name":"x","location":"`+old+`/plain",`+oneColumn+`}`); code != http.StatusForbidden {
		t.Errorf("a grantee's table in the old database: %d %s", code, response)
	}
	l.tableIn("returns", l.root+"/sales/returns")
	want := importResults{"orders": "present: gc.enabled=false", "returns": "registered"}
	l.want(want, "--key", owner.Key, "--namespace", "sales")

	l.says(t, exitDone, "namespace update sales --property location="+old)
	want["returns"] = "present"
	_, stderr := l.want(want)
	_, fix, found := strings.Cut(stderr, "run: floeberg ")
	if !found {
		t.Fatalf("no warning: %s", stderr)
	}
	l.says(t, exitDone, strings.Split(fix, "\n")[0])
	if _, stderr = l.want(want); strings.Contains(stderr, "warning") {
		t.Errorf("after the fix: %s", stderr)
	}
}

func TestImportAdvisesNoMoreLocationsThanAWarehouseCanHave(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	for n := range 40 {
		l.metastore.PutTable(hivetest.Iceberg("sales", fmt.Sprint("t", n), fmt.Sprintf("s3://lake/old/team%d/t/metadata/1.metadata.json", n)))
	}
	l.says(t, exitFailed, "import --dry-run "+l.metastore.URL, "'file://"+l.dir+",s3://lake/old'")
}

func TestImportKeepsARenamedTableThatItMayNotRegister(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	orders := l.table("orders")
	l.want(importResults{"orders": "registered"})
	var owner struct{ Key string }
	l.asJSON(t, &owner, "key", "create", "etl", "--group", "sales")
	l.says(t, exitDone, "grant own sales --to group:sales")
	orders.renameAtSource("other")
	l.want(importResults{"orders": "skipped: ask an admin", "other": "skipped"}, "--key", owner.Key, "--namespace", "sales")
	l.want(importResults{"orders": "removed", "other": "registered"})
}
