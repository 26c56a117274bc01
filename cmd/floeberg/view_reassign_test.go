package main

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func TestViewReassign(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "trino-access-control", "on")
	n.run(t, exitDone, "namespace", "create", "a")
	for _, user := range []string{"ann", "bob"} {
		n.post(t, "/v1/default/namespaces/a/views", `{"name":"of_`+user+`","properties":{"trino.run-as-owner":"`+user+`"},"schema":`+ordersSchema+`,
			"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,"summary":{},"default-namespace":["a"],"representations":[{"type":"sql","dialect":"trino","sql":"SELECT 1"}]}}`)
	}
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "owner", "--group", "a")
	n.run(t, exitDone, "grant", "own", "a", "--to", "key:owner")
	for _, step := range []struct {
		as                *served
		code              int
		args, says, users string
	}{
		{&served{url: n.url, key: key.Key}, exitFailed, "--from ann --to root", "DecideForUsers", "ann bob"},
		{n, exitUsage, "--from ann --to user:dbt", "without", "ann bob"},
		{n, exitUsage, "--from= --to dbt", "--from", "ann bob"},
		{n, exitDone, "--from ann --to dbt --dry-run", "a.of_ann", "ann bob"},
		{n, exitDone, "a --from ann --to dbt", "a.of_ann", "dbt bob"},
		{n, exitDone, "--from ann --to dbt", "no view runs as", "dbt bob"},
	} {
		stdout, stderr := step.as.run(t, step.code, strings.Fields("view reassign "+step.args)...)
		var first, second client.View
		n.asJSON(t, &first, "view", "show", "a.of_ann")
		n.asJSON(t, &second, "view", "show", "a.of_bob")
		if users := first.Properties["trino.run-as-owner"] + " " + second.Properties["trino.run-as-owner"]; users != step.users || !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: the views run as %s: %s%s", step.args, users, stdout, stderr)
		}
	}
	n.run(t, exitUsage, "view", "reassign", "--from", "user:ann", "--to", "dbt")
}
