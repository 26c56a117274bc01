package access_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func TestGrantsAtATerminal(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	for _, name := range []string{"sales", `sales."e.u"`, "hr"} {
		n.Run(t, clitest.ExitDone, "namespace", "create", name)
	}
	n.Run(t, clitest.ExitDone, "key", "create", "etl", "--group", "analysts")
	n.Post(t, "/v1/default/namespaces/sales/tables", `{"name":"orders","schema":{"type":"struct","fields":[{"id":1,"name":"id","type":"long","required":false}]}}`)
	for _, step := range []struct {
		code int
		args string
		says string
	}{
		{clitest.ExitDone, `grant read sales."e.u" --to group:analysts`, `granted read on namespace sales."e.u" to group:analysts`},
		{clitest.ExitDone, `grant read sales."e.u" --to group:analysts`, "group:analysts already has read"},
		{clitest.ExitDone, "grant write sales.orders --to key:etl", "granted write on table sales.orders to key:etl"},
		{clitest.ExitDone, "grant own --to group:analyst", "warning: no API key is in the group analyst"},
		{clitest.ExitFailed, "grant read hr --to key:nobody --to key:etl", "granted read on namespace hr to key:etl"},
		{clitest.ExitDone, "grants sales.orders", "warehouse default"},
		{clitest.ExitDone, "grants --to key:etl", "table sales.orders"},
		{
			clitest.ExitDone, "policy explain --warehouse default --principal etl --action CommitTable --resource table:sales.orders",
			"grant write on table sales.orders to key:etl",
		},
		{clitest.ExitDone, "table rename sales.orders hr.orders", "warning: grants stay with the old name, so this access ends: key:etl (write)"},
		{clitest.ExitDone, "grants sales", "table sales.orders (does not exist now)"},
		{clitest.ExitDone, "revoke write sales.orders --from key:etl", "revoked write on table sales.orders from key:etl"},
		{clitest.ExitFailed, "revoke write sales.orders --from key:etl", "Nothing was revoked"},
		{clitest.ExitDone, "audit list --action RevokeGrant", "table sales.orders from key etl (key-"},
		{clitest.ExitDone, "audit list --action Grant", "Grant (own)"},
		{clitest.ExitFailed, "grant read sales.nothing --to key:etl", "create it first"},
		{clitest.ExitFailed, "grant read sales --to etl", "key:NAME"},
		{clitest.ExitUsage, "revoke --all read hr --from key:etl", "--all covers all"},
		{clitest.ExitUsage, "revoke --all", "--from is missing"},
		{clitest.ExitDone, "revoke --all --from key:etl", "revoked read on namespace hr in warehouse default from key:etl"},
		{clitest.ExitDone, "revoke --all --from key:etl", "found no grants of key:etl"},
		{clitest.ExitFailed, "revoke --all --from group:misspelled", "check the spelling"},
		{clitest.ExitUsage, "key revoke fbl_" + strings.Repeat("x", 43), "floeberg logout"},
		{clitest.ExitUsage, "grant select sales --to key:etl", "read, write or own"},
		{clitest.ExitUsage, "grant read sales", "--to is missing"},
		{clitest.ExitUsage, "revoke read sales hr --from key:etl", "a level"},
	} {
		stdout, stderr := n.Run(t, step.code, strings.Fields(step.args)...)
		if !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: it does not say %q: %s%s", step.args, step.says, stdout, stderr)
		}
	}
}

func TestRevokeAllClaimsNoSuccessForAnUnknownUser(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t, "oidc-issuer", "http://"+port.Address(t), "oidc-audience", "floeberg")
	n.Run(t, clitest.ExitDone, "namespace", "create", "hr")
	n.Run(t, clitest.ExitDone, "grant", "read", "hr", "--to", "user:bea@example.com")
	stdout, stderr := n.Run(t, clitest.ExitFailed, "revoke", "--all", "--from", "user:bea@example.com")
	if !strings.Contains(stdout, "revoked read") || strings.Contains(stdout, "tokens") || !strings.Contains(stderr, "no login has ended") {
		t.Errorf("it printed %s%s", stdout, stderr)
	}
}
