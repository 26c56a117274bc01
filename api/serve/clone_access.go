package serve

import (
	"context"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A clone's metadata, files and counts need a read of its source, today, without any mask or filter. The functions of this file allow
// everything if the source is nil, and then read no state.

// SourceDecision says whether a principal may read a clone's source. Allowed is false if a mask or filter applies, even for an owner.
type SourceDecision struct {
	authz.Decision
	// Table is the name under which the read was denied.
	Table authz.Resource
}

// decideOnSource decides for the principal and the address in r.
func (s *server) decideOnSource(
	ctx context.Context, a Authorizer, today *state.View, r authz.Request, source *state.CloneSource, firm bool,
) (SourceDecision, error) {
	tables, err := catalog.LookupSource(today, source)
	if err != nil {
		return SourceDecision{}, err
	}
	var readSet []authz.KeyRevision
	for _, table := range tables {
		for _, name := range table.Names {
			r.Action, r.Resource, r.Context.ReferencedBy = authz.ActionLoadTable, Resource(table.Kind, table.Warehouse, name), nil
			for _, key := range [][]byte{state.LastNameKey(source.Id), state.LabelsKey(table.Warehouse, r.Resource.Namespace, r.Resource.Name)} {
				value, _, err := today.Get(key)
				if err != nil {
					return SourceDecision{}, ledger.Unreadable(err)
				}
				readSet = append(readSet, authz.NewKeyRevision(today, key, value.Revision))
			}
			for _, access := range []authz.Access{authz.AccessNone, authz.AccessRead} {
				r.Context.Access = access
				decision, err := a.Authorize(ctx, r, firm)
				if err != nil {
					return SourceDecision{}, err
				}
				if decision.Restrictions.DependsOnColumns() {
					decision.Restrictions, _ = s.splitForVersion(today, &table, decision.Restrictions)
				}
				readSet = append(readSet, decision.ReadSet...)
				if !decision.Allowed || len(decision.Restrictions) > 0 {
					decision.Allowed, decision.ReadSet = false, readSet
					return SourceDecision{decision, r.Resource}, nil
				}
			}
		}
	}
	return SourceDecision{Decision: authz.Decision{Allowed: true, ReadSet: readSet}}, nil
}

// decideOnSource uses this node's present state, also if the call reads the past or follows a displaced table.
func (c *Call) decideOnSource(ctx context.Context, source *state.CloneSource, firm bool) (SourceDecision, error) {
	if source == nil {
		return SourceDecision{Decision: authz.Decision{Allowed: true}}, nil
	}
	v, err := c.server.opts.Ledger.View(ctx, ledger.Read{Consistency: cluster.Local})
	if err != nil {
		return SourceDecision{}, err
	}
	defer v.Close()
	a := c.server.opts.Authorizer
	if c.viewed != nil {
		a = jointAuthorizer{a, *c.viewed}
	}
	return c.server.decideOnSource(ctx, a, v, c.AuthzRequest(authz.ActionLoadTable, authz.Resource{}), source, firm)
}

// consultSource reports whether the caller may read a clone's source, and extends the call's read set.
func (c *Call) consultSource(ctx context.Context, source *state.CloneSource) (bool, error) {
	decision, err := c.decideOnSource(ctx, source, false)
	if err != nil {
		return false, err
	}
	return decision.Allowed, c.addToReadSet(decision.ReadSet)
}

// sourceAdvice does not name the source, which may be hidden from the caller.
const sourceAdvice = "is a clone, and you need to read its source without any mask or filter. " +
	"Ask an owner of the source for the grant read, and to exempt you"

// RequireSource returns an error unless the caller may read a clone's source. It records a denial in the audit log.
func (c *Call) RequireSource(ctx context.Context, source *state.CloneSource) error {
	decision, err := c.decideOnSource(ctx, source, c.Route.Change)
	if err != nil {
		return err
	}
	if decision.Allowed {
		return c.addToReadSet(decision.ReadSet)
	}
	c.recordDenial(authz.ActionLoadTable, decision.Table, decision.Decision)
	return ledger.Refuse(ledger.KindReadRestricted, "Forbidden: the table %s", sourceAdvice)
}

// RequireSourceOf is like RequireSource for the table that has a name now. Prefer RequireSource if the handler loads the table, because
// another table can take the name.
func (c *Call) RequireSourceOf(ctx context.Context, table authz.Resource) error {
	read := c.Read
	if c.Route.Change {
		read = ledger.Read{Consistency: cluster.Local}
	}
	source, err := c.sourceOf(ctx, read, table)
	if err != nil {
		return err
	}
	return c.RequireSource(ctx, source)
}

// sourceOf returns nil unless a clone has the name.
func (c *Call) sourceOf(ctx context.Context, read ledger.Read, table authz.Resource) (*state.CloneSource, error) {
	if c.server.opts.Ledger == nil {
		return nil, nil
	}
	v, err := c.server.opts.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	rec, _, _, err := v.Table(c.server.warehouseOf(table), table.Namespace, table.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return rec.GetSource(), nil
}

// SourceVisibility returns the most that a clone's source lets the caller see of the clone. Like Decide, it writes no audit record and
// adds nothing to the read set, so call it after reading the clone.
func (c *Call) SourceVisibility(ctx context.Context, source *state.CloneSource) catalog.Visibility {
	if decision, err := c.decideOnSource(ctx, source, false); err != nil || !decision.Allowed {
		return catalog.WithoutCounts
	}
	return catalog.Whole
}

// sourceVisibilityOf is like SourceVisibility for the table that has a name now, or for a dropped table.
func (c *Call) sourceVisibilityOf(ctx context.Context, table authz.Resource, dropped *catalog.Dropped) catalog.Visibility {
	if dropped != nil {
		return c.SourceVisibility(ctx, dropped.Source)
	}
	source, err := c.sourceOf(ctx, ledger.Read{Consistency: cluster.Local}, table)
	if err != nil {
		return catalog.WithoutCounts
	}
	return c.SourceVisibility(ctx, source)
}

// LimitReading reduces a Reading to an outline if the caller may not read a clone's source.
func (c *Call) LimitReading(ctx context.Context, r Reading, source *state.CloneSource) Reading {
	if v := c.SourceVisibility(ctx, source); v != catalog.Whole {
		return Reading{outline: v}
	}
	return r
}

// RequireSource implements catalog.Permissions.
func (p permissions) RequireSource(source *state.CloneSource) error {
	return p.c.RequireSource(p.c.Request.Context(), source)
}

// DecideOnSource decides whether the engine's user may read a clone's source, which must not be nil.
func (d Delegate) DecideOnSource(ctx context.Context, today *state.View, source *state.CloneSource) (SourceDecision, error) {
	s := d.call.server
	return s.decideOnSource(ctx, s.opts.Authorizer, today, authz.Request{Principal: d.user}, source, false)
}
