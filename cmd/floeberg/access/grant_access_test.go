package access_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestOwnersSeeTheirOwnAccess(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t, "trino-access-control", "on")
	for _, team := range []string{"sales", "finance"} {
		n.Expect(t, clitest.ExitDone, "namespace create "+team)
		n.Post(t, "/v1/default/namespaces/"+team+"/tables", `{"name":"t","schema":`+clitest.OrdersSchema+`}`)
		n.Expect(t, clitest.ExitDone, "grant own "+team+" --to group:"+team)
		n.Expect(t, clitest.ExitDone, "table maintain "+team+".t --only expire")
	}
	var key management.NewKey
	n.RunJSON(t, &key, "key", "create", "etl", "--group", "sales,finance-guests")
	owner := func(code int, args string, want ...string) string {
		t.Helper()
		stdout, stderr := n.WithKey(key.Key).Run(t, code, strings.Fields(args)...)
		said := strings.Join(strings.Fields(stdout+stderr), " ")
		for _, text := range want {
			if !strings.Contains(said, text) {
				t.Errorf("%s does not say %q:\n%s%s", args, text, stdout, stderr)
			}
		}
		if code == clitest.ExitDone && strings.Contains(said, "finance") {
			t.Errorf("%s names another team: %s", args, said)
		}
		return said
	}
	const mask = `@column_mask("{\"at\":\"replace-with-null\"}") `
	policies := cedar.DefaultText + `
		@id("finance-audit") permit (principal in Floeberg::Group::"finance-audit", action, resource in Floeberg::Namespace::"default/finance");
		@id("finance-lock") forbid (principal, action, resource) when { resource in Floeberg::Namespace::"default/finance" && principal.name == "x" };
		@id("partner") permit (principal in Floeberg::Tenant::"acme", action in Floeberg::Action::"Read", resource);
		@id("masked") ` + mask + `permit (principal in Floeberg::Group::"bi", action in Floeberg::Action::"Read", resource == Floeberg::Table::"default/sales/t");`
	update := func(text string, warns bool) {
		t.Helper()
		stdout, stderr := n.Run(t, clitest.ExitDone, "policy", "update", clitest.PolicyFile(t, text), "--yes")
		if strings.Contains(stdout+stderr, "floeberg mask create") != warns {
			t.Errorf("want a warning: %v, got %s%s", warns, stdout, stderr)
		}
	}
	update(policies, true)
	owner(clitest.ExitDone, "grant read sales --to group:bi --to group:guests --to key:etl")
	update(policies+"\n// granted", false)
	owner(clitest.ExitDone, "revoke read sales --from group:bi", "still has read on a part of namespace sales, by policy cluster/masked")
	owner(clitest.ExitDone, "revoke read sales --from key:etl", "still has own on namespace sales, by a grant to one of its groups")
	if said := owner(clitest.ExitDone, "revoke read sales --from group:guests"); strings.Contains(said, "warning") {
		t.Error(said)
	}
	owner(clitest.ExitDone, "grants sales.t", "group:reader read policy reader", "group:bi read, masked or filtered policy masked",
		"possibly others read policy partner")

	const explain = "policy explain --warehouse default --action LoadTable --principal "
	owner(clitest.ExitDone, explain+"etl --resource table:sales.t", "grant own on namespace sales to group:sales")
	owner(clitest.ExitDone, explain+"trino:ann --group guests --resource table:sales.t", "denied")
	owner(clitest.ExitFailed, explain+"etl --resource table:finance.t", "ShowPolicies")
	owner(clitest.ExitFailed, explain+"etl --resource warehouse", "ShowPolicies")
	owner(clitest.ExitDone, "maintenance status", "sales.t")
	owner(clitest.ExitDone, "maintenance status sales", "sales.t")
	owner(clitest.ExitFailed, "maintenance status finance", "does not exist")

	owner(clitest.ExitDone, "grant read sales --to group:bi")
	update(policies+`@id("all") `+mask+`permit (principal, action in Floeberg::Action::"Read", resource);`, true)
	owner(clitest.ExitDone, "grants sales", "everyone read, masked or filtered policy all")
	n.Expect(t, clitest.ExitDone, "mask create sales --column at --for group:reader")
	if said := owner(clitest.ExitDone, "grants sales.t", "policy reader, policy all, subject to mask of column at"); strings.Count(said, "subject to") != 1 {
		t.Error(said)
	}
	owner(clitest.ExitDone, "maintenance status", "sales.t")
}
