// Package admintest helps to test packages through the management API. It adds nodes, sample objects and fakes to apitest.
package admintest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// NewNode returns a new site, and a node of it that serves the Iceberg REST API and the management API.
func NewNode(t testing.TB) (*apitest.Site, http.Handler) {
	t.Helper()
	s := apitest.NewSite(t)
	return s, Node(s, "n1")
}

// Node adds a node to a site, and returns its HTTP handler.
func Node(s *apitest.Site, id string) http.Handler {
	s.T.Helper()
	return Handler(s, s.Options(id), s.Catalog(), policy.Options{ReadRestrictions: true})
}

// Handler is like Node, but uses the given options and catalog.
func Handler(s *apitest.Site, opts serve.Options, c *catalog.Catalog, allowed policy.Options) http.Handler {
	s.T.Helper()
	protocol, err := rest.Routes(rest.Options{Catalog: c, History: c.History})
	if err != nil {
		s.T.Fatal(err)
	}
	return s.Handler(opts, append(protocol, Routes(s.T, Options(s, c, allowed))...))
}

// Options returns the required options of the management API. Only the cluster is a fake.
func Options(s *apitest.Site, c *catalog.Catalog, allowed policy.Options) admin.Options {
	s.T.Helper()
	keys, err := identity.NewKeys(s.Ledger(), authn.MintKey)
	if err != nil {
		s.T.Fatal(err)
	}
	policies, err := policy.New(s.Ledger(), allowed)
	if err != nil {
		s.T.Fatal(err)
	}
	return admin.Options{
		Catalog: c, History: c.History, Maintenance: s.Maintenance(c), Cluster: &FakeCluster{},
		Keys: keys, Grants: &grant.Grants{Ledger: s.Ledger()}, Policies: policies,
		Warehouses: s.Warehouses(), Tasks: s.Tasks(), Search: search.New(s.Ledger(), 1<<20),
	}
}

// Routes returns the routes of the management API.
func Routes(t testing.TB, opts admin.Options) []serve.Route {
	t.Helper()
	routes, err := admin.Routes(opts)
	if err != nil {
		t.Fatal(err)
	}
	return routes
}

// JSON encodes the body of a request.
func JSON(t testing.TB, body any) string {
	t.Helper()
	data, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// JSONRequest returns a request with a JSON body, or without a body if body is nil.
func JSONRequest(t testing.TB, as, method, path string, body any) apitest.Ask {
	t.Helper()
	a := apitest.Ask{Method: method, Path: path, As: as}
	if body != nil {
		a.Body = JSON(t, body)
	}
	return a
}

// StatusWithKey sends a request with the given API key, and returns the status of the response.
func StatusWithKey(h http.Handler, key, method, path string) int {
	r := httptest.NewRequest(method, path, nil)
	r.Header.Set("X-API-Key", key)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Code
}
