package tables_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestLabelsAtATerminal(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Run(t, clitest.ExitDone, "namespace", "create", "sales")
	n.Post(t, "/v1/default/namespaces/sales/tables",
		`{"name":"orders","schema":{"type":"struct","fields":[{"id":1,"name":"email","type":"string","required":false},
		{"id":2,"name":"user","required":false,"type":{"type":"struct","fields":[{"id":3,"name":"ssn","type":"string","required":false}]}}]}}`)
	n.Post(t, "/v1/default/namespaces/sales/views",
		`{"name":"v","schema":{"type":"struct","schema-id":0,"fields":[]},"properties":{},"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,
		"summary":{},"default-namespace":["sales"],"representations":[{"type":"sql","sql":"SELECT 1","dialect":"spark"}]}}`)
	n.Run(t, clitest.ExitDone, "table", "label", "sales.orders", "tier=gold", "url=a=b")
	for _, step := range []struct {
		code int
		args string
		says string
	}{
		{clitest.ExitDone, "table label sales.orders pii=yes --column email", "pii    yes    email"},
		{clitest.ExitDone, "table label sales.orders pii= --column user.ssn", "pii           user.ssn"},
		{clitest.ExitDone, "table show sales.orders", "tier   gold"},
		{clitest.ExitDone, "table label sales.orders pii- --column email", "user.ssn"},
		{clitest.ExitDone, "view label sales.v owner=nansen", "owner  nansen"},
		{clitest.ExitDone, "view show sales.v", "owner  nansen"},
		{clitest.ExitDone, "view label sales.v owner-", "view  sales.v"},
		{clitest.ExitDone, "table label sales.orders", "tier   gold"},
		{clitest.ExitDone, "table label", "no labels of dropped or renamed"},
		{clitest.ExitUsage, "table label sales a=b", "a dot between them"},
		{clitest.ExitUsage, "table label pii=yes", "a dot between them"},
		{clitest.ExitUsage, "table label sales --column email", "needs the name of a table"},
		{clitest.ExitUsage, "table label sales.orders pii", "KEY=VALUE"},
		{clitest.ExitFailed, "table label sales.orders a=b --column nothing", "no column nothing"},
		{clitest.ExitFailed, "table label sales.nothing a=b", "does not exist"},
		{clitest.ExitFailed, "table label sales.orders a,b=c", "Invalid label"},
	} {
		stdout, stderr := n.Run(t, step.code, strings.Fields(step.args)...)
		if !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: it does not say %q: %s%s", step.args, step.says, stdout, stderr)
		}
	}
	var shown client.Table
	n.RunJSON(t, &shown, "table", "show", "sales.orders")
	if diff := cmp.Diff(map[string]string{"tier": "gold", "url": "a=b"}, shown.Labels.Labels); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(map[string]map[string]string{"user.ssn": {"pii": ""}}, shown.ColumnLabels); diff != "" {
		t.Error(diff)
	}

	n.Run(t, clitest.ExitDone, "table", "label", "sales.orders", "owner=hr", "--column", "user.ssn")
	n.Post(t, "/v1/default/namespaces/sales/tables/orders", `{"requirements":[],"updates":[
		{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"email","type":"string","required":false}]}},
		{"action":"set-current-schema","schema-id":-1}]}`)
	for _, step := range []struct {
		code       int
		args, says string
	}{
		{clitest.ExitFailed, "pii- --column user.ssn", "dropped columns with labels are named by id: #3"},
		{clitest.ExitFailed, "new=1 --column #3", "no column with field id 3"},
		{clitest.ExitDone, "pii- --column #3", "owner  hr     #3"},
		{clitest.ExitDone, "owner- --column #3", "gold"},
		{clitest.ExitFailed, "owner- --column #3", "no column #3"},
	} {
		stdout, stderr := n.Run(t, step.code, strings.Fields("table label sales.orders "+step.args)...)
		if !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: it does not say %q: %s%s", step.args, step.says, stdout, stderr)
		}
	}
}

func TestLabelsOfAVacantNameAtATerminal(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Run(t, clitest.ExitDone, "namespace", "create", "sales")
	n.Post(t, "/v1/default/namespaces/sales/tables",
		`{"name":"orders","schema":{"type":"struct","fields":[{"id":1,"name":"Email","type":"string","required":false}]}}`)
	n.Expect(t, clitest.ExitDone, "table label sales.orders tier=gold", "gold")
	n.Expect(t, clitest.ExitDone, "table label sales.orders pii=yes --column Email", "Email")
	n.Run(t, clitest.ExitDone, "table", "rename", "sales.orders", "sales.old")
	n.Expect(t, clitest.ExitDone, "table label sales.orders", "sales.orders (does not exist now)", "email (absent)")
	for _, line := range []string{"table label", "table label sales", "view label"} {
		n.Expect(t, clitest.ExitDone, line, "sales.orders (does not exist now)  tier   gold", "pii    yes    email")
	}
	n.Expect(t, clitest.ExitDone, "table label hr", "no labels")
	n.Expect(t, clitest.ExitDone, "table label sales.orders pii-", "column email keeps the label pii")
	n.Expect(t, clitest.ExitFailed, "table label sales.orders a=b --column Email", "can only be removed")
	n.Expect(t, clitest.ExitDone, "table label sales.orders pii- --column Email", "gold")
	n.Expect(t, clitest.ExitDone, "table label sales.orders tier-", "the labels were changed, but the name is vacant")
	n.Expect(t, clitest.ExitFailed, "table label sales.orders", "does not exist")
	n.Expect(t, clitest.ExitDone, "table label", "no labels")
	n.Expect(t, clitest.ExitDone, "table label sales.old", "Email")
}
