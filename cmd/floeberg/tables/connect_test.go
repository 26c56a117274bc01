package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

func TestConnectNeedsOnlyAGrant(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	var key management.NewKey
	n.RunJSON(t, &key, "key", "create", "anna", "--group", "analysts")
	asAnna := func(args ...string) (int, string, string) {
		return clitest.Command(t, append([]string{"connect", "--addr", n.URL, "--key", key.Key}, args...)...)
	}
	if code, stdout, stderr := asAnna("spark"); code != clitest.ExitFailed || stdout != "" {
		t.Errorf("without a right: exit code %d, %q %q", code, stdout, stderr)
	}
	n.Run(t, clitest.ExitDone, "namespace", "create", "sales")
	n.Run(t, clitest.ExitDone, "grant", "read", "sales", "--to", "key:anna")
	for _, id := range engines.IDs() {
		code, stdout, stderr := asAnna(id)
		if code != clitest.ExitDone || !strings.Contains(stdout, n.URL) || strings.Contains(stdout+stderr, key.Key) {
			t.Errorf("%s: exit code %d, %q %q", id, code, stdout, stderr)
		}
		if strings.Contains(stdout, "is a directory") || !strings.Contains(stderr, "is a directory") || strings.Contains(stderr, "warning") {
			t.Errorf("%s has its notes in the wrong place: %q %q", id, stdout, stderr)
		}
		_, stdout, stderr = asAnna(id, "--with-key")
		if !strings.Contains(stdout, key.Key) || strings.Contains(stderr, key.Key) || strings.Contains(stderr, "admin key") {
			t.Errorf("%s with the key: %q %q", id, stdout, stderr)
		}
	}
	stdout, stderr := n.Run(t, clitest.ExitDone, "connect", "spark", "--version", "3.5", "--with-key")
	if !strings.Contains(stdout, "runtime-3.5") || !strings.Contains(stderr, "contain an admin key") {
		t.Errorf("with an admin key: %q %q", stdout, stderr)
	}
	_, stdout, stderr = asAnna("Trino", "--addr", n.URL+","+n.URL+"/other")
	if !strings.Contains(stdout, "uri="+n.URL+"\n") || !strings.Contains(stderr, "Trino takes only one address") {
		t.Errorf("with two addresses: %q %q", stdout, stderr)
	}
	if code, _, stderr := asAnna("kafka"); code != clitest.ExitUsage || !strings.Contains(stderr, "kafka-connect") {
		t.Errorf("an unknown engine: exit code %d, %q", code, stderr)
	}
}

func TestConnectPrintsTheManualsStatementForFlink(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	want := strings.Replace(manual.Blocks(t, "clients.md", "## Flink")[0].Text, "http://127.0.0.1:8181", n.URL, 1)
	if got, _ := n.Run(t, clitest.ExitDone, "connect", "flink"); got != want {
		t.Errorf("the command prints:\n%s\nthe manual has:\n%s", got, want)
	}
}

// Trino sends unregister_table as a drop without a purge. So floeberg.purge-on-drop must not apply to Trino's keys, or
// unregistering a table would delete its files.
func TestPurgeOnDropSparesTrinosKeys(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "connect trino", "whose name contains trino")
	n.Expect(t, clitest.ExitDone, "namespace create a --property floeberg.purge-on-drop=true")
	for key, want := range map[string]string{
		"spark --group writer": "waiting", "bi-Trino --group writer": "none", "engine --group writer,trusted-engine": "none",
	} {
		var created struct{ Name, Key string }
		n.RunJSON(t, &created, strings.Fields("key create "+key)...)
		n.CreateTable(t, "a", created.Name)
		if code, _, stderr := clitest.Command(t, "table", "drop", "a."+created.Name, "--yes", "--addr", n.URL, "--key", created.Key); code != clitest.ExitDone {
			t.Fatal(stderr)
		}
		var dropped []management.Dropped
		n.RunJSON(t, &dropped, "table", "list", "a", "--dropped")
		if got := management.NewestDropped(dropped, []string{"a", created.Name}); got == nil || got.Purge != want {
			t.Errorf("the key %s has left %+v, want the purge %q", key, got, want)
		}
	}
}
