package identity

import (
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// checkPermissions returns an error unless the caller may manage a key with the given groups and tenant. The caller
// must have access to the tenant, and must be an admin or a member of all the groups.
func checkPermissions(by authz.Principal, groups []string, tenant string) error {
	if !by.Knows(tenant) {
		return ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: members of tenant %s manage only that tenant's keys", by.Tenant)
	}
	if slices.Contains(by.Groups, authz.GroupAdmin) {
		return nil
	}
	for _, group := range groups {
		if !slices.Contains(by.Groups, group) {
			return ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: only members of group %s and admins manage keys of that group", group)
		}
	}
	return nil
}

// checkTakeover refuses to change a key that may have more permissions than the caller. Usually it is enough to compare the groups
// of the key and of the caller. But a key can also have permissions that don't come from a group, such as grants.
func checkTakeover(p *ledger.Plan, by authz.Principal, rec *state.APIKey) error {
	if err := checkPermissions(by, rec.Groups, rec.Tenant); err != nil {
		return err
	}
	switch {
	case slices.Contains(by.Groups, authz.GroupAdmin), by.ID == rec.PrincipalID():
		return nil
	case rec.BreakGlass:
		return ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: only admins manage the first admin key, because it can always change policies")
	case len(rec.Groups) == 0:
		return ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: only admins manage a key without a group, because its permissions are its own")
	}
	return checkNoGrants(p, rec)
}

// checkNoGrants returns an error if the key's principal has a grant in any warehouse. It also makes the absence of such
// grants a precondition of the transaction.
func checkNoGrants(p *ledger.Plan, rec *state.APIKey) error {
	for e, err := range state.All[state.Warehouse](p.View, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		grants := state.GrantName{Warehouse: e.Record.GetName(), Holder: authz.HolderUser + rec.PrincipalID()}.Tree()
		if none, err := p.View.Empty(grants); err != nil {
			return ledger.Unreadable(err)
		} else if !none {
			return ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: only admins manage a key that has grants of its own")
		}
		p.Require(command.RangeEmpty(grants.Start, grants.End))
	}
	return nil
}
