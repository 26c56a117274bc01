package main

import (
	"strings"
	"testing"
)

func TestGrantsAtATerminal(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, name := range []string{"sales", `sales."e.u"`, "hr"} {
		n.run(t, exitDone, "namespace", "create", name)
	}
	n.run(t, exitDone, "key", "create", "etl", "--group", "analysts")
	n.post(t, "/v1/default/namespaces/sales/tables", `{"name":"orders","schema":{"type":"struct","fields":[{"id":1,"name":"id","type":"long","required":false}]}}`)
	for _, step := range []struct {
		code int
		args string
		says string
	}{
		{exitDone, `grant read sales."e.u" --to group:analysts`, `granted read on namespace sales."e.u" to group:analysts`},
		{exitDone, `grant read sales."e.u" --to group:analysts`, "group:analysts already has read"},
		{exitDone, "grant write sales.orders --to key:etl", "granted write on table sales.orders to key:etl"},
		{exitDone, "grant own --to group:analyst", "warning: no API key is in the group analyst"},
		{exitFailed, "grant read hr --to key:nobody --to key:etl", "granted read on namespace hr to key:etl"},
		{exitDone, "grants sales.orders", "warehouse default"},
		{exitDone, "grants --to key:etl", "table sales.orders"},
		{exitDone, "policy explain --warehouse default --principal etl --action CommitTable --resource table:sales.orders", "grant write on table sales.orders to key:etl"},
		{exitDone, "table rename sales.orders hr.orders", "warning: grants stay with the old name, so this access ends: key:etl (write)"},
		{exitDone, "grants sales", "table sales.orders (does not exist now)"},
		{exitDone, "revoke write sales.orders --from key:etl", "revoked write on table sales.orders from key:etl"},
		{exitFailed, "revoke write sales.orders --from key:etl", "Nothing was revoked"},
		{exitDone, "audit list --action RevokeGrant", "table sales.orders from key etl (key-"},
		{exitDone, "audit list --action Grant", "Grant (own)"},
		{exitFailed, "grant read sales.nothing --to key:etl", "create it first"},
		{exitFailed, "grant read sales --to etl", "key:NAME"},
		{exitUsage, "revoke --all read hr --from key:etl", "--all covers all"},
		{exitUsage, "revoke --all", "--from is missing"},
		{exitDone, "revoke --all --from key:etl", "revoked read on namespace hr in warehouse default from key:etl"},
		{exitDone, "revoke --all --from key:etl", "found no grants of key:etl"},
		{exitFailed, "revoke --all --from group:misspelled", "check the spelling"},
		{exitUsage, "key revoke fbl_" + strings.Repeat("x", 43), "floeberg logout"},
		{exitUsage, "grant select sales --to key:etl", "read, write or own"},
		{exitUsage, "grant read sales", "--to is missing"},
		{exitUsage, "revoke read sales hr --from key:etl", "a level"},
	} {
		stdout, stderr := n.run(t, step.code, strings.Fields(step.args)...)
		if !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: it does not say %q: %s%s", step.args, step.says, stdout, stderr)
		}
	}
}

func TestRevokeAllClaimsNoSuccessForAnUnknownUser(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "oidc-issuer", "http://127.0.0.1:1", "oidc-audience", "floeberg")
	n.run(t, exitDone, "namespace", "create", "hr")
	n.run(t, exitDone, "grant", "read", "hr", "--to", "user:bea@example.com")
	stdout, stderr := n.run(t, exitFailed, "revoke", "--all", "--from", "user:bea@example.com")
	if !strings.Contains(stdout, "revoked read") || strings.Contains(stdout, "tokens") || !strings.Contains(stderr, "no login has ended") {
		t.Errorf("it printed %s%s", stdout, stderr)
	}
}
