package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// SchemaHistories returns the schema histories of the past and the current version of a table or view. The state must
// be at least as new as the ObjectVersion.
func (s *ObjectVersion) SchemaHistories(v *state.View, cache *newest.Cache[*types.SchemaHistory]) (all []*types.SchemaHistory, err error) {
	if len(s.columns) > 0 {
		all = append(all, types.SchemaHistoryOfNames(s.columns))
	}
	for _, o := range s.versions {
		if o == nil {
			continue
		}
		name := "columns/" + string(o.record.GetId())
		l, ok := cache.Get(name, o.revision)
		if !ok {
			if l, err = o.schemaHistory(v.Present()); err != nil {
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

func (o *object) schemaHistory(v *state.View) (*types.SchemaHistory, error) {
	if o.kind == ViewObject {
		return iceberg.ReadViewSchemaHistory(o.asView().record.Metadata)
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
	return t.SchemaHistory()
}

// hasSchemaHistory is a version of a table or view.
type hasSchemaHistory interface {
	SchemaHistory() (*types.SchemaHistory, error)
}

// storedSchemaHistory reads the schemas of an object only if they are needed.
type storedSchemaHistory struct {
	of *object
	in *state.View
}

func (s storedSchemaHistory) SchemaHistory() (*types.SchemaHistory, error) {
	return s.of.schemaHistory(s.in)
}

func (lm *labelsAndMasks) rulesOver(id Identifier) ([]state.EffectiveRule, error) {
	rules, err := lm.plan.View.RulesOver(state.RuleScope{Warehouse: lm.warehouse, Namespace: id.Namespace, Entry: id.Name})
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return rules, nil
}

// applyingTo removes the copies for renamed columns that don't apply to a table or view with these schemas.
func applyingTo(schemas *types.SchemaHistory, rules []state.EffectiveRule) []state.EffectiveRule {
	return slices.DeleteFunc(rules, func(r state.EffectiveRule) bool { return schemas.HasAny(r.Unless) })
}

// requireUsable refuses a new schema that would lock the caller out. This happens if a mask or filter applies to the new columns, and
// leaves the caller unable to write or drop the table or view.
func (lm *labelsAndMasks) requireUsable(id Identifier, kind ObjectKind, next hasSchemaHistory) error {
	return lm.may.RequireUsable(id.Path(), kind == ViewObject, columnsOf(next))
}

// columnsOf returns a function that lists the current and former column names of o.
func columnsOf(o hasSchemaHistory) func() ([]string, error) {
	return func() ([]string, error) {
		l, err := o.SchemaHistory()
		if err != nil {
			return nil, metadata.Refusal(err)
		}
		return l.Names(), nil
	}
}

// checkRulesStay refuses a change that would lift a mask or filter by removing old schemas. A rule may refer to a column's former
// name, which only those schemas record. The change is allowed if the column's new name has the same rule.
func (lm *labelsAndMasks) checkRulesStay(id Identifier, base, next hasSchemaHistory) error {
	rules, err := lm.rulesOver(id)
	if len(rules) == 0 {
		return err
	}
	before, err := base.SchemaHistory()
	if err != nil {
		return metadata.Refusal(err)
	}
	after, err := next.SchemaHistory()
	if err != nil {
		return metadata.Refusal(err)
	}
	rules = applyingTo(after, rules)
	for _, rule := range rules {
		column := rule.GetColumn()
		isStillKnown := after.Had(column) || slices.ContainsFunc(before.IDs(column), func(field int) bool { return after.PathOf(field) != "" })
		if rule.GetMask() == "" && before.Had(column) && !isStillKnown {
			return ledger.Refuse(ledger.KindInvalid, "A filter on the dropped column %q hides all rows of %s, and this change would lift it by removing the last schema with that column. "+
				"First drop the filter, or drop %[2]s and create it again", column, id)
		}
		for _, field := range fieldsOf(rule, before) {
			covers := func(other state.EffectiveRule) bool {
				return rule.RestrictsLike(other.Rule) && slices.Contains(fieldsOf(other, after), field)
			}
			if name := after.PathOf(field); name != "" && !slices.ContainsFunc(rules, covers) {
				return ledger.Refuse(ledger.KindInvalid, "Column %q of %s has a mask or filter by its old name %q, and this change would remove the last schema with that name. "+
					"First create the same mask or filter for column %[1]q", name, id, column)
			}
		}
	}
	return nil
}

// liftedPolicySets returns the policy sets that restrict reads of an object now, but would not under the given name and
// labels.
func (lm *labelsAndMasks) liftedPolicySets(o *object, to Identifier, labels *state.Labels) ([]string, error) {
	var viewColumns func() ([]string, error)
	if o.kind == ViewObject {
		viewColumns = columnsOf(storedSchemaHistory{o, lm.plan.View})
	}
	sets, err := lm.may.LiftedPolicySets(lm.plan.View, lm.warehouse, o.path, to.Path(), o.labels, labels, viewColumns)
	if err != nil || o.dropped == nil {
		return sets, err
	}
	// The object is dropped. Check again with the labels that are now set on its old name, because the label values may have changed since the
	// drop.
	ofName, err := lm.labelsAt(o.path.Identifier())
	if err != nil {
		return nil, err
	}
	more, err := lm.may.LiftedPolicySets(lm.plan.View, lm.warehouse, o.path, to.Path(), state.MergeLabels(o.labels, ofName.record), labels, viewColumns)
	return append(sets, more...), err
}

// fieldsOf returns the ids of the fields that a rule names.
func fieldsOf(rule state.EffectiveRule, l *types.SchemaHistory) []int {
	if rule.GetNested() {
		return l.IDsAnywhere(rule.GetColumn())
	}
	return l.IDs(rule.GetColumn())
}
