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

// labelsStayWithNames reports whether all cluster members support two features: a name keeps its labels after its table or view is
// gone, and labels that are stored by column path are enforced.
func (p *plan) labelsStayWithNames() bool { return p.View.CommandVersion >= command.NameLabelsVersion }

// labelsAt returns the labels of a name, and requires that no other transaction changes them.
func (p *plan) labelsAt(id Identifier) (*plannedLabels, error) {
	key := state.LabelsKey(p.wh.Name, id.Namespace, id.Name)
	if known := p.labels[string(key)]; known != nil {
		return known, nil
	}
	rec, revision, err := p.View.Labels(p.wh.Name, id.Namespace, id.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	p.Require(command.KeyUnchanged(key, revision))
	if p.labels == nil {
		p.labels = map[string]*plannedLabels{}
	}
	labels := &plannedLabels{key: key, record: rec, revision: revision}
	p.labels[string(key)] = labels
	return labels, nil
}

// putLabels replaces the labels of a name, if they differ.
func (p *plan) putLabels(labels *plannedLabels, rec *state.Labels) error {
	if proto.Equal(labels.record, rec) {
		return nil
	}
	labels.record, labels.written = rec, true
	if rec.IsEmpty() {
		p.Write(command.DeleteKey(labels.key))
		return nil
	}
	return p.Put(labels.key, rec)
}

// leaveName updates the labels of a name whose table or view is dropped or renamed. Normally the name keeps its labels and masks,
// stored by column name. But the labels are deleted if the name is one of dbt's temporary names, or if labelsStayWithNames is still
// false during an upgrade.
func (p *plan) leaveName(o *object) error {
	id := o.path.Identifier()
	if p.labelsStayWithNames() && state.DbtModel(id.Name) == "" {
		return p.recordColumnNames(o)
	}
	labels, err := p.labelsAt(id)
	if err != nil {
		return err
	}
	return p.putLabels(labels, &state.Labels{})
}

// protectTemporaryName handles a table or view that gets a temporary dbt name, such as orders__dbt_tmp. It ensures that the labels and
// masks of the dbt model (orders) also cover that object. It does nothing for other names.
func (p *plan) protectTemporaryName(id Identifier) error {
	model := Identifier{id.Namespace, state.DbtModel(id.Name)}
	if model.Name == "" {
		return nil
	}
	for _, kind := range []ObjectKind{TableObject, ViewObject} {
		o, err := findObject(p.View, p.wh.Name, kind, model.Path())
		if err != nil {
			return err
		}
		if o == nil || p.vacated[string(o.key)] {
			continue
		}
		if !p.labelsStayWithNames() {
			return p.checkBuildBeforeUpgrade(o)
		}
		return p.recordColumnNames(o)
	}
	return nil
}

// checkBuildBeforeUpgrade refuses a dbt build of a labelled model if policies use labels. Until the upgrade is final,
// the new build would lose the labels.
func (p *plan) checkBuildBeforeUpgrade(model *object) error {
	if model.labels.IsEmpty() {
		return nil
	}
	used, err := p.may.PoliciesUseLabels(p.View, p.wh.Name)
	if err != nil || !used {
		return err
	}
	return ledger.Refuse(ledger.KindInvalid, "dbt's new build of %s would lack its labels, because the upgrade is not final. "+
		"Upgrade all nodes, and with --upgrade manual run floeberg cluster upgrade finish", model.path)
}

// bringLabels merges the labels of a table or view into the labels of its new name.
func (p *plan) bringLabels(o *object, to Identifier) error {
	if err := p.protectTemporaryName(to); err != nil {
		return err
	}
	present, err := p.labelsAt(to)
	if err != nil {
		return err
	}
	arriving, err := p.arrivingLabels(o, to)
	if err != nil || arriving.IsEmpty() {
		return err
	}
	if !p.labelsStayWithNames() {
		return p.putLabels(present, arriving)
	}
	move := ledger.LabelMove{Warehouse: p.wh.Name, View: o.kind == ViewObject, From: o.path, To: to.Path(), Arriving: arriving, Present: present.record}
	if err := p.may.RequireLabelMove(p.View, move); err != nil {
		return err
	}
	merged := state.MergeLabels(present.record, arriving)
	if err := checkLabelsGrowth(arriving, merged); err != nil {
		return err
	}
	return p.putLabels(present, merged)
}

// arrivingLabels returns the labels that a table or view has when it moves to a new name. In two cases, a move to an unrelated name
// adds more labels to the object's own:
//
//   - If the old name is a temporary name of a dbt model, the model's labels are added.
//   - If the object is undropped, the labels that were set on its old name since the drop are added.
func (p *plan) arrivingLabels(o *object, to Identifier) (*state.Labels, error) {
	if !p.labelsStayWithNames() {
		return o.labels, nil
	}
	labels, from := o.labels, o.path.Identifier()
	model := Identifier{from.Namespace, state.LastingName(from.Name)}
	lacksLabelsOfModel := o.dropped != nil || model.Name != from.Name
	staysWithModel := slices.Equal(model.Namespace, to.Namespace) && model.Name == state.LastingName(to.Name)
	if lacksLabelsOfModel && !staysWithModel {
		ofModel, err := p.labelsAt(model)
		if err != nil {
			return nil, err
		}
		// Omit the labels that are keyed by field id, because the model's ids don't match this object's columns.
		labels = state.MergeLabels(&state.Labels{Object: ofModel.record.Object, Columns: ofModel.record.Columns}, labels)
	}
	return p.byColumnNames(labels, o)
}

// labelsAfterMove returns the labels that a table or view has under a new name.
func (p *plan) labelsAfterMove(o *object, to Identifier) (*state.Labels, error) {
	present, err := p.labelsAt(to)
	if err != nil {
		return nil, err
	}
	arriving, err := p.arrivingLabels(o, to)
	return state.MergeLabels(present.record, arriving), err
}
