package main

import (
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/tables"
)

func TestVerifyAllWarehouses(t *testing.T) {
	t.Parallel()
	lake := "file://" + t.TempDir()
	n := serveInProcess(t, "warehouse-locations", lake)
	n.says(t, exitDone, "warehouse create finance --root "+lake+"/finance")
	for _, warehouse := range []string{"default", "finance"} {
		n.says(t, exitDone, "namespace create a --warehouse "+warehouse)
		n.post(t, "/v1/"+warehouse+"/namespaces/a/tables", `{"name":"t","schema":`+ordersSchema+`}`)
	}
	var found []tables.Verification
	n.asJSON(t, &found, "table", "verify", "--all-warehouses")
	if len(found) != 2 || found[0].Warehouse != "default" || found[1].Warehouse != "finance" {
		t.Fatalf("got %+v", found)
	}
	owner := n.withNewKey(t, "olga", "owners")
	n.runAll(t, "grant own a --to group:owners", "grant own a --to group:owners --warehouse finance")
	owner.says(t, exitDone, "table verify --all-warehouses", "default", "finance")
	owner.says(t, exitDone, "table verify --all", "not verified: finance;")

	if err := os.Remove(strings.TrimPrefix(found[1].MetadataLocation, "file://")); err != nil {
		t.Fatal(err)
	}
	n.says(t, exitDone, "table verify --all", "not verified: finance;", "--all-warehouses")
	n.says(t, exitFailed, "table verify --all --warehouse finance", "not verified: default;")
	n.says(t, exitUsage, "table verify --all-warehouses --warehouse finance", "exclude each other")
	n.says(t, exitFailed, "table verify --all-warehouses", "WAREHOUSE", "1 of 2 tables are damaged")

	stdout, _ := n.run(t, exitFailed, "table", "verify", "--all-warehouses")
	_, repair, _ := strings.Cut(stdout, "  floeberg ")
	repair, _, _ = strings.Cut(repair, "#")
	n.says(t, exitDone, repair)
	n.says(t, exitDone, "table verify --all-warehouses")
}
