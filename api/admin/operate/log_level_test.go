package operate_test

import (
	"net/http"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/test/helpers/admintest"
)

func TestLogLevel(t *testing.T) {
	t.Parallel()
	f := &admintest.FakeLogLevels{}
	c := &admintest.FakeCluster{LogLevels: f}
	const path, state = "/cluster/log-level", `{"nodes":[{"node":"n1","level":"debug","error":null},{"node":"n2","level":null,"error":"gone"}]}`
	if code, body := askCluster(t, c, as(authz.GroupAdmin), http.MethodGet, path, ""); code != http.StatusOK || body != state {
		t.Errorf("%d %s", code, body)
	}
	if code, body := askCluster(t, c, as(authz.GroupAdmin), http.MethodPost, path, `{"level":"debug","nodes":["n1"]}`); code != http.StatusOK || body != state {
		t.Errorf("%d %s", code, body)
	}
	for _, bad := range []string{``, `{}`, `{"level":1}`, `{"level":"debug","nodes":"n1"}`} {
		if code, body := askCluster(t, c, as(authz.GroupAdmin), http.MethodPost, path, bad); code != http.StatusBadRequest {
			t.Errorf("%s: %d %s", bad, code, body)
		}
	}
	for _, group := range []string{authz.GroupWriter, authz.GroupReader, authz.GroupAuditor} {
		if code, body := askCluster(t, c, as(group), http.MethodPost, path, `{"level":"debug"}`); code != http.StatusForbidden {
			t.Errorf("as %s: %d %s", group, code, body)
		}
	}
	if want := []string{"{ []}", "{debug [n1]}"}; !slices.Equal(f.Asked, want) {
		t.Errorf("%q, want %q", f.Asked, want)
	}
}
