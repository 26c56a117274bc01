package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxRenamedColumns bounds the renamed columns stored for a table name, because each authorization of that name reads
// them.
const maxRenamedColumns = 500

// recordRenamedColumns finds a table's renamed columns that a mask or filter still refers to by the old name. It stores these renames with
// the rules, so that the rules also cover the next table or view of the same name.
//
// It records nothing for a view. A view's field ids are only positions, so a renamed column can't be told from a replaced one.
func (p *plan) recordRenamedColumns(o *object) error {
	id := o.path.Identifier()
	if o.kind == ViewObject || state.DbtModel(id.Name) != "" {
		return nil
	}
	rules, err := p.rulesOver(id)
	if err != nil || len(rules) == 0 {
		return err
	}
	var renamed []*state.RenamedColumn
	if schemas, err := p.core.schemasOf(p.View, o); err == nil { // A damaged table can still be dropped.
		renamed = renamedColumns(rules, schemas)
	}
	if len(renamed) == 0 {
		return nil
	}
	scope := state.RuleScope{Warehouse: p.wh.Name, Namespace: id.Namespace, Entry: id.Name}
	rec, revision, err := p.View.Rules(scope)
	if err != nil {
		return ledger.Unreadable(err)
	}
	rec.Renamed = append(rec.Renamed, renamed...)
	if len(rec.Renamed) > maxRenamedColumns {
		return ledger.Refuse(ledger.KindInvalid, "Column %q of %s has a mask or filter by its old name %q, which a new table would lose. "+
			"First create the same mask or filter for column %[1]q", renamed[0].To, id, renamed[0].From)
	}
	p.Require(command.KeyUnchanged(scope.Key(), revision))
	return p.Put(scope.Key(), rec)
}

// renamedColumns returns the columns that a rule covers only through a former column name. The old schemas record the former names.
func renamedColumns(rules []*state.Rule, schemas *types.SchemaHistory) (renamed []*state.RenamedColumn) {
	for _, rule := range rules {
		for _, field := range fieldsOf(rule, schemas) {
			name := schemas.CurrentPathOf(field)
			covers := func(other *state.Rule) bool { return rule.RestrictsLike(other) && namesColumn(other, name) }
			listed := func(c *state.RenamedColumn) bool { return c.From == rule.Column && c.To == name }
			if name != "" && !slices.ContainsFunc(rules, covers) && !slices.ContainsFunc(renamed, listed) {
				renamed = append(renamed, &state.RenamedColumn{From: rule.Column, To: name})
			}
		}
	}
	return renamed
}

// namesColumn reports whether rule matches the column path, without regard to the column's former names.
func namesColumn(rule *state.Rule, path string) bool {
	only := types.SchemaHistoryOfNames([]string{types.FoldName(path)})
	if rule.Nested {
		return only.HadAnywhere(rule.Column)
	}
	return only.Had(rule.Column)
}
