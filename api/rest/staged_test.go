package rest_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/fsm/state"
)

// staging is a site in which the member of a team has staged the table a.t.
type staging struct {
	*site
	h     http.Handler
	store *fakeStore
	// root is the root of the warehouse. The field "grant" is the state key of the team's grant on the namespace "a".
	root  string
	grant []byte
	first withAccess
	renew ask
}

// newStaging creates a site and stages the table a.t. The parameter "fields" contains extra JSON members for the create request. In these
// members, ROOT stands for the warehouse's root.
func newStaging(t *testing.T, fields string) *staging {
	t.Helper()
	s := &staging{site: newSite(t), store: newFakeStore()}
	s.h, s.root = s.node("n1", s.store.gives(t)), s.Root+"/default"
	s.GiveKey("member", "team")
	createNamespace(t, s.h, "a")
	s.grant = s.putGrant("default", "a", "write")
	s.first = decode[withAccess](t, s.create("member", "t", `"stage-create":true,`+fields).want(t, s.h, 200))
	s.renew = ask{method: "GET", path: "/" + s.first.Config["client.refresh-credentials-endpoint"], as: "member"}
	return s
}

func (s *staging) create(as, name, fields string) ask {
	return ask{method: "POST", path: tables, as: as, body: strings.Replace(createTableBody(name), "{", "{"+strings.ReplaceAll(fields, "ROOT", s.root), 1)}
}

func TestStagedTableRenewsItsCredentials(t *testing.T) {
	t.Parallel()
	for name, fields := range map[string]string{
		"default location": "",
		"odd location":     `"location":"ROOT/a/x + y&z=é/",`,
		"data path":        `"properties":{"write.data.path":"ROOT/a/rows"},`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStaging(t, fields)
			// Each renewal goes to a new node. The new node has no cached credentials, and knows nothing of the staged table.
			wantRenewal := func(node string) {
				t.Helper()
				store := newFakeStore()
				got := decode[wire.Credentials](t, s.renew.want(t, s.node(node, store.gives(t)), 200))
				if diff := cmp.Diff([]any{s.first.StorageCredentials, s.store.grants()[:1]}, []any{got.StorageCredentials, store.grants()}); diff != "" {
					t.Errorf("%s (-first +renewed)\n%s", node, diff)
				}
			}
			wantRenewal("before-the-commit")
			if !strings.Contains(fields, "location") {
				fields += `"location":"` + s.first.Metadata.Location + `",`
			}
			s.create("member", "t", fields).want(t, s.h, 200)
			wantRenewal("after-the-commit")
		})
	}
}

func TestRenewalKeepsTheSpellingOfTheLocation(t *testing.T) {
	t.Parallel()
	s := newStaging(t, "")
	spelled := strings.Replace(s.root, "file://", "file:", 1) + "/a/u"
	staged := decode[withAccess](t, s.create("member", "u", `"stage-create":true,"location":"`+spelled+`",`).want(t, s.h, 200))
	s.renew.path = "/" + staged.Config["client.refresh-credentials-endpoint"]
	if got := decode[wire.Credentials](t, s.renew.want(t, s.h, 200)).StorageCredentials; len(got) != 1 || got[0].Prefix != spelled {
		t.Errorf("got %+v, want the prefix %s", got, spelled)
	}
}

func TestRenewalEndsWhenAStagedCreateWouldFail(t *testing.T) {
	t.Parallel()
	const at = `"location":"ROOT/a/place",`
	for name, tc := range map[string]struct {
		happen func(*testing.T, *staging)
		status int
	}{
		"key revoked":   {func(_ *testing.T, s *staging) { s.revokeKey("member") }, 401},
		"grant revoked": {func(t *testing.T, s *staging) { s.Log.Delete(t, s.grant) }, 404},
		"grant lowered": {func(_ *testing.T, s *staging) { s.putGrant("default", "a", "read") }, 403},
		"read only": {func(t *testing.T, s *staging) {
			s.Log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: s.root, ReadOnly: true})
		}, 403},
		"namespace dropped": {func(t *testing.T, s *staging) {
			s.PutPolicies("default", `permit (principal in Floeberg::Group::"team", action, resource);`)
			ask{method: "DELETE", path: "/v1/default/namespaces/a"}.want(t, s.h, 204)
		}, 404},
		"name taken":     {func(t *testing.T, s *staging) { s.create("", "t", "").want(t, s.h, 200) }, 409},
		"location taken": {func(t *testing.T, s *staging) { s.create("", "other", at).want(t, s.h, 200) }, 409},
		"table below": {func(t *testing.T, s *staging) {
			s.create("", "other", `"location":"ROOT/a/place/in",`).want(t, s.h, 200)
		}, 409},
		"location claimed": {func(t *testing.T, s *staging) {
			s.create("", "hidden", at).want(t, s.h, 200)
			ask{method: "DELETE", path: tables + "/hidden"}.want(t, s.h, 204)
			s.PutPolicies("default", `forbid (principal in Floeberg::Group::"team", action, resource == Floeberg::Table::"default/a/hidden");`)
		}, 403},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStaging(t, at)
			s.renew.want(t, s.h, 200)
			tc.happen(t, s)
			s.renew.want(t, s.h, tc.status)
			s.create("member", "t", `"stage-create":true,`+at).want(t, s.h, tc.status)
		})
	}
}

func TestRenewalReachesOnlyFreeDirectories(t *testing.T) {
	t.Parallel()
	s := newStaging(t, "")
	s.create("", "other", `"location":"ROOT/a/other","properties":{"write.data.path":"ROOT/a/rows"},`).want(t, s.h, 200)
	s.create("", "hidden", `"location":"ROOT/a/hidden",`).want(t, s.h, 200)
	ask{method: "DELETE", path: tables + "/hidden"}.want(t, s.h, 204)
	s.PutPolicies("default", `forbid (principal in Floeberg::Group::"team", action, resource == Floeberg::Table::"default/a/hidden");`)
	for path, status := range map[string]int{
		"/a/other": 409, "/a/other/data": 409, "/a/rows": 409, "/a": 403, "/a/hidden": 403, "/outside-the-grant": 403, "-outside": 403, "/a/x/../other": 400,
	} {
		store := newFakeStore()
		h, named := s.node("n2", store.gives(t)), url.QueryEscape(s.root+path)
		ask{method: "GET", path: table + "/credentials?location=" + named, as: "member"}.want(t, h, status)
		// If the request names the same path as an additional directory, either the request is refused or the credentials omit that directory.
		ask{method: "GET", path: s.renew.path + "&folders=" + named, as: "member"}.of(h)
		for _, g := range store.grants() {
			if diff := cmp.Diff([]string{s.first.Metadata.Location}, g.Locations); diff != "" {
				t.Errorf("%s (-want +got)\n%s", path, diff)
			}
		}
	}
	ask{method: "GET", path: table + "/credentials", as: "member"}.wantError(t, s.h, 404, "NoSuchTableException")
	past := strings.Replace(s.renew.path, "/v1/default", prefixOfNow(t, s.h, "default"), 1)
	ask{method: "GET", path: past}.wantError(t, s.h, 404, "NoSuchTableException")
}
