package authz

import (
	"cmp"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// maxCachedGrants limits the cost of refilling the cache after grants have changed. If a holder has more grant records than this, the scan
// stops, and the holder is assumed to have grants everywhere in the warehouse.
const maxCachedGrants = 256

// holdersWith returns the holders of the principal that may have a grant on a wanted resource of the warehouse. It omits a holder if the
// cache shows that the holder has no such grant.
func (g *GrantReader) holdersWith(p *Principal, warehouse string, wanted func(on Resource) bool) []string {
	cache := g.View.Caches.Grants
	if cache == nil {
		return p.Holders()
	}
	return slices.DeleteFunc(p.Holders(), func(holder string) bool {
		held, err := state.Cached(cache, warehouse, holder, func() (holdings, error) { return readHoldings(g.View, warehouse, holder) })
		g.Err = cmp.Or(g.Err, err)
		return !held.tooMany && !slices.ContainsFunc(held.on, wanted)
	})
}

// holdings lists the resources on which a holder has grants. The list is empty if tooMany is set.
type holdings struct {
	on      []Resource
	tooMany bool
}

func readHoldings(v *state.View, warehouse, holder string) (holdings, error) {
	var on []Resource
	reader := GrantReader{View: v}
	reader.scan(state.GrantName{Warehouse: warehouse, Holder: holder}.Tree(), func(n state.GrantName, _ state.Value) bool {
		on = append(on, GrantedOn(n))
		return len(on) <= maxCachedGrants
	})
	if len(on) > maxCachedGrants {
		return holdings{tooMany: true}, reader.Err
	}
	return holdings{on: on}, reader.Err
}
