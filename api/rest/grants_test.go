package rest_test

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

// putGrant grants the group "team" the given level on a namespace, and returns the grant's key.
func (s *site) putGrant(warehouse, namespace, level string) (key []byte) {
	s.t.Helper()
	key = state.GrantName{Warehouse: warehouse, Holder: "group:team", Namespace: []string{namespace}}.Key()
	s.Log.Put(s.t, key, &state.Grants{Grants: []*state.Grant{{Level: level}}})
	return key
}

// laggingNode returns a node that lags behind: its authorizer sees only the state at the time of this call. When the node loads a table, the
// authorizer catches up.
func (s *site) laggingNode(adjust ...func(*nodeOptions)) http.Handler {
	s.t.Helper()
	old, err := s.Log.State()
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(old.Close)
	c := catchingUp{s.Catalog(), &atomic.Bool{}}
	return s.node("late", append(adjust, func(o *nodeOptions) {
		o.Catalog = c
		o.Authorizer = apitest.NewAuthorizer(s.t, func() (*state.View, error) {
			if c.current.Load() {
				return s.Log.State()
			}
			return fsmtest.Borrow(old), nil
		})
	})...)
}

type catchingUp struct {
	*catalog.Catalog
	current *atomic.Bool
}

func (c catchingUp) LoadTable(ctx context.Context, warehouse string, id catalog.Identifier, opts catalog.LoadOptions) (*catalog.Table, error) {
	c.current.Store(true)
	return c.Catalog.LoadTable(ctx, warehouse, id, opts)
}

func TestCredentialsFollowAGrantOnALaggingNode(t *testing.T) {
	t.Parallel()
	for _, path := range []string{table, table + "/credentials"} {
		for _, levels := range [][2]string{{"read", "write"}, {"write", "read"}} {
			s, f := newSite(t), newFakeStore()
			h := s.node("n1")
			s.GiveKey("member", "team")
			createNamespace(t, h, "a")
			ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)
			s.putGrant("default", "a", levels[0])
			late := s.laggingNode(f.gives(t))
			s.putGrant("default", "a", levels[1])
			ask{method: "GET", path: path, as: "member", header: vended}.want(t, late, 200)
			if given := f.grants(); len(given) != 1 || given[0].Write != (levels[1] == "write") {
				t.Errorf("%s after %s became %s: %+v", path, levels[0], levels[1], given)
			}
		}
	}
}

// To reuse the directory of a table that awaits its purge, the caller needs an extra permission. The handler checks this permission last. A
// lagging node must still notice that the permission was revoked.
func TestRevokedOwnerTakesNoFolderOnALaggingNode(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.Log.Put(s.t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: s.Root + "/default", PurgeDelayMs: 3_600_000})
	h := s.node("n1")
	s.GiveKey("member", "team")
	s.PutPolicies("default", `permit (principal in Floeberg::Group::"team", action, resource in Floeberg::Namespace::"default/b");`)
	createNamespace(t, h, "a")
	createNamespace(t, h, "b")
	body := strings.Replace(createTableBody("t"), "{", `{"location":"`+s.Root+`/default/fixed",`, 1)
	ask{method: "POST", path: tables, body: body}.want(t, h, 200)
	ask{method: "DELETE", path: table + "?purgeRequested=true"}.want(t, h, 204)
	key := s.putGrant("default", "a", "own")
	late := s.laggingNode()
	s.Log.Delete(t, key)
	take := ask{method: "POST", path: "/v1/default/namespaces/b/tables", as: "member", body: body}
	if w := take.of(late); w.Code == http.StatusOK {
		t.Errorf("the folder was taken: %s", w.Body)
	}
	s.putGrant("default", "a", "own")
	take.want(t, h, 200)
}

func TestStagedTableOfAGrantIsSignedOnlyInsideItsNamespace(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h := s.node("n1", signs)
	s.GiveKey("member", "team")
	s.putGrant("lake", "a", "write")
	for _, tc := range []struct {
		properties, file string
		status           int
	}{
		{`"location":"s3://lake/wh/a/new"`, "wh/a/new/x", 200},
		{`"location":"s3://lake/wh/future"`, "wh/future/x", 403},
		{`"location":"s3://lake/wh/a/new","folders":"s3://lake/wh/future"`, "wh/future/x", 403},
	} {
		body := signBody("GET", "http://store:9000/lake/"+tc.file, `,"properties":{`+tc.properties+`}`)
		ask{method: "POST", path: "/v1/lake/namespaces/a/tables/new/sign", as: "member", body: body}.want(t, h, tc.status)
	}
}
