package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Lineages returns the schemas of a table or view, as it was and as it is. The state must be at least as new as the sighting.
func (s *Sighting) Lineages(v *state.View, cache *newest.Cache[*iceberg.Lineage]) (all []*iceberg.Lineage, err error) {
	for _, o := range s.versions {
		if o == nil {
			continue
		}
		name := "columns/" + string(o.record.GetId())
		l, ok := cache.Get(name, o.revision)
		if !ok {
			if l, err = o.lineage(v.Present()); err != nil {
				return nil, err
			}
			if o.revision != 0 {
				cache.Keep(name, o.revision, l, l.Bytes())
			}
		}
		all = append(all, l)
	}
	return all, nil
}

func (o *object) lineage(v *state.View) (*iceberg.Lineage, error) {
	if o.kind == ViewObject {
		return iceberg.ReadViewLineage(o.asView().record.Metadata)
	}
	if o.revision != 0 {
		today, _, err := v.Get(o.key)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if today.Revision != o.revision {
			v = v.At(max(o.revision, v.History.Oldest))
		}
	}
	t, err := metadata.ReadWithoutHistory(v, o.record.GetId())
	if err != nil {
		return nil, err
	}
	return t.Lineage()
}

// hasLineage is a version of a table or view.
type hasLineage interface {
	Lineage() (*iceberg.Lineage, error)
}

// checkRulesStay refuses to forget the old name by which a mask or filter still applies, unless the new name has such a rule too.
func (p *plan) checkRulesStay(id Identifier, base, next hasLineage) error {
	var rules []*state.Rule
	for _, scope := range (state.RuleScope{Warehouse: p.wh.Name, Namespace: id.Namespace, Entry: id.Name}).Path() {
		rec, _, err := p.View.Rules(scope)
		if err != nil {
			return ledger.Unreadable(err)
		}
		rules = append(rules, rec.GetRules()...)
	}
	if len(rules) == 0 {
		return nil
	}
	before, err := base.Lineage()
	if err != nil {
		return metadata.Refusal(err)
	}
	after, err := next.Lineage()
	if err != nil {
		return metadata.Refusal(err)
	}
	for _, rule := range rules {
		column := rule.GetColumn()
		remains := after.Had(column) || slices.ContainsFunc(before.IDs(column), func(field int) bool { return after.PathOf(field) != "" })
		if rule.GetMask() == "" && before.Had(column) && !remains {
			return ledger.Refuse(ledger.KindInvalid, "A filter on the dropped column %q hides all rows of %s, and this change would lift it by removing the last schema with that column. "+
				"First drop the filter, or drop %[2]s and create it again", column, id)
		}
		for _, field := range before.IDs(column) {
			covers := func(other *state.Rule) bool {
				return (other.GetMask() == "") == (rule.GetMask() == "") && slices.Contains(after.IDs(other.GetColumn()), field)
			}
			if name := after.PathOf(field); name != "" && !slices.ContainsFunc(rules, covers) {
				return ledger.Refuse(ledger.KindInvalid, "Column %q of %s has a mask or filter by its old name %q, and this change would remove the last schema with that name. "+
					"First create the same mask or filter for column %[1]q", name, id, column)
			}
		}
	}
	return nil
}
