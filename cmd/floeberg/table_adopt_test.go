package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestAdoptManyTables(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, namespace := range []string{"a", "a.b", "c"} {
		n.says(t, exitDone, "namespace create "+namespace)
		n.newTable(t, strings.ReplaceAll(namespace, ".", "%1F"), "t")
		var table client.Table
		n.asJSON(t, &table, "table", "show", namespace+".t")
		n.says(t, exitDone, fmt.Sprintf("table drop %s.t --yes", namespace))
		n.says(t, exitDone, fmt.Sprintf("table register %s.t %s", namespace, table.MetadataLocation))
	}
	n.newTable(t, "a", "own")
	n.says(t, exitUsage, "table maintain --adopt", "--warehouse")
	n.says(t, exitUsage, "table maintain a", "a namespace and a name")
	n.says(t, exitUsage, "table maintain a --adopt --only expire", "starts no run")
	n.says(t, exitFailed, "table maintain nothing --adopt", "does not exist")
	n.says(t, exitDone, "table maintain a --adopt --dry-run", "would adopt  a.b.t", "would adopt 2 tables; 1 needed no adoption")
	n.says(t, exitDone, "table maintain a.b --adopt", "adopted  a.b.t", "adopted 1 table; 0 needed")
	n.says(t, exitDone, "table maintain a.b.t --only expire", "expired 0 snapshots")

	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "owner", "--group", "reader")
	policy := filepath.Join(t.TempDir(), "policy")
	if err := os.WriteFile(policy, []byte(`permit (principal, action == Floeberg::Action::"MaintainTable", resource in Floeberg::Namespace::"default/c");`), 0o600); err != nil {
		t.Fatal(err)
	}
	n.says(t, exitDone, "policy put "+policy+" --warehouse default --yes")
	code, stdout, stderr := command(t, "table", "maintain", "--adopt", "--warehouse", "default", "--addr", n.url, "--key", key.Key)
	if code != exitFailed || !strings.Contains(stdout, "adopted  c.t") || !strings.Contains(stdout, "failed   a.t") || !strings.Contains(stderr, "3 of 4 tables could not be adopted") {
		t.Errorf("with the right to one table, the exit code is %d:\n%s%s", code, stdout, stderr)
	}
	await.True(t, "the audit record of the adoption", func() bool {
		stdout, _ := n.run(t, exitDone, "audit", "list", "--resource", "c.t", "--changes")
		return strings.Contains(stdout, "MaintainTable")
	})
	var result tables.Adoptions
	if n.asJSON(t, &result, "table", "maintain", "--adopt", "--warehouse", "default"); len(result.Adopted) != 1 || result.Adopted[0].Namespace.String() != "a" || result.NotNeeded != 3 {
		t.Errorf("the last adoption has %+v", result)
	}
}
