package authz

import (
	"cmp"
	"iter"

	"github.com/floeberg/floeberg/fsm/state"
)

// GrantReader finds the grants of principals in a state. It is not safe for concurrent use.
type GrantReader struct {
	View *state.View
	// Err is the first error from reading the state. If it is set, the results are incomplete.
	Err error
}

// Over returns a principal's grants on a resource and on its ancestors.
func (g *GrantReader) Over(p *Principal, r Resource) iter.Seq[Grant] {
	return func(yield func(Grant) bool) {
		for _, holder := range g.holdersWith(p, r.Warehouse, func(on Resource) bool { return on.Covers(r) }) {
			for grant := range g.HeldOver(holder, r) {
				if grant.Reaches(p) && !yield(grant) {
					return
				}
			}
		}
	}
}

// HeldOver returns one holder's grants on a resource and on its ancestors.
func (g *GrantReader) HeldOver(holder string, r Resource) iter.Seq[Grant] {
	return func(yield func(Grant) bool) {
		for depth := range len(r.Namespace) + 1 {
			if !g.get(state.GrantName{Warehouse: r.Warehouse, Holder: holder, Namespace: r.Namespace[:depth]}, yield) {
				return
			}
		}
		if r.Name != "" {
			g.get(r.GrantName(holder), yield)
		}
	}
}

// OnEntries returns p's grants on the tables and views that are directly in the given namespace.
func (g *GrantReader) OnEntries(p *Principal, place Resource) iter.Seq[Grant] {
	return func(yield func(Grant) bool) {
		more := true
		for _, holder := range g.holdersWith(p, place.Warehouse, place.Covers) {
			g.scan(place.GrantName(holder).Entries(), func(n state.GrantName, value state.Value) bool {
				more = g.decode(n, value, func(grant Grant) bool { return !grant.Reaches(p) || yield(grant) })
				return more
			})
			if !more {
				return
			}
		}
	}
}

// InChildren returns p's grants on or below the child namespaces of place. The result is not complete: for each pair of child
// namespace and holder, only the first grant record that applies to p is included.
func (g *GrantReader) InChildren(p *Principal, place Resource) iter.Seq[Grant] {
	return func(yield func(Grant) bool) {
		more := true
		for _, holder := range g.holdersWith(p, place.Warehouse, place.Covers) {
			rest := place.GrantName(holder).Children()
			for found := true; found && more; {
				found = false
				g.scan(rest, func(n state.GrantName, value state.Value) bool {
					more = g.decode(n, value, func(grant Grant) bool {
						found = found || grant.Reaches(p)
						return !grant.Reaches(p) || yield(grant)
					})
					n.Namespace, n.Entry = n.Namespace[:len(place.Namespace)+1], ""
					rest.Start = n.Tree().End
					return !found
				})
			}
		}
	}
}

func (g *GrantReader) get(n state.GrantName, yield func(Grant) bool) (more bool) {
	value, ok, err := g.View.Get(n.Key())
	g.Err = cmp.Or(g.Err, err)
	return !ok || g.decode(n, value, yield)
}

func (g *GrantReader) scan(keys state.KeyRange, fn func(state.GrantName, state.Value) bool) {
	err := g.View.Scan(keys, func(key []byte, value state.Value) bool {
		n, err := state.ParseGrantKey(key)
		g.Err = cmp.Or(g.Err, err)
		return err == nil && fn(n, value)
	})
	g.Err = cmp.Or(g.Err, err)
}

// decode yields the grants of a record.
func (g *GrantReader) decode(n state.GrantName, value state.Value, yield func(Grant) bool) (more bool) {
	var rec state.Grants
	g.Err = cmp.Or(g.Err, state.Decode(value, &rec))
	for _, one := range rec.GetGrants() {
		grant := Grant{
			Level: Level(one.GetLevel()), Holder: n.Holder, KeyName: rec.GetKeyName(), Tenant: one.GetTenant(), On: GrantedOn(n),
			KeyRevision: NewKeyRevision(g.View, n.Key(), value.Revision),
		}
		if !yield(grant) {
			return false
		}
	}
	return true
}
