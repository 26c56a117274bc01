package rest_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

func TestCredentialsOfAllForms(t *testing.T) {
	t.Parallel()
	h := newSite(t).node("n1")
	good := keyOf("reader")
	for _, tc := range []struct {
		name   string
		header http.Header
		status int
	}{
		{"bearer", http.Header{"Authorization": {"Bearer " + good}}, 200},
		{"bearer in lower case", http.Header{"Authorization": {"bearer  " + good + " "}}, 200},
		{"key header", http.Header{"X-Api-Key": {good}}, 200},
		{"a proxy's scheme and a key", http.Header{"Authorization": {"Basic abc"}, "X-Api-Key": {good}}, 200},
		{"bearer beats key header", http.Header{"Authorization": {"Bearer wrong"}, "X-Api-Key": {good}}, 401},
		{"nothing", nil, 401},
		{"wrong", http.Header{"Authorization": {"Bearer " + good + "x"}}, 401},
		{"empty", http.Header{"Authorization": {"Bearer "}}, 401},
		{"another scheme", http.Header{"Authorization": {"Basic " + good}}, 401},
		{"no scheme", http.Header{"Authorization": {good}}, 401},
		{"twice", http.Header{"Authorization": {"Bearer " + good, "Bearer " + good}}, 401},
		{"key twice", http.Header{"X-Api-Key": {good, good}}, 401},
		{"key id", http.Header{"X-Api-Key": {"id-reader"}}, 401},
	} {
		w := ask{method: "GET", path: "/v1/config", as: "-", header: tc.header}.of(h)
		if w.Code != tc.status {
			t.Errorf("%s: %d %s", tc.name, w.Code, w.Body)
		}
	}
}

// There are only two 401 responses: one for missing credentials, and one for invalid credentials. Neither depends on
// why the credentials are invalid, or on the rest of the request.
func TestTwo401s(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.put(state.APIKeyKey(authn.HashKey(keyOf("old"))), encode(t, &state.APIKey{Id: "old", Groups: []string{"admin"}, ExpiresMs: 1}))
	s.put(state.APIKeyKey(authn.HashKey(keyOf("revoked"))), encode(t, &state.APIKey{Id: "revoked", Groups: []string{"admin"}, RevokedMs: 1}))
	s.giveKey("gone", "admin")
	s.revokeKey("gone")
	var mu sync.Mutex
	reasons := map[string]int{}
	h := s.node("n1", func(o *nodeOptions) {
		o.Events.AuthFailed = func(reason string) { mu.Lock(); reasons[reason]++; mu.Unlock() }
	})
	wants := map[bool]string{}
	for _, as := range []string{"-", "nobody", "old", "revoked", "gone"} {
		for _, a := range []ask{
			{method: "GET", path: "/v1/config"},
			{method: "GET", path: "/v1/config?warehouse=nowhere"},
			{method: "GET", path: "/v1/config?warehouse=%zz"},
			{method: "GET", path: "/v1/default/namespaces?pageSize=x"},
			{method: "POST", path: "/v1/default/namespaces", body: "junk"},
			{method: "POST", path: table, body: "junk", header: key("junk")},
			{method: "DELETE", path: table},
		} {
			a.as = as
			w := a.want(t, h, 401)
			missing := as == "-"
			if wants[missing] == "" {
				wants[missing] = w.Body.String()
			}
			if w.Body.String() != wants[missing] || w.Header().Get("WWW-Authenticate") != `Bearer realm="floeberg"` {
				t.Errorf("%s %s as %s: %v %s", a.method, a.path, as, w.Header(), w.Body)
			}
		}
	}
	if !strings.Contains(wants[true], "has no API key") || !strings.Contains(wants[false], "wrong, expired or revoked") {
		t.Errorf("got %v", wants)
	}
	if diff := cmp.Diff(map[string]int{"missing": 7, "unknown": 14, "expired": 7, "revoked": 7}, reasons); diff != "" {
		t.Error(diff)
	}
}

