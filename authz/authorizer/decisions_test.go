package authorizer_test

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authorizer"
	"github.com/floeberg/floeberg/fsm/state"
	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

// An authorizer that caches decisions returns the same results as one without a cache, after any sequence of changes.
func TestCachedDecisions(t *testing.T) {
	t.Parallel()
	// The requests differ from each other in only one attribute at a time. The policies depend on these attributes.
	principals := []authz.Principal{
		{ID: "u"}, {ID: "v"}, {ID: "u", Groups: []string{"g"}}, {ID: "u", Groups: []string{"h"}}, {ID: "u", Tenant: "g"},
		{ID: "u", Name: "g"}, {ID: "u", Type: authz.TypeService}, {ID: "u", BreakGlass: true},
	}
	resources := []authz.Resource{
		{Kind: authz.KindTable, Warehouse: "prod", Namespace: []string{"a"}, Name: "t"},
		{Kind: authz.KindTable, Warehouse: "prod", Namespace: []string{"a", "b"}, Name: "t"},
		{Kind: authz.KindView, Warehouse: "prod", Namespace: []string{"a"}, Name: "t"},
		{Kind: authz.KindTable, Warehouse: "test", Namespace: []string{"a"}, Name: "t"},
		{Kind: authz.KindPolicySet, Warehouse: "prod"},
	}
	contexts := []authz.Context{
		{}, {Access: authz.AccessWrite}, {Source: netip.MustParseAddr("10.1.2.3")}, {ReferencedBy: resources[2:3]}, {Time: time.UnixMilli(1)},
	}
	policies := []string{
		"", nobody, onlyG,
		`permit (principal == Floeberg::User::"u", action == Floeberg::Action::"LoadTable", resource);`,
		`permit (principal, action, resource) when { principal.name == "g" || principal.type == "service" };`,
		`permit (principal in Floeberg::Tenant::"g", action, resource in Floeberg::Namespace::"prod/a");`,
		`permit (principal, action, resource) when { context.access == "write" };`,
		`permit (principal, action, resource); forbid (principal, action, resource) when { context.source_ip.isInRange(ip("10.0.0.0/8")) };`,
		`permit (principal, action, resource) unless { context.time < datetime("2000-01-01") };`,
		`permit (principal, action, resource); forbid (principal, action, resource) when { context.referenced_by.contains(Floeberg::View::"prod/a/t") };`,
	}
	rapid.Check(t, func(r *rapid.T) {
		n := &fakeState{}
		withCache := newAuthorizer(t, n, n)
		uncached := func(ctx context.Context) (*state.View, error) {
			v, err := n.view(ctx)
			v.PermissionsVersion = 0
			return v, err
		}
		without, err := authorizer.New(authorizer.Options{
			Local: uncached, MonotonicView: uncached, Current: uncached, NowMs: func() uint64 { return 1_700_000_000_000 },
			DefaultWarehouse: func() string { return "prod" },
		})
		if err != nil {
			r.Fatal(err)
		}
		revision := uint64(0)
		for range 20 {
			if rapid.IntRange(0, 5).Draw(r, "change") == 0 {
				revision++
				n.policies(t, rapid.SampledFrom([]string{"", "prod"}).Draw(r, "scope"), rapid.SampledFrom(policies).Draw(r, "policies"), revision)
			}
			request := authz.Request{
				Principal: rapid.SampledFrom(principals).Draw(r, "principal"),
				Action:    rapid.SampledFrom([]authz.Action{authz.ActionLoadTable, authz.ActionCommitTable, authz.ActionShowPolicies}).Draw(r, "action"),
				Resource:  rapid.SampledFrom(resources).Draw(r, "resource"),
				Context:   rapid.SampledFrom(contexts).Draw(r, "context"),
			}
			got, err := withCache.Authorize(r.Context(), request, false)
			if err != nil {
				r.Fatal(err)
			}
			want, err := without.Authorize(r.Context(), request, false)
			if err != nil {
				r.Fatal(err)
			}
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.IgnoreFields(authz.KeyRevision{}, "PermissionsVersion")); diff != "" {
				r.Fatalf("%+v (-without cache +with)\n%s", request, diff)
			}
		}
	})
}
