package authz

import (
	"cmp"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// maxCachedGrants limits the cost of refilling the cache after grants have changed. If a holder has more grant records than this, the scan
// stops, and the holder is assumed to have grants everywhere in the warehouse.
const maxCachedGrants = 256

// holdersAround returns those holders of the principal whose grants may affect r. It omits a holder if the cache shows that the
// holder has no grant above, in or below r's namespace.
func (g *GrantReader) holdersAround(p *Principal, r Resource) []string {
	cache := g.View.Caches.Grants
	if cache == nil {
		return p.Holders()
	}
	overlaps := func(namespace []string) bool {
		depth := min(len(namespace), len(r.Namespace))
		return slices.Equal(namespace[:depth], r.Namespace[:depth])
	}
	return slices.DeleteFunc(p.Holders(), func(holder string) bool {
		namespaces, err := state.Cached(cache, r.Warehouse, holder, func() ([][]string, error) { return grantedNamespaces(g.View, r.Warehouse, holder) })
		g.Err = cmp.Or(g.Err, err)
		return !slices.ContainsFunc(namespaces, overlaps)
	})
}

// grantedNamespaces returns a list of namespaces that together contain all grants of a holder. An empty namespace means the whole warehouse.
func grantedNamespaces(v *state.View, warehouse, holder string) (namespaces [][]string, _ error) {
	reader := GrantReader{View: v}
	reader.scan(state.GrantName{Warehouse: warehouse, Holder: holder}.Tree(), func(n state.GrantName, _ state.Value) bool {
		namespaces = append(namespaces, n.Namespace)
		return len(namespaces) <= maxCachedGrants
	})
	if len(namespaces) > maxCachedGrants {
		return [][]string{nil}, reader.Err
	}
	return slices.CompactFunc(namespaces, slices.Equal), reader.Err
}
