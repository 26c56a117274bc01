package authorizer_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/authorizer"
	"github.com/floeberg/floeberg/fsm/state"
)

// changes counts the changes of all fake states. It stands in for a node's PermissionsVersion.
var changes atomic.Uint64

// fakeState is the state of one node.
type fakeState struct {
	rows               map[string]state.Value
	permissionsVersion uint64
	err                error
	open               atomic.Int64
}

func (n *fakeState) view(context.Context) (*state.View, error) {
	if n.err != nil {
		return nil, n.err
	}
	n.open.Add(1)
	v := state.NewView(n, 1, 1000, func() { n.open.Add(-1) })
	v.PermissionsVersion = n.permissionsVersion
	return v, nil
}

func (n *fakeState) Get(key []byte) (state.Value, bool, error) {
	v, ok := n.rows[string(key)]
	return v, ok, nil
}

func (n *fakeState) Scan(state.KeyRange, func([]byte, state.Value) bool) error { return nil }

func (n *fakeState) put(t *testing.T, key []byte, revision uint64, rec proto.Message) {
	t.Helper()
	data, err := state.Encode(rec)
	if err != nil {
		t.Fatal(err)
	}
	if n.rows == nil {
		n.rows = map[string]state.Value{}
	}
	n.rows[string(key)] = state.Value{Data: data, Revision: revision}
	n.permissionsVersion = changes.Add(1)
}

// policies puts a scope's policies into the state.
func (n *fakeState) policies(t *testing.T, scope, text string, revision uint64) {
	t.Helper()
	n.put(t, state.PolicyVersionKey(scope, revision), revision, &state.PolicyVersion{Version: revision, Text: text})
	n.put(t, state.PolicySetKey(scope), revision, &state.PolicySet{Version: revision})
}

func newAuthorizer(t *testing.T, local, current *fakeState) *authorizer.Authorizer {
	t.Helper()
	j, err := authorizer.New(authorizer.Options{
		Local: local.view, MonotonicView: local.view, Current: current.view, NowMs: func() uint64 { return 1_700_000_000_000 },
		DefaultWarehouse: func() string { return "prod" }, Logger: slog.New(slog.DiscardHandler), ConfirmTimeout: time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if local.open.Load() != 0 || current.open.Load() != 0 {
			t.Errorf("%d and %d views were not closed", local.open.Load(), current.open.Load())
		}
	})
	return j
}

func load(group, warehouse string) authz.Request {
	return authz.Request{
		Principal: authz.Principal{ID: "u", Groups: []string{group}}, Action: authz.ActionLoadTable,
		Resource: authz.Resource{Kind: authz.KindTable, Warehouse: warehouse, Namespace: []string{"a"}, Name: "t"},
	}
}

const (
	onlyG  = `@id("g") permit (principal in Floeberg::Group::"g", action, resource);`
	nobody = `@id("no") forbid (principal, action, resource);`
)

func TestAuthorizerUsesCurrentPolicies(t *testing.T) {
	t.Parallel()
	n := &fakeState{}
	j := newAuthorizer(t, n, n)
	ask := func(group, warehouse string) authz.Decision {
		t.Helper()
		decision, err := j.Authorize(t.Context(), load(group, warehouse), true)
		if err != nil {
			t.Fatal(err)
		}
		return decision
	}
	if r := ask("reader", "prod"); !r.Allowed || !slices.Equal(r.Policies, []string{"cluster/reader"}) || len(r.ReadSet) != 3 || r.Versions[""] != 0 {
		t.Errorf("with none: %+v", r)
	}
	for _, e := range ask("reader", "prod").ReadSet {
		if e.Revision != 0 {
			t.Errorf("%+v, and there is none", e)
		}
	}
	n.policies(t, "", onlyG, 7)
	if r := ask("reader", "prod"); r.Allowed || r.Missing == nil || r.Missing.Kind != authz.KindWarehouse {
		t.Errorf("the ready-made ones still hold: %+v", r)
	}
	if r := ask("g", "prod"); !r.Allowed || !slices.Equal(r.Policies, []string{"cluster/g"}) || r.ReadSet[0].Revision != 7 || r.Versions[""] != 7 {
		t.Errorf("%+v", r)
	}
	// An empty name selects the default warehouse.
	n.policies(t, "prod", nobody, 9)
	for _, warehouse := range []string{"prod", ""} {
		if r := ask("g", warehouse); r.Allowed || !slices.Equal(r.Policies, []string{"warehouse/prod/no"}) || r.Versions["prod"] != 9 {
			t.Errorf("%q: %+v", warehouse, r)
		}
	}
	if r := ask("g", "test"); !r.Allowed {
		t.Errorf("another warehouse: %+v", r)
	}
	n.policies(t, "prod", "", 11)
	if r := ask("g", "prod"); !r.Allowed {
		t.Errorf("an empty set: %+v", r)
	}
}