func TestPermissions(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	denied := map[string]bool{}
	s := newSite(t)
	h := s.node("n1", func(o *nodeOptions) {
		o.Events.Denied = func(action string) { mu.Lock(); denied[action] = true; mu.Unlock() }
	})
	createNamespace(t, h, "a")
	made := decode[loaded](t, ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200))
	created := ask{method: "POST", path: views, body: createViewBody("v", "select 1")}.want(t, h, 200)
	reads := []ask{
		{method: "GET", path: "/v1/config"}, {method: "GET", path: "/v1/default/namespaces"},
		{method: "GET", path: "/v1/default/namespaces?parent=a"},
		{method: "GET", path: "/v1/default/namespaces/a"}, {method: "HEAD", path: "/v1/default/namespaces/a"},
		{method: "GET", path: tables}, {method: "GET", path: table}, {method: "HEAD", path: table},
		{method: "POST", path: table + "/metrics", body: commitReport},
		{method: "POST", path: table + "/plan", body: `{}`}, {method: "POST", path: table + "/tasks", body: `{"plan-task":"1.0.9.e30"}`},
		{method: "GET", path: table + "/plan/1.0.9.e30"}, {method: "DELETE", path: table + "/plan/1.0.9.e30"},
		{method: "GET", path: views}, {method: "GET", path: view}, {method: "HEAD", path: view},
	}
	writes := []ask{
		{method: "POST", path: "/v1/default/namespaces", body: `{"namespace":["b"]}`},
		{method: "POST", path: "/v1/default/namespaces/a/properties", body: `{}`},
		{method: "POST", path: tables, body: createTableBody("u")},
		{method: "POST", path: table, body: setProperty("a", "b")},
		{method: "POST", path: transactions, body: transaction("t")},
		{method: "POST", path: renameTable, body: renameBody("t", "r")}, {method: "POST", path: renameTable, body: renameBody("r", "t")},
		{method: "POST", path: table + "/unregister"}, {method: "POST", path: register, body: registerBody("t", *made.MetadataLocation)},
		{method: "DELETE", path: table}, {method: "DELETE", path: tables + "/u"},
		{method: "POST", path: views, body: createViewBody("w", "select 1")},
		{method: "POST", path: view, body: newQuery("select 2")},
		{method: "POST", path: renameView, body: renameBody("v", "x")},
		{method: "DELETE", path: views + "/w"}, {method: "DELETE", path: views + "/x"},
		{method: "POST", path: registerView, body: registerBody("v", locationOf(t, created))}, {method: "DELETE", path: view},
		{method: "DELETE", path: "/v1/default/namespaces/a"},
	}
	s.giveKey("outsider", "nobodies")
	for _, a := range writes {
		a.as = "reader"
		a.wantError(t, h, 403, "ForbiddenException")
		// A caller that may not even see the resource gets "not found".
		for _, as := range []string{"auditor", "outsider"} {
			a.as = as
			a.wantError(t, h, 404, "NoSuchWarehouseException")
		}
	}
	for _, a := range reads {
		for _, as := range []string{"auditor", "outsider"} {
			a.as = as
			a.want(t, h, 404)
		}
		for _, as := range []string{"reader", "writer", "admin"} {
			a.as = as
			if w := a.of(h); w.Code >= 300 {
				t.Errorf("%s %s as %s: %d", a.method, a.path, as, w.Code)
			}
		}
	}
	for _, a := range writes {
		a.as = "writer"
		if w := a.of(h); w.Code >= 300 {
			t.Errorf("%s %s: %d %s", a.method, a.path, w.Code, w.Body)
		}
	}
	// Each route has its own action, except that HEAD shares the action of GET.
	if len(denied) != 22 {
		t.Errorf("denied: %v", denied)
	}
}

