package tables_test

import (
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestVerifyAllWarehouses(t *testing.T) {
	t.Parallel()
	lake := "file://" + t.TempDir()
	n := clitest.StartNode(t, "warehouse-locations", lake)
	n.Expect(t, clitest.ExitDone, "warehouse create finance --root "+lake+"/finance")
	for _, warehouse := range []string{"default", "finance"} {
		n.Expect(t, clitest.ExitDone, "namespace create a --warehouse "+warehouse)
		n.Post(t, "/v1/"+warehouse+"/namespaces/a/tables", `{"name":"t","schema":`+clitest.OrdersSchema+`}`)
	}
	var found []tables.Verification
	n.RunJSON(t, &found, "table", "verify", "--all-warehouses")
	if len(found) != 2 || found[0].Warehouse != "default" || found[1].Warehouse != "finance" {
		t.Fatalf("got %+v", found)
	}
	owner := n.WithNewKey(t, "olga", "owners")
	n.RunAll(t, "grant own a --to group:owners", "grant own a --to group:owners --warehouse finance")
	owner.Expect(t, clitest.ExitDone, "table verify --all-warehouses", "default", "finance")
	owner.Expect(t, clitest.ExitDone, "table verify --all", "not verified: finance;")

	if err := os.Remove(strings.TrimPrefix(found[1].MetadataLocation, "file://")); err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitDone, "table verify --all", "not verified: finance;", "--all-warehouses")
	n.Expect(t, clitest.ExitFailed, "table verify --all --warehouse finance", "not verified: default;")
	n.Expect(t, clitest.ExitUsage, "table verify --all-warehouses --warehouse finance", "exclude each other")
	n.Expect(t, clitest.ExitFailed, "table verify --all-warehouses", "WAREHOUSE", "1 of 2 tables are damaged")

	stdout, _ := n.Run(t, clitest.ExitFailed, "table", "verify", "--all-warehouses")
	_, repair, _ := strings.Cut(stdout, "  floeberg ")
	repair, _, _ = strings.Cut(repair, "#")
	n.Expect(t, clitest.ExitDone, repair)
	n.Expect(t, clitest.ExitDone, "table verify --all-warehouses")
}
