package admin_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

// fakeLogLevels remembers the changes.
type fakeLogLevels struct{ asked []string }

func (f *fakeLogLevels) ApplyLogLevel(_ context.Context, change management.LogLevelChange) ([]management.NodeLogLevel, error) {
	f.asked = append(f.asked, fmt.Sprint(change))
	return []management.NodeLogLevel{{Node: "n1", Level: number("debug")}, {Node: "n2", Error: number("gone")}}, nil
}

func TestLogLevel(t *testing.T) {
	t.Parallel()
	f := &fakeLogLevels{}
	c := &fakeCluster{LogLevels: f}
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
	if want := []string{"{ []}", "{debug [n1]}"}; !slices.Equal(f.asked, want) {
		t.Errorf("%q, want %q", f.asked, want)
	}
}