// A caller without read permission can't distinguish existing resources from missing ones.
func TestNoOracle(t *testing.T) {
	t.Parallel()
	h := newSite(t).node("n1")
	createNamespace(t, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)
	ask{method: "POST", path: views, body: createViewBody("v", "select 1")}.want(t, h, 200)
	for _, pair := range [][2]string{
		{table, tables + "/nothing"},
		{views, "/v1/default/namespaces/nothing/views"},
		{views + "/v", views + "/nothing"},
		{"/v1/default/namespaces/a", "/v1/default/namespaces/nothing"},
		{"/v1/default/namespaces?parent=a", "/v1/default/namespaces?parent=nothing"},
		{"/v1/config?warehouse=default", "/v1/config?warehouse=nowhere"},
	} {
		there := ask{method: "GET", path: pair[0], as: "auditor"}.want(t, h, 404)
		not := ask{method: "GET", path: pair[1], as: "auditor"}.want(t, h, 404)
		if there.Body.String() != strings.ReplaceAll(not.Body.String(), "nowhere", "default") {
			t.Errorf("%s: %s, %s: %s", pair[0], there.Body, pair[1], not.Body)
		}
	}
}

// A request in progress can't use a permission that has been revoked meanwhile.
func TestRightTakenAwayMeanwhile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	plain := s.node("n0")
	createNamespace(t, plain, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, plain, 200)
	var meanwhile func()
	h := s.node("n1", func(o *nodeOptions) {
		o.Catalog = spy{
			Catalog: o.Catalog,
			load:    func(context.Context) (*catalog.Table, error) { meanwhile(); return nil, nil },
			commit: func(context.Context, ledger.Change, catalog.CommitTable) (*catalog.Table, error) {
				meanwhile()
				return nil, nil
			},
		}
	})
	once := func(f func()) func() {
		var o sync.Once
		return func() { o.Do(f) }
	}
	load := ask{method: "GET", path: table, as: "w"}
	commit := ask{method: "POST", path: table, as: "w", body: setProperty("k", "v")}
	miss := ask{method: "GET", path: tables + "/nothing", as: "w"}
	for _, a := range []ask{load, commit, miss} {
		s.giveKey("w", "writer")
		meanwhile = once(func() { s.revokeKey("w") })
		a.wantError(t, h, 401, "NotAuthorizedException")

		s.giveKey("w", "writer")
		meanwhile = once(func() { s.giveKey("w", "auditor") })
		a.wantError(t, h, 404, "NoSuchWarehouseException")
	}
	// A request in progress also fails if a policy change revokes its permission.
	harmless := map[string]string{"": cedar.DefaultText, "default": ""}
	for scope, text := range harmless {
		for _, a := range []ask{load, commit, miss} {
			s.giveKey("w", "writer")
			meanwhile = once(func() { s.PutPolicies(scope, `forbid (principal, action, resource);`) })
			a.want(t, h, 404)
			s.PutPolicies(scope, text)
		}
	}
	// If the policy change preserves the permission, the request is authorized again and succeeds.
	for scope, text := range harmless {
		for _, a := range []ask{load, commit} {
			meanwhile = once(func() { s.PutPolicies(scope, text) })
			a.want(t, h, 200)
		}
	}
	for _, a := range []ask{load, commit} {
		s.giveKey("w", "writer")
		meanwhile = once(func() { s.giveKey("w", "admin") })
		a.want(t, h, 200)
	}
	// If the permissions keep changing, the client is asked to retry, and nothing is committed.
	meanwhile = func() { s.giveKey("w", "admin") }
	commit.header = key(uuid.NewString())
	for _, a := range []ask{load, commit} {
		if w := a.want(t, h, 503); w.Header().Get("Retry-After") != "1" {
			t.Errorf("%v", w.Header())
		}
	}
	// The node does not store the 503 as the response for the Idempotency-Key, so the retry can succeed.
	meanwhile = func() {}
	commit.want(t, h, 200)
	// A stale read does not wait for a read index, so it misses a concurrent revocation.
	s.giveKey("w", "writer")
	meanwhile = once(func() { s.revokeKey("w") })
	load.header = http.Header{"Floeberg-Consistency": {"stale"}}
	load.want(t, h, 200)
	// A bounded read limits the staleness of its permissions too, so this read notices the revocation.
	s.giveKey("w", "writer")
	meanwhile = once(func() { s.revokeKey("w") })
	load.header = http.Header{"Floeberg-Consistency": {"bounded"}}
	load.wantError(t, h, 401, "NotAuthorizedException")
}

