package serve

import (
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

func (p permissions) PoliciesUseLabels(v *state.View, warehouse string) (bool, error) {
	use, err := p.c.authorizer.LabelUse(v, warehouse)
	return use.Any, err
}

// RequireLabelMove checks a move of labels to a new name. It returns an error if the arriving labels would widen the access to that name,
// or would disable a label that a policy depends on. The error has the status 400, because Trino would hide the message of a 403.
func (p permissions) RequireLabelMove(v *state.View, move ledger.LabelMove) error {
	use, err := p.c.authorizer.LabelUse(v, move.Warehouse)
	if err != nil || !use.Any {
		return err
	}
	kind, drop := catalog.TableObject, authz.ActionDropTable
	if move.View {
		kind, drop = catalog.ViewObject, authz.ActionDropView
	}
	from := Resource(kind, move.Warehouse, catalog.LabelledName{Path: move.From, Labels: move.Arriving})
	to := Resource(kind, move.Warehouse, catalog.LabelledName{Path: move.To, Labels: move.Present})
	name := catalog.Path(move.To)
	if state.DbtModel(to.Name) != "" {
		return p.requireOr(drop, from, ledger.Refuse(ledger.KindInvalid, "The labelled %s can't get dbt's temporary name %s, because you may not drop it. "+
			"Use an incremental model or on_table_exists: replace, or ask an owner to remove the label that protects it", from, name))
	}
	for _, label := range replacedLabels(move) {
		if use.Tested[label] {
			return ledger.Refuse(ledger.KindInvalid, "A policy depends on the label %s of the name %s, and the %s would bring another value. "+
				"Choose another name, or ask an owner to remove that label with floeberg %s label", label, name, kind, kind)
		}
	}
	if use.CanPermit && addsLabel(move) {
		return p.requireOr(authz.ActionManageLabels, to, ledger.Refuse(ledger.KindInvalid, "The %s would bring new labels to the name %s, "+
			"and policies give access by labels. This needs the permission ManageLabels on that name, so ask an owner", kind, name))
	}
	return nil
}

// requireOr returns the refusal unless the caller has a permission.
func (p permissions) requireOr(action authz.Action, on authz.Resource, refusal error) error {
	decision, err := p.c.consult(p.c.Request.Context(), action, on, authz.AccessNone)
	if err != nil || decision.Allowed {
		return err
	}
	return refusal
}

// replacedLabels returns the labels whose values the move would overwrite at the target name, including column labels. The result
// is sorted, and each label has the form KEY=VALUE.
func replacedLabels(move ledger.LabelMove) (replaced []string) {
	compare := func(present, arriving map[string]string) {
		for key, value := range present {
			if other, arrives := arriving[key]; arrives && other != value {
				replaced = append(replaced, key+"="+value)
			}
		}
	}
	compare(move.Present.GetObject(), move.Arriving.GetObject())
	for path, column := range move.Present.GetColumns() {
		compare(column.GetLabels(), move.Arriving.GetColumns()[path].GetLabels())
	}
	slices.Sort(replaced)
	return replaced
}

// addsLabel reports whether the move gives the target name a new label, or a new value for a label. It ignores column labels, because
// they can only cause masks.
func addsLabel(move ledger.LabelMove) bool {
	for key, value := range move.Arriving.GetObject() {
		if !state.HasLabel(move.Present.GetObject(), key+"="+value) {
			return true
		}
	}
	return false
}
