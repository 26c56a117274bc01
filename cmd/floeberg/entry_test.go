package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// A list of the whole warehouse continues past a namespace whose tables the caller may not list.
func TestListWithFewPermissions(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.fill(t)
	n.spoil(t)
	policies := filepath.Join(t.TempDir(), "policies.cedar")
	if err := os.WriteFile(policies, []byte(`
		permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource);
		forbid (principal in Floeberg::Group::"reader", action == Floeberg::Action::"ListTables", resource == Floeberg::Namespace::"default/sales");
		forbid (principal in Floeberg::Group::"reader", action, resource in Floeberg::Namespace::"default/wrecks");`), 0o600); err != nil {
		t.Fatal(err)
	}
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "reader", "--group", "reader")
	n.run(t, exitDone, "policy", "put", policies, "--yes")
	code, stdout, stderr := command(t, "table", "list", "--addr", n.url, "--key", key.Key)
	if want := "TABLE\nsales.\"eu.north\".orders\nsales.\"eu.north\".plain\n"; code != exitDone || firstColumn(stdout) != want || !strings.HasSuffix(stderr, "may not list everything in sales\n") {
		t.Errorf("exit code %d, %q, %q", code, stdout, stderr)
	}
}
