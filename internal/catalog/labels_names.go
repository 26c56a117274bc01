package catalog

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Labels belong to a name. This file keeps them in place when tables and views are created, renamed and dropped.
// authz/DESIGN.md has the rules.

// plannedLabels holds the labels of a name, including the changes that the plan has made so far. This is needed because
// one undo can free a name and then give it to another object.
type plannedLabels struct {
	key []byte
	// record must not be modified; putLabels replaces it.
	record *state.Labels
	// revision is the revision of the stored record. written is true if the plan replaces that record.
	revision uint64
	written  bool
}

// labelsAt returns the labels of a name, and requires that no other transaction changes them.
func (lm *labelsAndMasks) labelsAt(id Identifier) (*plannedLabels, error) {
	key := state.LabelsKey(lm.warehouse, id.Namespace, id.Name)
	if known := lm.labels[string(key)]; known != nil {
		return known, nil
	}
	rec, revision, err := lm.plan.View.Labels(lm.warehouse, id.Namespace, id.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	lm.plan.Require(command.KeyUnchanged(key, revision))
	if lm.labels == nil {
		lm.labels = map[string]*plannedLabels{}
	}
	labels := &plannedLabels{key: key, record: rec, revision: revision}
	lm.labels[string(key)] = labels
	return labels, nil
}

// putLabels replaces the labels of a name, if they differ.
func (lm *labelsAndMasks) putLabels(labels *plannedLabels, rec *state.Labels) error {
	if proto.Equal(labels.record, rec) {
		return nil
	}
	labels.record, labels.written = rec, true
	if rec.IsEmpty() {
		lm.plan.Write(command.DeleteKey(labels.key))
		return nil
	}
	return lm.plan.Put(labels.key, rec)
}

// leaveName updates the labels of a name whose table or view is dropped or renamed. Normally the name keeps its labels and masks,
// stored by column name. But the labels are deleted if the name is one of dbt's temporary names.
func (lm *labelsAndMasks) leaveName(o *object) error {
	id := o.path.Identifier()
	if state.DbtModel(id.Name) == "" {
		return lm.recordColumnNames(o)
	}
	labels, err := lm.labelsAt(id)
	if err != nil {
		return err
	}
	return lm.putLabels(labels, &state.Labels{})
}

// takeName brings the labels of a table or view to the name that it gets by a rename or an undrop. It refuses a name under which the
// object would lose a restriction, unless mode allows that.
func (lm *labelsAndMasks) takeName(o *object, name Identifier, mode liftMode) error {
	move, err := lm.labelMove(o, name)
	if err != nil {
		return err
	}
	if err := lm.checkRestrictionsFollow(o, name, state.MergeLabels(move.Present, move.Arriving), mode); err != nil {
		return err
	}
	return lm.bringLabels(move)
}

// protectTemporaryName handles a table or view that gets a temporary dbt name, such as orders__dbt_tmp. It ensures that the labels and
// masks of the dbt model (orders) also cover that object. It does nothing for other names.
func (lm *labelsAndMasks) protectTemporaryName(id Identifier) error {
	model := Identifier{id.Namespace, state.DbtModel(id.Name)}
	if model.Name == "" {
		return nil
	}
	for _, kind := range []ObjectKind{TableObject, ViewObject} {
		o, err := findObject(lm.plan.View, lm.warehouse, kind, model.Path())
		if err != nil {
			return err
		}
		if o == nil || lm.vacated[string(o.key)] {
			continue
		}
		return lm.recordColumnNames(o)
	}
	return nil
}

// bringLabels merges the labels that a table or view brings along into the labels of its new name.
func (lm *labelsAndMasks) bringLabels(move ledger.LabelMove) error {
	to := Path(move.To).Identifier()
	if err := lm.protectTemporaryName(to); err != nil {
		return err
	}
	if move.Before.IsEmpty() {
		return nil
	}
	present, err := lm.labelsAt(to)
	if err != nil {
		return err
	}
	if err := lm.may.RequireLabelMove(lm.plan.View, move); err != nil {
		return err
	}
	merged := state.MergeLabels(move.Present, move.Arriving)
	if err := checkLabelsGrowth(move.Arriving, merged); err != nil {
		return err
	}
	return lm.putLabels(present, merged)
}

// labelMove returns the labels that are involved when a table or view gets a name. The object brings its own labels and those of
// inheritedLabels, except the labels that only open access. Like grants, these stay with their name.
func (lm *labelsAndMasks) labelMove(o *object, to Identifier) (ledger.LabelMove, error) {
	present, err := lm.labelsAt(to)
	if err != nil {
		return ledger.LabelMove{}, err
	}
	move := ledger.LabelMove{
		Warehouse: lm.warehouse, View: o.kind == ViewObject, From: o.path, To: to.Path(),
		SameModel: o.dropped == nil && sameModel(o.path.Identifier(), to),
		Present:   present.record,
	}
	inherited, err := lm.inheritedLabels(o, to)
	if err != nil {
		return move, err
	}
	move.Before = state.MergeLabels(o.labels, inherited)
	inherited, err = lm.withoutOpeningLabels(inherited)
	if err != nil {
		return move, err
	}
	own, err := lm.withoutOpeningLabels(o.labels)
	if err != nil {
		return move, err
	}
	move.Arriving, err = lm.byColumnNames(state.MergeLabels(inherited, own), o)
	return move, err
}

// sameModel reports whether two names are equal, apart from a suffix of dbt's temporary names.
func sameModel(a, b Identifier) bool {
	return slices.Equal(a.Namespace, b.Namespace) && state.LastingName(a.Name) == state.LastingName(b.Name)
}

// inheritedLabels returns the labels that cover a table or view without being its own. They matter only for a move to an unrelated name:
//
//   - If the old name is a temporary name of a dbt model, they are the model's labels.
//   - If the object is undropped, they are the labels that its old name has today.
func (lm *labelsAndMasks) inheritedLabels(o *object, to Identifier) (*state.Labels, error) {
	from := o.path.Identifier()
	model := Identifier{from.Namespace, state.LastingName(from.Name)}
	hasLabelsOfModel := o.dropped == nil && model.Name == from.Name
	if hasLabelsOfModel || sameModel(from, to) {
		return nil, nil
	}
	ofModel, err := lm.labelsAt(model)
	if err != nil {
		return nil, err
	}
	// Omit the labels that are keyed by field id, because the model's ids don't match this object's columns.
	return &state.Labels{Object: ofModel.record.Object, Columns: ofModel.record.Columns}, nil
}

// withoutOpeningLabels returns a copy of rec without the labels that only open access.
func (lm *labelsAndMasks) withoutOpeningLabels(rec *state.Labels) (*state.Labels, error) {
	opening, err := lm.may.OpeningLabels(lm.plan.View, lm.warehouse, rec.GetObject())
	if err != nil {
		return nil, err
	}
	rest := state.MergeLabels(rec)
	for key := range opening {
		delete(rest.Object, key)
	}
	return rest, nil
}
