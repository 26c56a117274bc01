package policy

import (
	"slices"

	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/fsm/state"
)

// NamesAny reports whether the policies of a warehouse, or of the cluster for "", name one of the holders.
func NamesAny(v *state.View, scope string, holders []grant.Holder) (bool, error) {
	set, _, err := inForce(v, scope)
	if err != nil {
		return false, err
	}
	named := set.Holders()
	return slices.ContainsFunc(holders, func(h grant.Holder) bool { return slices.Contains(named, h.Stored()) }), nil
}
