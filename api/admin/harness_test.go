package admin_test

import (
	"context"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// newNode is a node of a new site that serves operators and clients.
func newNode(t testing.TB) (*apitest.Site, http.Handler) {
	t.Helper()
	s := apitest.NewSite(t)
	return s, node(s, "n1")
}

// node is one more node of a site.
func node(s *apitest.Site, id string) http.Handler {
	s.T.Helper()
	return handler(s, s.Options(id), s.Catalog(), policy.Options{ReadRestrictions: true})
}

func handler(s *apitest.Site, opts serve.Options, c *catalog.Catalog, allowed policy.Options) http.Handler {
	s.T.Helper()
	protocol, err := rest.Routes(rest.Options{Catalog: c, History: c.History})
	if err != nil {
		s.T.Fatal(err)
	}
	keys, err := identity.NewKeys(s.Ledger(), authn.MintKey)
	if err != nil {
		s.T.Fatal(err)
	}
	routes, err := admin.Routes(admin.Options{Catalog: c, History: c.History, Maintenance: s.Maintenance(c), Cluster: &fakeCluster{}, Keys: keys, Grants: &grant.Grants{Ledger: s.Ledger()}, Policies: policies(s, allowed), Warehouses: s.Warehouses(), Tasks: s.Tasks(), Search: search.New(s.Ledger(), 1<<20)})
	if err != nil {
		s.T.Fatal(err)
	}
	return s.Handler(opts, append(protocol, routes...))
}

func policies(s *apitest.Site, allowed policy.Options) *policy.Policies {
	s.T.Helper()
	p, err := policy.New(s.Ledger(), allowed)
	if err != nil {
		s.T.Fatal(err)
	}
	return p
}

// These are for nodes that get no request for them.
var (
	noKeys       = &identity.Keys{}
	noPolicies   = &policy.Policies{}
	noWarehouses = &warehouse.Warehouses{}
	noSearch     = &search.Index{}
)

// slowNode has few places, and calls wait ahead of each read of the object store.
func slowNode(s *apitest.Site, id string, places int, wait func()) http.Handler {
	s.T.Helper()
	opts := s.Options(id)
	opts.MaxRequests = places
	return handler(s, opts, s.Catalog(func(o *catalog.Options) { o.Stores = slowStore{s.Store, wait}.of }), policy.Options{})
}

type slowStore struct {
	metadata.Store
	wait func()
}

func (s slowStore) of(context.Context, string) (metadata.Store, error) { return s, nil }

func (s slowStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	s.wait()
	return s.Store.Get(ctx, location, maxBytes)
}
