package catalog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Stored labels identify a column by its path, whereas the API and older records use field ids. This file translates between the two
// forms.

// columnName returns the case-folded path that a field has now, or had last. It is "" if no schema has the field.
func columnName(schemas *types.SchemaHistory, id int) string {
	return types.FoldName(cmp.Or(schemas.CurrentPathOf(id), schemas.PathOf(id)))
}

// labelsByField returns the labels by field id. For each field, it merges the labels of all names that the field has
// had. On a conflict, the value under the current name wins.
func labelsByField(rec *state.Labels, schemas *types.SchemaHistory) map[int32]*state.FieldLabels {
	fields := map[int32]*state.FieldLabels{}
	maps.Copy(fields, rec.GetFields())
	for _, path := range slices.Sorted(maps.Keys(rec.GetColumns())) {
		for _, id := range schemas.IDs(path) {
			current := rec.Columns[columnName(schemas, id)]
			fields[int32(id)] = fields[int32(id)].With(rec.Columns[path]).With(current)
		}
	}
	return fields
}

// withColumnNames returns a copy of rec that stores column labels by name instead of by field id. Each field's labels are also stored
// under the field's latest name. The parameters before and after are the schemas of two versions of one table, and may be identical.
func withColumnNames(rec *state.Labels, before, after *types.SchemaHistory) *state.Labels {
	out := state.MergeLabels(rec)
	clear(out.Fields)
	fields := labelsByField(rec, before)
	// If a dropped column had the same name, the labels of the newer column win.
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(fields))) {
		for _, name := range []string{columnName(before, int(id)), columnName(after, int(id))} {
			if name != "" {
				out.Columns[name] = fields[id].With(out.Columns[name])
			}
		}
	}
	return out
}

// byColumnNames returns rec with its column labels keyed by name instead of by field id, using the stored schemas of o. Unreadable
// schemas cause an error only if labels would be lost, so that a damaged object can usually still be dropped.
func (lm *labelsAndMasks) byColumnNames(rec *state.Labels, o *object) (*state.Labels, error) {
	if !rec.HasColumns() {
		return rec, nil
	}
	schemas, err := schemasOf(lm.schemas, lm.plan.View, o)
	if err == nil {
		return withColumnNames(rec, schemas, schemas), nil
	}
	if len(rec.Fields) > 0 {
		return nil, ledger.RefuseBecause(ledger.KindInvalid, err, "The schemas of %s can't be read, so its columns would lose their labels. "+
			"Repair it, or first remove its labels with DELETE /management/v1/labels", o.path)
	}
	return rec, nil
}

// recordColumnNames stores the labels and masks of a table or view by column name. The labels and masks must also apply to a later table or
// view with the same name. The later object lacks the old field ids and schemas, so only column names can identify its columns.
func (lm *labelsAndMasks) recordColumnNames(o *object) error {
	labels, err := lm.labelsAt(o.path.Identifier())
	if err != nil {
		return err
	}
	named, err := lm.byColumnNames(labels.record, o)
	if err != nil {
		return err
	}
	if err := lm.putLabels(labels, named); err != nil {
		return err
	}
	return lm.recordRenamedColumns(o)
}

// followColumns copies the labels of renamed columns to the columns' new names, so that the old schemas can be removed. The parameters base
// and next are the table or view before and after a change. Both must use the same field ids.
func (lm *labelsAndMasks) followColumns(id Identifier, base, next hasSchemaHistory) error {
	labels, err := lm.labelsAt(id)
	if err != nil || !labels.record.HasColumns() {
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
	named := withColumnNames(labels.record, before, after)
	if err := checkLabelsGrowth(labels.record, named); err != nil {
		return err
	}
	return lm.putLabels(labels, named)
}

// schemasOf returns the schemas of a table or view, from the cache if possible.
func schemasOf(cache *newest.Cache[*types.SchemaHistory], v *state.View, o *object) (*types.SchemaHistory, error) {
	id := string(o.record.GetId())
	if cached, ok := cache.Get(id, o.revision); ok {
		return cached, nil
	}
	schemas, err := o.schemaHistory(v)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	cache.Keep(id, o.revision, schemas, schemas.Bytes())
	return schemas, nil
}

// labelsOf returns the labels of a stored table or view.
func (c *core) labelsOf(v *state.View, o *object) (Labels, error) {
	return resolveLabels(o.labels, o.labelsRevision, func() (*types.SchemaHistory, error) { return schemasOf(c.schemas, v, o) })
}

// resolveLabels returns a record's labels by field id. It reads the schemas only if they are needed.
func resolveLabels(rec *state.Labels, revision uint64, readSchemas func() (*types.SchemaHistory, error)) (Labels, error) {
	out := Labels{Object: rec.GetObject(), Revision: revision}
	if !rec.HasColumns() {
		return out, nil
	}
	schemas, err := readSchemas()
	if err != nil {
		return Labels{}, err
	}
	out.Fields, out.Absent = map[int32]map[string]string{}, map[string]map[string]string{}
	for id, field := range labelsByField(rec, schemas) {
		out.Fields[id] = field.GetLabels()
	}
	for path, column := range rec.Columns {
		if len(schemas.IDs(path)) == 0 {
			out.Absent[path] = column.GetLabels()
		}
	}
	return out, nil
}

// addLabels sets result.Labels to the labels stored under the given identifier, including the plan's changes.
func (lm *labelsAndMasks) addLabels(result *Table, id Identifier, version hasSchemaHistory) error {
	labels, err := lm.labelsAt(id)
	if err != nil {
		return err
	}
	result.Labels, err = resolveLabels(labels.record, labels.revision, version.SchemaHistory)
	if err != nil {
		return metadata.Refusal(err)
	}
	if labels.written {
		lm.plan.OnApplied(func(res ledger.Result) { result.Labels.Revision = res.Revision })
	}
	return nil
}
