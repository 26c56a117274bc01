package catalog

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// chain returns the levels from which a table gets its properties: the warehouse, the enclosing namespaces, and the table t itself. t may be
// nil.
func (p *plan) chain(namespace Namespace, t *iceberg.Table) (inherit.Chain, error) {
	c := inherit.Chain{Warehouse: p.wh.Properties, Table: t}
	if p.namespaces == nil {
		p.namespaces = map[string]*state.Namespace{}
	}
	for depth := range namespace {
		path := namespace[:depth+1]
		key := state.NamespaceKey(p.wh.Name, path)
		// An undo can restore a namespace and its tables in one plan, so look in p.restored first.
		rec := cmp.Or(p.restored[string(key)], p.namespaces[string(key)])
		if rec == nil {
			var err error
			if rec, _, _, err = p.View.Namespace(p.wh.Name, path); err != nil {
				return c, ledger.Unreadable(err)
			}
			p.namespaces[string(key)] = rec
		}
		c.Namespaces = append(c.Namespaces, rec)
	}
	return c, nil
}

// nearestProperty returns the value of a property. It looks in the table first, then in the namespaces from the innermost outward, and then in
// the warehouse. If none of them sets the property, it returns byDefault.
func (p *plan) nearestProperty(namespace Namespace, t *iceberg.Table, name, byDefault string) (string, error) {
	c, err := p.chain(namespace, t)
	if s := c.Get(name); s.Origin != inherit.FromDefault {
		return s.Value, err
	}
	return byDefault, err
}

// commitEnv is like plan.env, for a commit to an existing table.
func (p *plan) commitEnv(id Identifier, rec *state.Table) (env iceberg.Env, err error) {
	env = p.env(rec.MetadataLocation)
	env.MetadataLogSize, err = p.nearestProperty(id.Namespace, nil, inherit.MetadataLogSize, "")
	return env, err
}

// passDown validates the properties that a request has set on a namespace. It also marks them in the namespace's record, so that the
// namespace's tables inherit them. before has the namespace's properties before the request.
func (p *plan) passDown(rec *state.Namespace, before, updates map[string]string) error {
	set := slices.Sorted(maps.Keys(updates))
	rec.Inherited = slices.DeleteFunc(rec.Inherited, func(name string) bool { _, stays := rec.Properties[name]; return !stays })
	for _, name := range set {
		if name == iceberg.PropRetainRows || name == iceberg.PropRetainBy {
			return ledger.Refuse(ledger.KindInvalid, "Tables don't inherit %s, because a rename could then delete rows; set it on each table", name)
		}
		if inherit.IsNew(name) && !slices.Contains(rec.Inherited, name) {
			rec.Inherited = append(rec.Inherited, name)
		}
	}
	c, err := p.chain(rec.Path[:len(rec.Path)-1], nil)
	if err != nil {
		return err
	}
	c.Namespaces = append(c.Namespaces, rec)
	if err := c.Check(p.View, set); err != nil {
		return err
	}
	return c.CheckOrphans(iceberg.PropertiesSet(before, updates), p.wh.Maintenance)
}

// storedChain is like plan.chain, for a stored table that the plan does not change.
func (p *plan) storedChain(o *object) (inherit.Chain, error) {
	t, err := p.core.cache.Outline(p.View, o.record.GetId(), o.revision)
	c, errChain := p.chain(o.path.Identifier().Namespace, t)
	return c, cmp.Or(err, errChain)
}

// checkStaysProtected refuses a move by which a table would lose an inherited gc.enabled=false.
func (p *plan) checkStaysProtected(o *object, to Namespace) error {
	if o.kind != TableObject || slices.Equal(o.path.Identifier().Namespace, to) {
		return nil
	}
	if protected, err := p.inheritsKeptData(o); err != nil || !protected {
		return err
	}
	t, _ := p.core.cache.Outline(p.View, o.record.GetId(), o.revision) // A damaged table counts as one without properties.
	after, err := p.chain(to, t)
	if err != nil || !after.Get(inherit.GCEnabled).IsTrue() {
		return err
	}
	return ledger.Refuse(ledger.KindInvalid, "Table %s inherits gc.enabled=false, and would lose this protection in the other namespace. "+
		"First set it on that namespace, or set false or true on the table: floeberg table update --property gc.enabled=false", o.path)
}

// EffectiveProperties returns the values of a table's inherited properties, and the log index that they reflect.
// It leaves out properties that are not set and have no default.
func (c *Catalog) EffectiveProperties(ctx context.Context, read ledger.Read, warehouse string, id Identifier) (settings []inherit.Setting, index uint64, _ error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, 0, err
	}
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, 0, err
	}
	defer v.Close()
	e, err := tables.find(v, wh.Name, id)
	if err != nil {
		return nil, 0, err
	}
	chain, err := c.trial(v, wh).storedChain(e.asObject(id))
	if err != nil {
		return nil, 0, err
	}
	for _, name := range inherit.Names() {
		s := chain.Get(name)
		if name == PropMaintenance && s.Origin == inherit.FromDefault { // The warehouse has a field for it.
			s.Value, s.Origin = chain.Parts(wh.Maintenance), inherit.FromWarehouse
		}
		if name == inherit.PurgeOnDrop && s.IsTrue() {
			if s.Exemption = purgeExemption(e.record, chain); s.Exemption != "" {
				s.Value = "false"
			}
		}
		if s.Value != "" || s.Origin != inherit.FromDefault || s.Ignored != nil {
			settings = append(settings, s)
		}
	}
	return settings, v.Index, nil
}
