package authz_test

import (
	"errors"
	"testing"

	"github.com/floeberg/floeberg/authz"
)

// lacking is a checker that denies one permission.
type lacking struct {
	action authz.Action
	on     authz.Resource
}

func (l lacking) Decide(action authz.Action, on authz.Resource) (authz.Decision, error) {
	return authz.Decision{Allowed: action != l.action || !on.Is(l.on)}, nil
}

func (l lacking) Require(action authz.Action, on authz.Resource, _ bool) (authz.Decision, error) {
	decision, err := l.Decide(action, on)
	if !decision.Allowed {
		err = authz.ErrDenied
	}
	return decision, err
}

func (lacking) RequireUnrestricted(authz.Resource) error { return nil }

// This test checks the entries of the map "permissions" that the tests in api/admin can't reach. In those tests, an earlier step refuses the
// request: either the route's own check, or the search for the object in the history.
func TestTableDoesNotRelyOnEarlierChecks(t *testing.T) {
	t.Parallel()
	named := func(kind authz.Kind, name string) authz.Resource {
		return authz.Resource{Kind: kind, Warehouse: "w", Namespace: []string{"a"}, Name: name}
	}
	namespace, table, view := named(authz.KindNamespace, ""), named(authz.KindTable, "t"), named(authz.KindView, "v")
	for _, tc := range []struct {
		change authz.Change
		needs  lacking
	}{
		{authz.OpCreate.On(namespace.Parent()), lacking{authz.ActionCreateWarehouse, authz.Resource{Kind: authz.KindCluster}}},
		{authz.OpCreate.On(view), lacking{authz.ActionCreateView, namespace}},
		{authz.OpRegister.On(table), lacking{authz.ActionRegisterTable, namespace}},
		{authz.OpRegister.On(view), lacking{authz.ActionRegisterView, namespace}},
		{authz.OpRestore.On(namespace), lacking{authz.ActionLoadNamespace, namespace}},
		{authz.OpRestore.On(table), lacking{authz.ActionLoadTable, table}},
		{authz.OpRestore.On(view), lacking{authz.ActionLoadView, view}},
		{authz.OpRestore.Move(table, named(authz.KindTable, "x")), lacking{authz.ActionLoadTable, table}},
		{authz.OpRestore.Move(view, named(authz.KindView, "x")), lacking{authz.ActionLoadView, view}},
	} {
		if with, without := tc.change.Check(lacking{}), tc.change.Check(tc.needs); with != nil || !errors.Is(without, authz.ErrDenied) {
			t.Errorf("%v: %v with %s, %v without it", tc.change, with, tc.needs.action, without)
		}
	}
}

func TestUndeclaredOperationIsDenied(t *testing.T) {
	t.Parallel()
	if err := authz.OpPurge.On(authz.Resource{Kind: authz.KindView}).Check(lacking{}); !errors.Is(err, authz.ErrDenied) {
		t.Errorf("got %v", err)
	}
}
