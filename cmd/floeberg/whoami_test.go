package main

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// writtenPolicies returns the path of a new file with policies.
func writtenPolicies(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "policies.cedar")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (n *served) whoami(t *testing.T, key string) (me management.Caller) {
	t.Helper()
	code, stdout, stderr := command(t, "whoami", "--addr", n.url, "--key", key, "-o", "json")
	if err := json.Unmarshal([]byte(stdout), &me); code != exitDone || err != nil {
		t.Fatalf("whoami: exit code %d, %q %q", code, stdout, stderr)
	}
	return me
}

func TestWhoamiNeedsNoRight(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "anna", "--group", "analysts", "--tenant", "acme")
	me := n.whoami(t, key.Key)
	if me.ID != key.ID || me.Holder != "key:anna" || me.Warehouses == nil || len(me.Warehouses) > 0 {
		t.Errorf("without rights: %+v", me)
	}

	connect := `permit (principal in Floeberg::Group::"analysts", action == Floeberg::Action::"GetConfig", resource);`
	n.run(t, exitDone, "policy", "put", writtenPolicies(t, connect), "--warehouse", "default", "--yes")
	me = n.whoami(t, key.Key)
	if !slices.Equal(me.Warehouses, []string{"default"}) || len(me.OnCluster) > 0 {
		t.Errorf("with the right to connect: %+v", me)
	}
	_, stdout, _ := command(t, "whoami", "--addr", n.url, "--key", key.Key)
	for _, want := range []string{key.ID, "analysts", "acme", "API key", "default", "key:anna"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in\n%s", want, stdout)
		}
	}
	if code, body := request(t, key.Key, http.MethodGet, n.url+"/management/v1/whoami", ""); code != http.StatusOK || strings.Contains(body, `"warehouses"`) {
		t.Errorf("without the parameter: %d %s", code, body)
	}
}
