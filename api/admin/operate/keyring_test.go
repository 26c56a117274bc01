package operate_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/admintest"
)

func TestKeyring(t *testing.T) {
	t.Parallel()
	f := &admintest.FakeKeyring{Nodes: []management.NodeKeys{
		{Node: "n1", Primary: new("a"), Keys: []string{"a", "b"}}, {Node: "n2", Keys: []string{}, Error: new("gone")},
	}}
	c := &admintest.FakeCluster{Keyring: f}
	const state = `{"nodes":[{"node":"n1","primary":"a","keys":["a","b"],"error":null},{"node":"n2","primary":null,"keys":[],"error":"gone"}]}`
	// A read does not recheck that the API key is still valid.
	if code, body := askCluster(t, c, revoked{as(authz.GroupAdmin)}, http.MethodGet, "/cluster/keyring", ""); code != http.StatusOK || body != state {
		t.Errorf("%d %s", code, body)
	}
	for _, what := range []string{"install", "use", "remove"} {
		path := "/cluster/keyring/" + what
		if code, body := askCluster(t, c, as(authz.GroupAdmin), http.MethodPost, path, `{"key":"k"}`); code != http.StatusOK || body != state {
			t.Errorf("%s: %d %s", what, code, body)
		}
		for _, bad := range []string{``, `{}`, `{"key":""}`, `{"key":1}`, `[]`} {
			if code, body := askCluster(t, c, as(authz.GroupAdmin), http.MethodPost, path, bad); code != http.StatusBadRequest {
				t.Errorf("%s %s: %d %s", what, bad, code, body)
			}
		}
		if code, body := askCluster(t, c, revoked{as(authz.GroupAdmin)}, http.MethodPost, path, `{"key":"k"}`); code != http.StatusUnauthorized {
			t.Errorf("%s with a revoked key: %d %s", what, code, body)
		}
		for _, group := range []string{authz.GroupWriter, authz.GroupReader, authz.GroupAuditor} {
			if code, body := askCluster(t, c, as(group), http.MethodPost, path, `{"key":"k"}`); code != http.StatusForbidden {
				t.Errorf("%s as %s: %d %s", what, group, code, body)
			}
		}
	}
	if diff := cmp.Diff([]string{"list", "install k", "use k", "remove k"}, f.Asked); diff != "" {
		t.Error(diff)
	}
	f.Err = &ledger.Error{Kind: ledger.KindKeyringRefused, Message: "Refused: n3 does not respond"}
	code, body := askCluster(t, c, as(authz.GroupAdmin), http.MethodPost, "/cluster/keyring/use", `{"key":"k"}`)
	if code != http.StatusConflict || !strings.Contains(body, "n3 does not respond") || !strings.Contains(body, "KeyringRefusedException") {
		t.Errorf("%d %s", code, body)
	}
}
