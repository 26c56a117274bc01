// Package grant gives, revokes and lists grants. Package cedar evaluates them.
package grant

import (
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Grants manages the grants of all warehouses. It is safe for concurrent use.
type Grants struct {
	Ledger *ledger.Ledger
	// Issuers are the identity providers whose tokens this node accepts.
	Issuers []string
	// NameClaim is the token claim that contains a user's name (--oidc-name-claim).
	NameClaim string
	// OtherMembers is true if groups may have members without an API key.
	OtherMembers bool
	// SharedTrino is true if the catalog checks the permissions of Trino's users (--trino-access-control). TrinoIssuer is the identity provider
	// of those users (--trino-issuer).
	SharedTrino bool
	TrinoIssuer string
}

// Grant describes a grant.
type Grant struct {
	Level  authz.Level
	Holder Holder
	On     Place
	// Tenant is set if a group's grant applies only to the members in that tenant. It is "" if there is no such limit.
	Tenant string
	// Ended is true if the holder is an API key that is no longer valid. Only List sets it.
	Ended bool
	// Created is the time at which the author gave the grant.
	Created              time.Time
	AuthorID, AuthorName string
}

// Place is a name to which grants can be attached: the name of a warehouse, namespace, table or view.
type Place struct {
	// Resource is the name of the place. Its Kind is taken from the object that has this name. A missing table or view counts as a table.
	authz.Resource
	Exists bool
	// key is the key of the object's record.
	key []byte
}

// locate returns the Place that r names, with the field Exists filled in. If r.Name is set, locate looks for a table first, then for a view.
func locate(v *state.View, r authz.Resource) (Place, error) {
	readings := []Place{{Resource: r, key: state.WarehouseKey(r.Warehouse)}}
	switch {
	case r.Name != "":
		table, view := r, r
		table.Kind, view.Kind = authz.KindTable, authz.KindView
		readings = []Place{
			{Resource: table, key: state.TableKey(r.Warehouse, r.Namespace, r.Name)},
			{Resource: view, key: state.ViewKey(r.Warehouse, r.Namespace, r.Name)},
		}
	case len(r.Namespace) > 0:
		readings[0].key = state.NamespaceKey(r.Warehouse, r.Namespace)
	}
	for _, p := range readings {
		var err error
		if _, p.Exists, err = v.Get(p.key); err != nil {
			return p, ledger.Unreadable(err)
		}
		if p.Exists {
			return p, nil
		}
	}
	return readings[0], nil
}

// Reading is one interpretation of a path. A path is ambiguous, because a namespace and a table may have the same path.
type Reading struct {
	Place
	// Held is true if the holder that was passed to Readings has a grant on Place.
	Held bool
}

// Readings returns the interpretations of a path in a warehouse. The first one treats the path as a namespace, or as the warehouse
// if the path is empty. If the holder can't be found, Held is false in every interpretation.
func (g *Grants) Readings(ctx context.Context, read ledger.Read, by authz.Principal, warehouse string, path []string, holder string) ([]Reading, error) {
	v, err := g.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	names := []state.GrantName{{Warehouse: warehouse, Namespace: path}}
	if last := len(path) - 1; last > 0 {
		names = append(names, state.GrantName{Warehouse: warehouse, Namespace: path[:last], Entry: path[last]})
	}
	aliases, _ := g.findAliases(v, by, holder)
	out := make([]Reading, len(names))
	for i, n := range names {
		if out[i].Place, err = locate(v, authz.GrantedOn(n)); err != nil {
			return nil, err
		}
		for _, h := range aliases {
			n.Holder = h.Stored()
			_, held, err := v.Get(n.Key())
			if err != nil {
				return nil, ledger.Unreadable(err)
			}
			out[i].Held = out[i].Held || held
		}
	}
	return out, nil
}

// describe returns the grants of a record, sorted by level with the lowest level first.
func describe(v *state.View, n state.GrantName, rec *state.Grants) ([]Grant, error) {
	place, err := locate(v, authz.GrantedOn(n))
	var out []Grant
	for _, one := range rec.GetGrants() {
		out = append(out, Grant{
			Level: authz.Level(one.GetLevel()), Holder: holderOf(n.Holder, rec.GetKeyName()), On: place, Tenant: one.GetTenant(),
			Created: state.Time(one.GetCreatedMs()), AuthorID: one.GetAuthorId(), AuthorName: one.GetAuthorName(),
		})
	}
	slices.SortFunc(out, func(a, b Grant) int { return a.Level.Rank() - b.Level.Rank() })
	return out, err
}
