package grant

import (
	"errors"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Over returns the grants on a resource and on its ancestors, the topmost first. The map's keys are holders, in the form that
// authz.Principal.Holders returns.
func Over(v *state.View, r authz.Resource, wanted func(holder, tenant string) bool) (map[string][]Grant, error) {
	parts, err := rangesAround(v, r.Warehouse, r)
	if err != nil {
		return nil, err
	}
	out := map[string][]Grant{}
	var failed error
	visit := func(key []byte, value state.Value) bool {
		var n state.GrantName
		if n, failed = state.ParseGrantKey(key); failed != nil || !authz.GrantedOn(n).Covers(r) {
			return failed == nil
		}
		rec := &state.Grants{}
		if failed = state.Decode(value, rec); failed != nil {
			return false
		}
		var grants []Grant
		grants, failed = describe(v, n, rec)
		for _, g := range grants {
			if wanted(n.Holder, g.Tenant) {
				out[n.Holder] = append(out[n.Holder], g)
			}
		}
		return failed == nil
	}
	for _, part := range parts {
		err := v.Scan(part, visit)
		if err = errors.Join(err, failed); err != nil {
			return nil, ledger.Unreadable(err)
		}
	}
	return out, nil
}
