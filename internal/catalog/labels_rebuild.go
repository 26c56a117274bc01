package catalog

import (
	"maps"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
)

// inheritLabels gives dbt's new build of a table or view the labels of the one that it will replace. Otherwise each build would
// lift the policies that depend on labels. Columns are matched by name.
func (p *plan) inheritLabels(id Identifier, build hasLineage) error {
	name, isBuild := strings.CutSuffix(id.Name, state.DbtBuildSuffix)
	if !isBuild {
		return nil
	}
	// If a run has failed between its two renames, only the backup is left.
	model, err := p.firstEntry(id.Namespace, name, name+state.DbtBackupSuffix)
	if model == nil || model.labelsRevision == 0 {
		return err
	}
	before, err := model.lineage(p.View)
	if err != nil {
		return metadata.Refusal(err)
	}
	after, err := build.Lineage()
	if err != nil {
		return metadata.Refusal(err)
	}
	labels := &state.Labels{Object: model.labels.GetObject(), Fields: map[int32]*state.FieldLabels{}}
	for _, column := range after.Names() {
		merged := map[string]string{}
		for _, field := range before.IDs(column) {
			maps.Copy(merged, model.labels.GetFields()[int32(field)].GetLabels())
		}
		for _, field := range after.IDs(column) {
			if len(merged) > 0 {
				labels.Fields[int32(field)] = &state.FieldLabels{Labels: merged}
			}
		}
	}
	if len(labels.Object)+len(labels.Fields) == 0 {
		return nil
	}
	p.Require(command.KeyUnchanged(state.LabelsKey(p.wh.Name, id.Namespace, model.path.Identifier().Name), model.labelsRevision))
	return p.Put(state.LabelsKey(p.wh.Name, id.Namespace, id.Name), labels)
}

// firstEntry returns the table or view with the first of some names that exists, or nil.
func (p *plan) firstEntry(namespace Namespace, names ...string) (*object, error) {
	for _, name := range names {
		for _, kind := range []ObjectKind{TableObject, ViewObject} {
			if o, err := findObject(p.View, p.wh.Name, kind, Identifier{namespace, name}.Path()); err != nil || o != nil {
				return o, err
			}
		}
	}
	return nil, nil
}
