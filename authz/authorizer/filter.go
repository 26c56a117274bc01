package authorizer

import (
	"context"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
)

// Filter returns a filter for listing the children of r.Resource that have the given kind. It also returns the
// filter's read set.
func (a *Authorizer) Filter(ctx context.Context, r authz.Request, kind authz.Kind) (authz.Filter, []authz.KeyRevision, error) {
	v, err := a.opts.Local(ctx)
	if err != nil {
		return nil, nil, unavailable(err)
	}
	defer v.Close()
	a.setDefaults(&r)
	found, err := a.policySets(v, r.Resource.Warehouse)
	if err != nil {
		return nil, nil, err
	}
	if found.broken {
		return denyAll{}, found.readSet, nil
	}
	f := &filter{authorizer: a, sets: found.sets, request: r, kind: kind}
	if err := f.readGrants(v); err != nil {
		return nil, nil, unavailable(err)
	}
	return f, found.readSet, nil
}

// filter decides which entries of a listing are visible. It reads grants and labels from the same state as the listing, so grants
// and labels need not be in the read set.
type filter struct {
	*cedar.Filter
	authorizer *Authorizer
	sets       cedar.Sets
	request    authz.Request
	kind       authz.Kind
	// permissionsVersion is the [state.View.PermissionsVersion] of the state that the grants are from.
	permissionsVersion uint64
}

func (f *filter) readGrants(v *state.View) error {
	grants := &authz.GrantReader{View: v}
	f.sets.Grants, f.permissionsVersion = grants, v.PermissionsVersion
	f.Filter = f.sets.Filter(f.request, f.kind)
	return grants.Err
}

// AllowsAllTables implements authz.UniformFilter.
func (f *filter) AllowsAllTables(ctx context.Context) bool {
	if all := f.kind == authz.KindTable && f.AllowsAll(); !all || f.request.Action != authz.ActionLoadTable {
		return all
	}
	v, err := f.authorizer.opts.Local(ctx)
	if err != nil {
		return false
	}
	defer v.Close()
	reached, err := authz.AnyFilterReaches(v, f.request.Resource, &f.request.Principal)
	return err == nil && !reached && v.PermissionsVersion == f.permissionsVersion
}

// AllowsTablesBelow implements authz.TreeFilter.
func (f *filter) AllowsTablesBelow(ctx context.Context, action authz.Action) func(top string) bool {
	none := func(string) bool { return false }
	v, err := f.authorizer.opts.Local(ctx)
	if err != nil {
		return none
	}
	defer v.Close()
	r, sets := f.request, f.sets
	r.Action, sets.Grants = action, &authz.GrantReader{View: v}
	if v.PermissionsVersion != f.permissionsVersion || !sets.AllowsAllTablesOf(r) {
		return none
	}
	filtered := map[string]bool{}
	if action == authz.ActionLoadTable {
		if filtered, err = authz.FilteredTops(v, r.Resource.Warehouse, &r.Principal); err != nil || filtered[""] {
			return none
		}
	}
	return func(top string) bool { return !filtered[top] }
}

// SetState implements ledger.StateFilter.
func (f *filter) SetState(v *state.View) {
	if v.PermissionsVersion == 0 || v.PermissionsVersion != f.permissionsVersion {
		_ = f.readGrants(v) // a grant that can't be read permits nothing, and the listing fails in the same state
	}
	if !f.sets.UseLabels() {
		return
	}
	f.Labels = func(name string) *state.Labels {
		labels, _, err := v.Labels(f.request.Resource.Warehouse, f.request.Resource.Namespace, name)
		if err != nil {
			return nil // policies that use labels then fail to evaluate
		}
		return labels
	}
}

// denyAll is the filter if the policies can't be used.
type denyAll struct{}

func (denyAll) Allows(string) bool        { return false }
func (denyAll) Ranges() []state.NameRange { return nil }
