package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestViewReassign(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t, "trino-access-control", "on")
	n.Run(t, clitest.ExitDone, "namespace", "create", "a")
	for _, user := range []string{"ann", "bob"} {
		n.Post(t, "/v1/default/namespaces/a/views", `{"name":"of_`+user+`","properties":{"trino.run-as-owner":"`+user+`"},"schema":`+clitest.OrdersSchema+`,
			"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,"summary":{},"default-namespace":["a"],
			"representations":[{"type":"sql","dialect":"trino","sql":"SELECT 1"}]}}`)
	}
	var key management.NewKey
	n.RunJSON(t, &key, "key", "create", "owner", "--group", "a")
	n.Run(t, clitest.ExitDone, "grant", "own", "a", "--to", "key:owner")
	for _, step := range []struct {
		as                *clitest.Node
		code              int
		args, says, users string
	}{
		{n.WithKey(key.Key), clitest.ExitFailed, "--from ann --to root", "DecideForUsers", "ann bob"},
		{n, clitest.ExitUsage, "--from ann --to user:dbt", "without", "ann bob"},
		{n, clitest.ExitUsage, "--from= --to dbt", "--from", "ann bob"},
		{n, clitest.ExitDone, "--from ann --to dbt --dry-run", "a.of_ann", "ann bob"},
		{n, clitest.ExitDone, "a --from ann --to dbt", "a.of_ann", "dbt bob"},
		{n, clitest.ExitDone, "--from ann --to dbt", "no view runs as", "dbt bob"},
	} {
		stdout, stderr := step.as.Run(t, step.code, strings.Fields("view reassign "+step.args)...)
		var first, second client.View
		n.RunJSON(t, &first, "view", "show", "a.of_ann")
		n.RunJSON(t, &second, "view", "show", "a.of_bob")
		users := first.Properties["trino.run-as-owner"] + " " + second.Properties["trino.run-as-owner"]
		if users != step.users || !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%s: the views run as %s: %s%s", step.args, users, stdout, stderr)
		}
	}
	n.Run(t, clitest.ExitUsage, "view", "reassign", "--from", "user:ann", "--to", "dbt")
}
