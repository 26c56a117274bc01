package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/client"
)

func TestLabelsAtATerminal(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.run(t, exitDone, "namespace", "create", "sales")
	n.post(t, "/v1/default/namespaces/sales/tables", `{"name":"orders","schema":{"type":"struct","fields":[{"id":1,"name":"email","type":"string","required":false},
		{"id":2,"name":"user","required":false,"type":{"type":"struct","fields":[{"id":3,"name":"ssn","type":"string","required":false}]}}]}}`)
	n.post(t, "/v1/default/namespaces/sales/views", `{"name":"v","schema":{"type":"struct","schema-id":0,"fields":[]},"properties":{},"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,
		"summary":{},"default-namespace":["sales"],"representations":[{"type":"sql","sql":"SELECT 1","dialect":"spark"}]}}`)
	n.run(t, exitDone, "table", "label", "sales.orders", "tier=gold", "url=a=b")
	for _, step := range []struct {
		code int
		args string
		says string
	}{
		{exitDone, "table label sales.orders pii=yes --column email", "pii    yes    email"},
		{exitDone, "table label sales.orders pii= --column user.ssn", "pii           user.ssn"},
		{exitDone, "table show sales.orders", "tier   gold"},
		{exitDone, "table label sales.orders pii- --column email", "user.ssn"},
		{exitDone, "view label sales.v owner=nansen", "owner  nansen"},
		{exitDone, "view show sales.v", "owner  nansen"},
		{exitDone, "view label sales.v owner-", "view  sales.v"},
		{exitDone, "table label sales.orders", "tier   gold"},
		{exitUsage, "table label", "new labels"},
		{exitUsage, "table label sales.orders pii", "KEY=VALUE"},
		{exitFailed, "table label sales.orders a=b --column nothing", "no column nothing"},
		{exitFailed, "table label sales.nothing a=b", "does not exist"},
		{exitFailed, "table label sales.orders a,b=c", "Invalid label"},
	} {
		stdout, stderr := n.run(t, step.code, strings.Fields(step.args)...)
		if !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: it does not say %q: %s%s", step.args, step.says, stdout, stderr)
		}
	}
	var shown client.Table
	n.asJSON(t, &shown, "table", "show", "sales.orders")
	if diff := cmp.Diff(map[string]string{"tier": "gold", "url": "a=b"}, shown.Labels.Labels); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(map[string]map[string]string{"user.ssn": {"pii": ""}}, shown.ColumnLabels); diff != "" {
		t.Error(diff)
	}

	n.run(t, exitDone, "table", "label", "sales.orders", "owner=hr", "--column", "user.ssn")
	n.post(t, "/v1/default/namespaces/sales/tables/orders", `{"requirements":[],"updates":[
		{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"email","type":"string","required":false}]}},{"action":"set-current-schema","schema-id":-1}]}`)
	for _, step := range []struct {
		code       int
		args, says string
	}{
		{exitFailed, "pii- --column user.ssn", "dropped columns with labels are named by id: #3"},
		{exitFailed, "new=1 --column #3", "no column with field id 3"},
		{exitDone, "pii- --column #3", "owner  hr     #3"},
		{exitDone, "owner- --column #3", "gold"},
		{exitFailed, "owner- --column #3", "no column #3"},
	} {
		stdout, stderr := n.run(t, step.code, strings.Fields("table label sales.orders "+step.args)...)
		if !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: it does not say %q: %s%s", step.args, step.says, stdout, stderr)
		}
	}
}

func TestLabelsOfAVacantNameAtATerminal(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.run(t, exitDone, "namespace", "create", "sales")
	n.post(t, "/v1/default/namespaces/sales/tables",
		`{"name":"orders","schema":{"type":"struct","fields":[{"id":1,"name":"Email","type":"string","required":false}]}}`)
	n.says(t, exitDone, "table label sales.orders tier=gold", "gold")
	n.says(t, exitDone, "table label sales.orders pii=yes --column Email", "Email")
	n.run(t, exitDone, "table", "rename", "sales.orders", "sales.old")
	n.says(t, exitDone, "table label sales.orders", "sales.orders (does not exist)", "email (absent)")
	n.says(t, exitDone, "table label sales.orders pii-", "column email keeps the label pii")
	n.says(t, exitFailed, "table label sales.orders a=b --column Email", "can only be removed")
	n.says(t, exitDone, "table label sales.orders pii- --column Email", "gold")
	n.says(t, exitDone, "table label sales.orders tier-", "the labels were changed, but the name is vacant")
	n.says(t, exitFailed, "table label sales.orders", "does not exist")
	n.says(t, exitDone, "table label sales.old", "Email")
}
