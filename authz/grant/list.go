package grant

import (
	"context"
	"slices"
	"sync"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Query selects grants of a warehouse.
type Query struct {
	Warehouse string
	// Holder is group:NAME, key:NAME or user:NAME; "" selects all.
	Holder string
	By     authz.Principal
	// Around optionally narrows the scan. Set it only if every wanted grant is on, above or below one of these resources.
	Around []authz.Resource
	// Wanted reports whether to list a holder's grants on a resource. The holder has the form that Holder.Stored returns.
	Wanted func(holder string, on authz.Resource) bool
	// Visible is a second filter, which is called after Wanted. Unlike Wanted, it also receives the kind of the object that the grant is on.
	Visible func(holder string, on Place) bool
}

// List is a page of grants, sorted by holder and resource name. All levels that a holder has on one resource count as one entry of the page.
type List struct {
	Grants []Grant
	Next   string // "" on the last page
	Index  uint64
}

// List returns a page of grants.
func (g *Grants) List(ctx context.Context, read ledger.Read, q Query, page ledger.Page) (*List, error) {
	v, err := g.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	keys := state.GrantsOf(q.Warehouse)
	var aliases []Holder
	if q.Holder != "" {
		if aliases, err = g.findAliases(v, q.By, q.Holder); err != nil {
			return nil, err
		}
	}
	var parts []state.KeyRange
	if len(aliases) == 1 {
		keys = state.GrantName{Warehouse: q.Warehouse, Holder: aliases[0].Stored()}.Tree()
		parts = rangesOfHolder(q.Warehouse, aliases[0].Stored(), q.Around)
	} else if parts, err = rangesAround(v, q.Warehouse, q.Around...); err != nil {
		return nil, err
	}
	out := &List{Index: v.Index}
	validKeys := sync.OnceValues(func() (map[string]bool, error) { return identity.ValidPrincipals(v, max(g.Ledger.NowMs(), v.TimeMs)) })
	out.Next, err = ledger.ScanPageIn(v, keys, parts, page, func(key []byte, value state.Value) (func(), error) {
		n, err := state.ParseGrantKey(key)
		selected := q.Holder == "" || slices.ContainsFunc(aliases, func(h Holder) bool { return h.Stored() == n.Holder })
		if err != nil || !selected || !q.Wanted(n.Holder, authz.GrantedOn(n)) {
			return nil, err
		}
		rec := &state.Grants{}
		if err := state.Decode(value, rec); err != nil {
			return nil, err
		}
		grants, err := describe(v, n, rec)
		if err != nil || len(grants) == 0 || !q.Visible(n.Holder, grants[0].On) {
			return nil, err
		}
		for i := range grants {
			grants[i].Holder = g.Named(v, grants[i].Holder)
			if h := grants[i].Holder; h.Kind == KindKey {
				valid, err := validKeys()
				if err != nil {
					return nil, err
				}
				grants[i].Ended = !valid[h.ID]
			}
		}
		return func() { out.Grants = append(out.Grants, grants...) }, nil
	})
	return out, err
}
