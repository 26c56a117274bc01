package access_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// The text output shows the options of a change, such as a purge. It also shows the change's warehouse, unless that is the default warehouse.
func TestAuditListText(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Post(t, "/v1/namespaces", `{"namespace":["sales"]}`)
	clitest.Request(t, clitest.AdminKey, http.MethodDelete, n.URL+"/v1/namespaces/sales/tables/gone?purgeRequested=True", "")
	clitest.Request(t, clitest.AdminKey, http.MethodDelete, n.URL+"/v1/second/namespaces/sales/tables/kept", "")
	stdout, _ := n.Run(t, clitest.ExitDone, "audit", "list", "--changes")
	for _, want := range []string{`namespace sales +200`, `DropTable \(purge\) +table sales.gone +404`, `DropTable +table sales.kept in warehouse second +404`} {
		if !regexp.MustCompile(want).MatchString(stdout) {
			t.Errorf("no line matches %s:\n%s", want, stdout)
		}
	}
}

// The test finds no records, and one node does not respond. The command must then report that the list is incomplete. It must not say that no
// record matches.
func TestAuditListWithoutANode(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"records":[],"missing":[{"node":"n3","reason":"connection refused"}]}`)
	}))
	defer node.Close()
	code, _, stderr := clitest.Command(t, "audit", "list", "--addr", node.URL, "--key", clitest.AdminKey)
	if code != clitest.ExitDone || strings.Contains(stderr, "no record matches") ||
		!strings.Contains(stderr, "node n3 did not respond") || !strings.Contains(stderr, "incomplete") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestAuditCommands(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	n := clitest.StartNode(t, "audit-log", file)
	n.Post(t, "/v1/default/namespaces", `{"namespace":["a.b"]}`)
	n.Post(t, "/v1/default/namespaces/a.b/properties", `{"updates":{"k":"v"}}`)
	n.Post(t, "/v1/default/namespaces", `{"namespace":["d"]}`)
	list := func(args ...string) (out []management.AuditRecord) {
		n.RunJSON(t, &out, append([]string{"audit", "list"}, args...)...)
		return out
	}
	if got := list("--action", "CreateNamespace", "--event", "outcome", "--since", "1h"); len(got) == 0 || got[0].Status == 0 {
		t.Errorf("%+v", got)
	}
	if got := list("--limit", "1"); len(got) != 1 {
		t.Errorf("%d records", len(got))
	}
	if got := list("--limit", "0"); len(got) < 4 {
		t.Errorf("%d records", len(got))
	}
	if got := list("--resource", `"a.b"`, "--changes"); len(got) != 2 || got[0].Operation != "UpdateNamespace" || got[1].Operation != "CreateNamespace" {
		t.Errorf("%+v", got)
	}
	code, stdout, _ := n.Command(t, "audit", "list", "--decision", "allow")
	if code != clitest.ExitDone || !strings.Contains(stdout, "CreateNamespace") || !strings.HasPrefix(stdout, "TIME") {
		t.Errorf("exit code %d\n%s", code, stdout)
	}

	// First the node verifies its own log. Then the command verifies the same file, with and without the cluster.
	for _, args := range [][]string{{}, {file}, {file, "--offline"}} {
		code, stdout, stderr := n.Command(t, append([]string{"audit", "verify"}, args...)...)
		if code != clitest.ExitDone || !strings.Contains(stdout, "nothing removed") {
			t.Errorf("%v: exit code %d\n%s%s", args, code, stdout, stderr)
		}
		if offline := len(args) > 1; offline != strings.Contains(stdout, "without the positions that the cluster remembers") {
			t.Errorf("%v: %s", args, stdout)
		}
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(raw), "\n")
	altered := filepath.Join(t.TempDir(), "altered")
	if err := os.WriteFile(altered, []byte(strings.Join(append(lines[:1], lines[2:]...), "")), 0o600); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := n.Command(t, "audit", "verify", altered, "--offline", "--output", "json")
	var v audit.Verification
	err = json.Unmarshal([]byte(stdout), &v)
	if err != nil || code != clitest.ExitFailed || len(v.Findings) != 1 || !strings.Contains(stderr, "was changed after it was written") {
		t.Errorf("exit code %d, %v: %s%s", code, err, stdout, stderr)
	}
	code, stdout, _ = n.Command(t, "audit", "verify", altered, "--offline")
	if code != clitest.ExitFailed || !strings.Contains(stdout, "records 2 to 2 are missing") || !strings.Contains(stdout, altered+":2") {
		t.Errorf("exit code %d\n%s", code, stdout)
	}

	for says, args := range map[string][]string{
		"--since":        {"audit", "list", "--since", "yesterday"},
		"--until":        {"audit", "list", "--until", "x"},
		"--limit":        {"audit", "list", "--limit", "-1"},
		"unexpected":     {"audit", "list", "x"},
		"requires files": {"audit", "verify", "--offline"},
		"is empty":       {"audit", "verify", ""},
		"unknown flag":   {"audit", "verify", "--of"},
	} {
		if code, _, stderr := n.Command(t, args...); code != clitest.ExitUsage || !strings.Contains(stderr, says) {
			t.Errorf("%v: exit code %d, %q", args, code, stderr)
		}
	}
	for says, args := range map[string][]string{
		"decision must be": {"audit", "list", "--decision", "maybe"},
		`unknown action "DropTabel"; did you mean "DropTable"?`: {"audit", "list", "--action", "DropTabel"},
		"node must be one of n1":                                {"audit", "list", "--node", "other"},
		"no such file":                                          {"audit", "verify", "--offline", filepath.Join(t.TempDir(), "none")},
	} {
		if code, _, stderr := n.Command(t, args...); code != clitest.ExitFailed || !strings.Contains(stderr, says) {
			t.Errorf("%v: exit code %d, %q", args, code, stderr)
		}
	}
	code, _, stderr = clitest.Command(t, "audit", "verify", file, "--addr", "http://"+port.Address(t), "--key", "x")
	if code != clitest.ExitFailed || !strings.Contains(stderr, "--offline") {
		t.Errorf("exit code %d, %q", code, stderr)
	}
}
