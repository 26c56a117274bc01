package access_test

import (
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestRecordedRenamesAtATerminal(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	schema := func(column string) string {
		return `{"type":"struct","fields":[{"id":1,"name":"` + column + `","type":"string","required":false}]}`
	}
	n.RunAll(t, "namespace create sales", "mask create sales --column email --for group:analysts")
	n.Post(t, "/v1/default/namespaces/sales/tables", `{"name":"t","schema":`+schema("email")+`}`)
	n.Post(t, "/v1/default/namespaces/sales/tables/t",
		`{"requirements":[],"updates":[{"action":"add-schema","schema":`+schema("mail")+`},{"action":"set-current-schema","schema-id":-1}]}`)
	n.RunAll(t, "table drop sales.t --yes")

	const recorded = "recorded rename on table sales.t (does not exist now): column email to mail"
	n.Expect(t, clitest.ExitDone, "mask list sales", recorded, "extends:  mask ")
	if stdout, _ := n.RunLine(t, clitest.ExitDone, "filter list"); stdout != "no filters\n" {
		t.Errorf("the rename extends only a mask, but filter list prints %s", stdout)
	}
	var listed []struct {
		Column  string
		Renames []management.RecordedRename `json:"recorded_renames"`
	}
	n.RunJSON(t, &listed, "mask", "list")
	if len(listed) != 1 || listed[0].Column != "email" || len(listed[0].Renames) != 1 {
		t.Errorf("mask list has %+v", listed)
	}

	n.RunAll(t, "table undrop sales.t")
	n.Expect(t, clitest.ExitUsage, "mask drop-rename sales.t --from email", "--to is missing")
	n.Expect(t, clitest.ExitFailed, "mask drop-rename sales.t --from mail --to email", "Nothing was dropped")
	n.Expect(t, clitest.ExitDone, "mask drop-rename sales.t --from EMAIL --to mail", "dropped the recorded rename", "column mail stays restricted")
	n.Expect(t, clitest.ExitDone, "audit list --action DropRecordedRename", "table sales.t on column mail renamed from EMAIL")

	n.RunAll(t, "table drop sales.t --yes", "mask drop sales --column email")
	n.Expect(t, clitest.ExitDone, "filter list", recorded, "no current mask or filter")
	n.Expect(t, clitest.ExitDone, "filter drop-rename sales.t --from email --to mail", "dropped the recorded rename")
	if stdout, _ := n.RunLine(t, clitest.ExitDone, "mask list"); stdout != "no masks\n" {
		t.Errorf("mask list prints %s", stdout)
	}
}