// Policies that can't be used allow nothing, and don't stop the node.
func TestPoliciesThatCantBeRead(t *testing.T) {
	t.Parallel()
	for _, scope := range []string{"", "prod"} {
		for name, spoil := range map[string]func(n *fakeState){
			"no policies": func(n *fakeState) { n.policies(t, scope, "permit (", 3) },
			"no text":     func(n *fakeState) { n.put(t, state.PolicySetKey(scope), 3, &state.PolicySet{Version: 3}) },
		} {
			n := &fakeState{}
			spoil(n)
			j := newAuthorizer(t, n, n)
			for range 2 {
				r, err := j.Authorize(t.Context(), load("admin", "prod"), true)
				if err != nil || r.Allowed || len(r.Failures) != 1 {
					t.Errorf("%s of %q: %+v %v", name, scope, r, err)
				}
			}
			f, _, err := j.Filter(t.Context(), load("admin", "prod"), authz.KindTable)
			if err != nil || f.Allows("t") {
				t.Errorf("%s of %q: the filter lets through, or %v", name, scope, err)
			}
			n.policies(t, scope, `permit (principal, action, resource);`, 5)
			if r, err := j.Authorize(t.Context(), load("admin", "prod"), true); err != nil || !r.Allowed {
				t.Errorf("mended: %+v %v", r, err)
			}
		}
	}
}

// A denial is confirmed against the current state, unless the request allows a stale read.
func TestADenialIsOfTheCurrentState(t *testing.T) {
	t.Parallel()
	local, current := &fakeState{}, &fakeState{}
	local.policies(t, "", nobody, 3)
	current.policies(t, "", onlyG, 5)
	j := newAuthorizer(t, local, current)
	if r, err := j.Authorize(t.Context(), load("g", "prod"), true); err != nil || !r.Allowed || r.ReadSet[0].Revision != 5 {
		t.Errorf("given on another node: %+v %v", r, err)
	}
	if r, err := j.Authorize(t.Context(), load("g", "prod"), false); err != nil || r.Allowed {
		t.Errorf("by the past, as asked for: %+v %v", r, err)
	}
	// The local state still has the older policies, but the denial is based on the current ones.
	if r, err := j.Authorize(t.Context(), load("h", "prod"), true); err != nil || r.Allowed || r.ReadSet[0].Revision != 5 {
		t.Errorf("%+v %v", r, err)
	}
	asks := load("h", "prod")
	asks.Principal.ReadSet = []authz.KeyRevision{{Key: []byte("\x18key"), Revision: 2}}
	if _, err := j.Authorize(t.Context(), asks, true); !errors.Is(err, authn.ErrChanged) {
		t.Errorf("who asks has changed: %v", err)
	}
	current.err = errors.New("no leader")
	if r, err := j.Authorize(t.Context(), load("h", "prod"), true); !errors.Is(err, authn.ErrUnavailable) || r.Allowed {
		t.Errorf("without a leader: %+v %v", r, err)
	}
	local.err = errors.New("closed")
	if _, err := j.Authorize(t.Context(), load("h", "prod"), true); !errors.Is(err, authn.ErrUnavailable) {
		t.Errorf("without a state: %v", err)
	}
	if _, _, err := j.Filter(t.Context(), load("h", "prod"), authz.KindTable); !errors.Is(err, authn.ErrUnavailable) {
		t.Errorf("without a state: %v", err)
	}
}

// The read set of an allowed request covers the policy sets that decided the request, and also the policy sets that did not exist yet.
func TestRecheck(t *testing.T) {
	t.Parallel()
	n := &fakeState{}
	j := newAuthorizer(t, n, n)
	decision, err := j.Authorize(t.Context(), load("admin", "prod"), true)
	if err != nil {
		t.Fatal(err)
	}
	if err := j.Recheck(t.Context(), decision.ReadSet); err != nil {
		t.Errorf("nothing changed: %v", err)
	}
	n.policies(t, "prod", "", 4)
	if err := j.Recheck(t.Context(), decision.ReadSet); !errors.Is(err, authn.ErrChanged) {
		t.Errorf("there are some now: %v", err)
	}
	if decision, err = j.Authorize(t.Context(), load("admin", "prod"), true); err != nil {
		t.Fatal(err)
	}
	if err := j.Recheck(t.Context(), decision.ReadSet); err != nil {
		t.Errorf("nothing changed: %v", err)
	}
	n.policies(t, "prod", "", 6)
	if err := j.Recheck(t.Context(), decision.ReadSet); !errors.Is(err, authn.ErrChanged) {
		t.Errorf("others now: %v", err)
	}
	delete(n.rows, string(state.PolicySetKey("prod")))
	n.permissionsVersion = changes.Add(1)
	if err := j.Recheck(t.Context(), decision.ReadSet); !errors.Is(err, authn.ErrChanged) {
		t.Errorf("none any more: %v", err)
	}
	n.err = errors.New("closed")
	if err := j.Recheck(t.Context(), decision.ReadSet); !errors.Is(err, authn.ErrUnavailable) {
		t.Errorf("without a state: %v", err)
	}
	if err := j.Recheck(t.Context(), nil); err != nil {
		t.Errorf("of nothing: %v", err)
	}
}

