package serve

import (
	"maps"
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

// OpeningLabels implements ledger.Permissions. It adds nothing to the read set, because the call's authorization has already added the
// policy sets of the cluster and the warehouse. So a change fails, and starts over, if the policies change before it applies.
func (p permissions) OpeningLabels(v *state.View, warehouse string, labels map[string]string) (map[string]string, error) {
	if len(labels) == 0 {
		return nil, nil
	}
	use, err := p.c.authorizer.LabelUse(v, warehouse)
	if err != nil {
		return nil, err
	}
	opening := maps.Clone(labels)
	maps.DeleteFunc(opening, func(key, value string) bool { return use.EffectOf(key, value) != authz.LabelOpens })
	return opening, nil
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
	// A label that only opens access stays with the old name, so it can't permit the drop under a temporary one.
	labels := state.MergeLabels(move.Before, move.Arriving)
	maps.DeleteFunc(labels.Object, func(key, value string) bool { return use.EffectOf(key, value) == authz.LabelOpens })
	from := Resource(kind, move.Warehouse, catalog.LabelledName{Path: move.From, Labels: labels})
	to := Resource(kind, move.Warehouse, catalog.LabelledName{Path: move.To, Labels: move.Present})
	name := catalog.Path(move.To)
	if state.DbtModel(to.Name) != "" {
		err := p.requireOr(drop, from, ledger.Refuse(ledger.KindInvalid, "The labelled %s can't get dbt's temporary name %s, because you may not drop it there. "+
			"Use an incremental model or on_table_exists: replace, or ask an owner to remove the label that protects it", from, name))
		if err != nil || move.SameModel {
			return err
		}
	}
	for _, label := range replacedLabels(move) {
		if use.Tested[label] {
			return ledger.Refuse(ledger.KindInvalid, "A policy depends on the label %s of the name %s, and the %s would bring another value. "+
				"Choose another name, or ask an owner to remove that label with floeberg %s label", label, name, kind, kind)
		}
	}
	if label := addedAmbiguousLabel(move, use); label != "" {
		return p.requireOr(authz.ActionManageLabels, to, ledger.Refuse(ledger.KindInvalid, "The %s would bring the label %s to the name %s, "+
			"and a policy might give access by it. This needs the permission ManageLabels on that name, so ask an owner", kind, label, name))
	}
	if label := otherOpeningValue(move, use); label != "" {
		return p.requireOr(authz.ActionManageLabels, to, ledger.Refuse(ledger.KindInvalid, "A policy gives access by the label %s of the name %s, "+
			"and the %s has another value. This needs the permission ManageLabels on that name, so ask an owner", label, name, kind))
	}
	if losesClosingLabel(move, use) {
		return p.requireOr(authz.ActionManageLabels, to, ledger.Refuse(ledger.KindInvalid, "A policy depends on a label that covers the %s now, "+
			"but it would bring another value to the name %s. This needs the permission ManageLabels on that name, so ask an owner", from, name))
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

// addedAmbiguousLabel returns a label, as KEY=VALUE, that is new to the target name and might give access to it. It returns "" if there
// is none. It ignores column labels, because they can only cause masks.
func addedAmbiguousLabel(move ledger.LabelMove, use authz.LabelUse) string {
	arriving := move.Arriving.GetObject()
	for _, key := range slices.Sorted(maps.Keys(arriving)) {
		label := key + "=" + arriving[key]
		if use.EffectOf(key, arriving[key]) == authz.LabelAmbiguous && !state.HasLabel(move.Present.GetObject(), label) {
			return label
		}
	}
	return ""
}

// otherOpeningValue returns a label of the target name, as KEY=VALUE, that might give access and for which the object has another value. It
// returns "" if there is none. The object's own value may stay with its old name, and would then no longer narrow the access.
func otherOpeningValue(move ledger.LabelMove, use authz.LabelUse) string {
	present := move.Present.GetObject()
	for _, key := range slices.Sorted(maps.Keys(present)) {
		label := key + "=" + present[key]
		own, hasKey := move.Before.GetObject()[key]
		if hasKey && own != present[key] && use.Effects[label]&authz.LabelOpens != 0 {
			return label
		}
	}
	return ""
}

// losesClosingLabel reports whether a label that might remove access covers the object before the move, but does not come along. This
// happens if the object is dropped or has a temporary name, and its own value differs from today's value of its lasting name.
func losesClosingLabel(move ledger.LabelMove, use authz.LabelUse) bool {
	for key, value := range move.Before.GetObject() {
		label := key + "=" + value
		mightClose := use.Opaque || use.Effects[label]&authz.LabelCloses != 0
		if mightClose && !state.HasLabel(move.Arriving.GetObject(), label) {
			return true
		}
	}
	return false
}
