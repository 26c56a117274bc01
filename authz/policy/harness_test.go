package policy_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// These are policy texts for the cluster's scope.
const (
	adminsMay = `@id("admin")
permit (principal in Floeberg::Group::"admin", action, resource);
`
	readersToo = adminsMay + `@id("reader")
permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource);
`
	nobodyMay = `@id("closed")
forbid (principal, action, resource);
`
)

var (
	ann      = policy.By{Principal: authz.Principal{ID: "key-ann", Name: "ann", Groups: []string{"admin"}, AuthMethod: authz.AuthKey}}
	breaking = policy.By{Principal: authz.Principal{ID: "key-root", Name: "bootstrap", BreakGlass: true, AuthMethod: authz.AuthKey}}
)

// harness manages the policies of a test cluster with the warehouses "default" and "other".
type harness struct {
	*policy.Policies
	t    *testing.T
	site *apitest.Site
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	site := apitest.NewSite(t)
	p, err := policy.New(site.Ledger(), policy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return &harness{Policies: p, t: t, site: site}
}

func (o *harness) state(see func(*state.View)) {
	o.t.Helper()
	v, err := o.site.Log.State()
	if err != nil {
		o.t.Fatal(err)
	}
	defer v.Close()
	see(v)
}

func change(by policy.By) ledger.Change { return ledger.Change{Principal: by.Principal.ID} }

// idempotentChange is a change under an Idempotency-Key.
func idempotentChange(by policy.By, key string) ledger.Change {
	ch := change(by)
	ch.Key, ch.Fingerprint = key, []byte("the same request")
	return ch
}

func (o *harness) putPolicy(q policy.Put) *policy.Version {
	o.t.Helper()
	v, err := o.Put(o.t.Context(), change(ann), ann, q)
	if err != nil {
		o.t.Fatal(err)
	}
	return v
}

func (o *harness) inForce(scope string) *policy.Version {
	o.t.Helper()
	v, err := o.Get(o.t.Context(), ledger.Read{}, scope, nil)
	if err != nil {
		o.t.Fatal(err)
	}
	return v
}

func (o *harness) history(scope string) []*policy.Version {
	o.t.Helper()
	list, err := o.History(o.t.Context(), ledger.Read{}, scope, ledger.Page{Paged: true})
	if err != nil {
		o.t.Fatal(err)
	}
	return list.Versions
}

// numbers returns the version numbers of a list.
func numbers(list []*policy.Version) []uint64 {
	out := []uint64{}
	for _, v := range list {
		out = append(out, v.Number)
	}
	return out
}

// checkRefusal fails the test unless err has the given kind and contains the given text.
func checkRefusal(t *testing.T, err error, kind ledger.Kind, says string) {
	t.Helper()
	if ledger.KindOf(err) != kind || !strings.Contains(err.Error(), says) {
		t.Errorf("got %v (%q), want %s and %q", err, ledger.KindOf(err), kind, says)
	}
}

func checkEqual[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got)\n%s", what, diff)
	}
}

func number(n uint64) *uint64 { return &n }

// unavailable is a log that has no leader.
type unavailable struct{ ledger.Log }

func (unavailable) View(context.Context, cluster.Consistency, time.Duration) (*state.View, error) {
	return nil, cluster.ErrUnavailable
}