// A denial reveals the existence of a resource only if the principal may see that resource.
func TestWhatADenialSaysIsMissing(t *testing.T) {
	t.Parallel()
	const text = `
		permit (principal == Floeberg::User::"u", action == Floeberg::Action::"GetConfig", resource == Floeberg::Warehouse::"prod");
		permit (principal == Floeberg::User::"u", action in [Floeberg::Action::"LoadNamespace", Floeberg::Action::"LoadTable", Floeberg::Action::"LoadView"], resource in Floeberg::Namespace::"prod/seen");`
	n := &fakeState{}
	n.policies(t, "", text, 1)
	j := newAuthorizer(t, n, n)
	at := func(kind authz.Kind, warehouse string, path ...string) authz.Resource {
		r := authz.Resource{Kind: kind, Warehouse: warehouse}
		if kind == authz.KindTable || kind == authz.KindView {
			r.Name, path = path[len(path)-1], path[:len(path)-1]
		}
		r.Namespace = path
		return r
	}
	for _, tc := range []struct {
		action authz.Action
		on     authz.Resource
		want   string
	}{
		{"ManageCluster", at(authz.KindCluster, ""), ""},
		{"ManagePolicies", at(authz.KindPolicySet, ""), ""},
		{"ManagePolicies", at(authz.KindPolicySet, "prod"), ""},
		{"ManagePolicies", at(authz.KindPolicySet, "test"), "warehouse test"},
		{"ManageWarehouse", at(authz.KindWarehouse, "prod"), ""},
		{"ManageWarehouse", at(authz.KindWarehouse, ""), ""},
		{"ManageWarehouse", at(authz.KindWarehouse, "test"), "warehouse test"},
		{"CreateTable", at(authz.KindNamespace, "prod", "seen"), ""},
		{"CreateTable", at(authz.KindNamespace, "prod", "seen", "below"), ""},
		{"CreateTable", at(authz.KindNamespace, "prod", "hidden"), "namespace hidden"},
		{"CreateTable", at(authz.KindNamespace, "test", "seen"), "warehouse test"},
		{"DropTable", at(authz.KindTable, "prod", "seen", "t"), ""},
		{"DropTable", at(authz.KindTable, "prod", "hidden", "t"), "table hidden.t"},
		{"DropTable", at(authz.KindTable, "test", "seen", "t"), "warehouse test"},
		{"DropView", at(authz.KindView, "prod", "hidden", "v"), "view hidden.v"},
	} {
		decision, err := j.Authorize(t.Context(), authz.Request{Principal: authz.Principal{ID: "u"}, Action: tc.action, Resource: tc.on}, true)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if decision.Missing != nil {
			got = decision.Missing.String()
		}
		if decision.Allowed || got != tc.want {
			t.Errorf("%s on %s: %q is missing, want %q", tc.action, tc.on, got, tc.want)
		}
	}
}

// The bootstrap admin can always fix the policies, even if the policies forbid that. This exception gives no other permission.
func TestBreakGlass(t *testing.T) {
	t.Parallel()
	for _, text := range []string{nobody, "permit ("} {
		n := &fakeState{}
		n.policies(t, "", text, 1)
		j := newAuthorizer(t, n, n)
		for action, want := range map[authz.Action]bool{authz.ActionShowPolicies: true, authz.ActionManagePolicies: true, authz.ActionManageCluster: false} {
			r := authz.Request{Principal: authz.Principal{ID: "u", BreakGlass: true}, Action: action, Resource: authz.Resource{Kind: authz.KindPolicySet}}
			if decision, err := j.Authorize(t.Context(), r, true); err != nil || decision.Allowed != want {
				t.Errorf("%s: %+v %v", action, decision, err)
			}
		}
		r := load("admin", "prod")
		r.Principal.BreakGlass = true
		if decision, err := j.Authorize(t.Context(), r, true); err != nil || decision.Allowed {
			t.Errorf("data: %+v %v", decision, err)
		}
	}
}

func TestNewWantsItsParts(t *testing.T) {
	t.Parallel()
	if _, err := authorizer.New(authorizer.Options{}); err == nil || !strings.Contains(err.Error(), "required") {
		t.Errorf("%v", err)
	}
}