type brokenAuthn struct{ authn.Off }

func (brokenAuthn) Authenticate(context.Context, authn.Credentials) (authz.Principal, error) {
	return authz.Principal{}, errors.Join(authn.ErrUnavailable, errors.New("no leader at 10.0.0.1"))
}

// Java clients never retry after a 401, so the node returns 503 if it can't check the credentials now.
func TestAuthenticationUnavailable(t *testing.T) {
	t.Parallel()
	h := newSite(t).node("n1", func(o *nodeOptions) { o.Authenticator = brokenAuthn{} })
	w := ask{method: "GET", path: "/v1/config"}.want(t, h, 503)
	if w.Header().Get("Retry-After") == "" {
		t.Error("no Retry-After")
	}
}

func TestAuthenticationOff(t *testing.T) {
	t.Parallel()
	h := newSite(t).node("n1", func(o *nodeOptions) { o.Authenticator = authn.Off{} })
	ask{method: "POST", path: "/v1/default/namespaces", as: "-", body: `{"namespace":["a"]}`}.want(t, h, 200)
	ask{method: "GET", path: "/v1/config", as: "nobody"}.want(t, h, 200)
}

func TestProbesNeedNoKey(t *testing.T) {
	t.Parallel()
	var unready error
	h := newSite(t).node("n1", func(o *nodeOptions) {
		o.Ready = func() error { return unready }
		o.Metrics = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("up 1\n")) })
	})
	for _, method := range []string{"GET", "HEAD"} {
		ask{method: method, path: "/health", as: "-"}.want(t, h, 200)
		ask{method: method, path: "/ready", as: "-"}.want(t, h, 200)
	}
	unready = errors.New("this node is draining")
	ask{method: "GET", path: "/health", as: "-"}.want(t, h, 200)
	body := ask{method: "GET", path: "/ready", as: "-"}.wantError(t, h, 503, "ServiceUnavailableException")
	if body.Error.Message != "not ready: this node is draining" {
		t.Errorf("%q", body.Error.Message)
	}
	if w := (ask{method: "GET", path: "/metrics", as: "-"}).want(t, h, 200); w.Body.String() != "up 1\n" {
		t.Errorf("%q", w.Body)
	}
}

func TestRequestIDs(t *testing.T) {
	t.Parallel()
	var seen string
	h := newSite(t).node("n1", func(o *nodeOptions) {
		o.Catalog = spy{Catalog: o.Catalog, load: func(ctx context.Context) (*catalog.Table, error) {
			seen = cluster.RequestID(ctx)
			return nil, nil
		}}
	})
	w := ask{method: "GET", path: table, header: http.Header{"X-Request-Id": {"job-7/step:1"}}}.want(t, h, 404)
	if w.Header().Get("X-Request-Id") != "job-7/step:1" || seen != "job-7/step:1" {
		t.Errorf("%v, %q", w.Header(), seen)
	}
	for _, path := range []string{"/nowhere", "/health", "/v1/config", table} {
		w := ask{method: "GET", path: path, header: http.Header{"X-Request-Id": {"not sane\n"}}}.of(h)
		if id := w.Header().Get("X-Request-Id"); len(id) != 36 {
			t.Errorf("%s: %q", path, id)
		}
	}
}
