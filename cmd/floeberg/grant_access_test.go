package main

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/cedar"
)

func TestOwnersSeeTheirOwnAccess(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "trino-access-control", "on")
	for _, team := range []string{"sales", "finance"} {
		n.says(t, exitDone, "namespace create "+team)
		n.post(t, "/v1/default/namespaces/"+team+"/tables", `{"name":"t","schema":`+ordersSchema+`}`)
		n.says(t, exitDone, "grant own "+team+" --to group:"+team)
		n.says(t, exitDone, "table maintain "+team+".t --only expire")
	}
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "etl", "--group", "sales,finance-guests")
	owner := func(code int, args string, want ...string) string {
		t.Helper()
		stdout, stderr := (&served{url: n.url, key: key.Key}).run(t, code, strings.Fields(args)...)
		said := strings.Join(strings.Fields(stdout+stderr), " ")
		for _, text := range want {
			if !strings.Contains(said, text) {
				t.Errorf("%s does not say %q:\n%s%s", args, text, stdout, stderr)
			}
		}
		if code == exitDone && strings.Contains(said, "finance") {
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
		if stdout, stderr := n.run(t, exitDone, "policy", "update", writtenPolicies(t, text), "--yes"); strings.Contains(stdout+stderr, "floeberg mask create") != warns {
			t.Errorf("want a warning: %v, got %s%s", warns, stdout, stderr)
		}
	}
	update(policies, true)
	owner(exitDone, "grant read sales --to group:bi --to group:guests --to key:etl")
	update(policies+"\n// granted", false)
	owner(exitDone, "revoke read sales --from group:bi", "still has read on a part of namespace sales, by policy cluster/masked")
	owner(exitDone, "revoke read sales --from key:etl", "still has own on namespace sales, by a grant to one of its groups")
	if said := owner(exitDone, "revoke read sales --from group:guests"); strings.Contains(said, "warning") {
		t.Error(said)
	}
	owner(exitDone, "grants sales.t", "group:reader read policy reader", "group:bi read, masked or filtered policy masked", "possibly others read policy partner")

	const explain = "policy explain --warehouse default --action LoadTable --principal "
	owner(exitDone, explain+"etl --resource table:sales.t", "grant own on namespace sales to group:sales")
	owner(exitDone, explain+"trino:ann --group guests --resource table:sales.t", "denied")
	owner(exitFailed, explain+"etl --resource table:finance.t", "ShowPolicies")
	owner(exitFailed, explain+"etl --resource warehouse", "ShowPolicies")
	owner(exitDone, "maintenance status", "sales.t")
	owner(exitDone, "maintenance status sales", "sales.t")
	owner(exitFailed, "maintenance status finance", "does not exist")

	owner(exitDone, "grant read sales --to group:bi")
	update(policies+`@id("all") `+mask+`permit (principal, action in Floeberg::Action::"Read", resource);`, true)
	owner(exitDone, "grants sales", "everyone read, masked or filtered policy all")
	n.says(t, exitDone, "mask create sales --column at --for group:reader")
	if said := owner(exitDone, "grants sales.t", "policy reader, policy all, subject to mask of column at"); strings.Count(said, "subject to") != 1 {
		t.Error(said)
	}
	owner(exitDone, "maintenance status", "sales.t")
}
