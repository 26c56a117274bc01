package catalog

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Labels are the labels of a table or view and of its columns.
type Labels struct {
	Object map[string]string
	// Fields has the labels of columns by field id.
	Fields map[int32]map[string]string
	// Absent holds the stored labels of columns that the table or view currently lacks. The key is the column's case-folded path.
	Absent map[string]map[string]string
	// Vacant is true if no table or view has the name.
	Vacant bool
	// Revision changes whenever the labels change. It is 0 if there are no labels.
	Revision uint64
	Index    uint64
}

// LabelsChange sets labels, and removes those whose value is nil.
type LabelsChange struct {
	Object map[string]*string
	Fields map[int32]map[string]*string
	// RemoveAbsent lists label keys to remove from columns that the table or view currently lacks. The map's key is the column's path, as in
	// Labels.Absent.
	RemoveAbsent map[string][]string
	// Clear removes all labels first.
	Clear bool
	// AllowVacant accepts a name that has labels, but no table or view. Such labels can only be removed.
	AllowVacant bool
}

// Labels are limited in number and size, because every load of a table reads them.
const (
	maxLabels          = 50 // per table, view or column
	maxLabelKeyBytes   = 128
	maxLabelValueBytes = 256
	maxLabelsBytes     = 256 << 10 // per table or view, including its columns
)

// labelKey matches a valid label key. A key can't contain "=", because policies write a label as KEY or KEY=VALUE. It
// can't end with "-", because KEY- removes a label on the command line.
var labelKey = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._/-]*[A-Za-z0-9])?$`)

// Labels returns the labels of a table or of a view. If no table or view has the name, it returns the labels that are
// still stored under that name.
func (c *Catalog) Labels(ctx context.Context, read ledger.Read, warehouse string, id Identifier, view bool) (*Labels, error) {
	if view {
		return views.labels(ctx, c.core, read, warehouse, id)
	}
	return tables.labels(ctx, c.core, read, warehouse, id)
}

// ChangeLabels changes the labels of a table, or of a view, and returns the log index of the change.
func (c *Catalog) ChangeLabels(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, view bool, change LabelsChange) (uint64, error) {
	if view {
		return views.changeLabels(ctx, c.core, ch, warehouse, id, change)
	}
	return tables.changeLabels(ctx, c.core, ch, warehouse, id, change)
}

func (k *kind[R]) labels(ctx context.Context, c *core, read ledger.Read, warehouse string, id Identifier) (*Labels, error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, err
	}
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	kept, err := vacantLabels(v, wh.Name, id)
	if err != nil {
		return nil, err
	}
	if !kept.IsEmpty() {
		labels, err := resolveLabels(kept, 0, noSchemas)
		labels.Vacant, labels.Index = true, v.Index
		return &labels, err
	}
	e, err := k.find(v, wh.Name, id)
	if err != nil {
		return nil, err
	}
	labels, err := c.labelsOf(v, e.asObject(id))
	labels.Index = v.Index
	return &labels, err
}

// noSchemas returns an empty schema history. It is used for a name that no table or view has.
func noSchemas() (*types.SchemaHistory, error) { return types.SchemaHistoryOfNames(nil), nil }

// vacantLabels returns the labels of a name, or nil if a table or view has that name.
func vacantLabels(v *state.View, warehouse string, id Identifier) (*state.Labels, error) {
	for _, kind := range []ObjectKind{TableObject, ViewObject} {
		o, err := findObject(v, warehouse, kind, id.Path())
		if err != nil || o != nil {
			return nil, err
		}
	}
	rec, _, err := v.Labels(warehouse, id.Namespace, id.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return rec, nil
}

func (k *kind[R]) changeLabels(ctx context.Context, c *core, ch ledger.Change, warehouse string, id Identifier, change LabelsChange) (uint64, error) {
	res, err := k.change(ctx, c, ch, warehouse, id, "label", func(_ context.Context, p *plan) error {
		kept, err := vacantLabels(p.View, p.wh.Name, id)
		if err != nil {
			return err
		}
		needsObject := !change.AllowVacant || ch.ExpectedUUID != "" || setsLabel(change.Object) || len(change.Fields) > 0
		if !kept.IsEmpty() && !needsObject {
			p.Require(command.KeyAbsent(TableObject.key(p.wh.Name, id.Path())), command.KeyAbsent(ViewObject.key(p.wh.Name, id.Path())))
			return p.labelsAndMasks.changeLabels(id, change, noSchemas)
		}
		e, err := k.findExpected(p, ch, id)
		if err != nil {
			return err
		}
		// Require that the table is unchanged, because it could be dropped and created again, or lose the column, before the plan applies.
		p.Require(command.KeyUnchanged(e.key, e.revision))
		err = p.labelsAndMasks.changeLabels(id, change, func() (*types.SchemaHistory, error) { return schemasOf(c.schemas, p.View, e.asObject(id)) })
		if err != nil || p.Nothing {
			return err
		}
		p.Event(eventOf(strings.ToLower(string(k.holder))+".label", p.wh, id, e.record))
		return nil
	})
	return res.Index, WithoutConflict(id, err)
}

func (lm *labelsAndMasks) changeLabels(id Identifier, change LabelsChange, readSchemas func() (*types.SchemaHistory, error)) error {
	labels, err := lm.labelsAt(id)
	if err != nil {
		return err
	}
	rec := state.MergeLabels(labels.record)
	if change.Clear {
		rec = state.MergeLabels()
	}
	if len(change.Fields)+len(change.RemoveAbsent) > 0 {
		schemas, err := readSchemas()
		if err != nil {
			return err
		}
		rec = withColumnNames(rec, schemas, schemas)
		if err := changeColumnLabels(rec, change, schemas); err != nil {
			return err
		}
	}
	rec.Object, err = merge(rec.Object, change.Object)
	if err != nil {
		return err
	}
	if err := checkLabelsGrowth(labels.record, rec); err != nil {
		return err
	}
	lm.plan.Nothing = proto.Equal(rec, labels.record)
	return lm.putLabels(labels, rec)
}

// changeColumnLabels applies the column labels of a change to rec. Each column that gets a label must be in the current
// schema.
func changeColumnLabels(rec *state.Labels, change LabelsChange, schemas *types.SchemaHistory) error {
	for _, id := range slices.Sorted(maps.Keys(change.Fields)) {
		if setsLabel(change.Fields[id]) && schemas.CurrentPathOf(int(id)) == "" {
			return ledger.Refuse(ledger.KindInvalid, "Invalid labels: there is no column with field id %d", id)
		}
		if err := changeField(rec, schemas, int(id), change.Fields[id]); err != nil {
			return err
		}
	}
	for path, keys := range change.RemoveAbsent {
		if len(schemas.IDs(path)) > 0 {
			return ledger.Refuse(ledger.KindInvalid, "Invalid labels: column %q is not absent; name it by its field id", usertext.Excerpt(path))
		}
		removals := map[string]*string{}
		for _, key := range keys {
			removals[key] = nil
		}
		if err := changeColumn(rec.Columns, types.FoldName(path), removals); err != nil {
			return err
		}
	}
	return nil
}

// changeField changes the labels of a field under its current name and under its former names. If another column now has one of the former
// names, changeField refuses to change the labels under that name.
func changeField(rec *state.Labels, schemas *types.SchemaHistory, id int, change map[string]*string) error {
	current := types.FoldName(schemas.CurrentPathOf(id))
	for path, column := range rec.Columns {
		if path == current || !slices.Contains(schemas.IDs(path), id) {
			continue
		}
		outdated := outdatedLabels(column.GetLabels(), change)
		hasName := func(other int) bool { return types.FoldName(schemas.CurrentPathOf(other)) == path }
		if len(outdated) > 0 && slices.ContainsFunc(schemas.IDs(path), hasName) {
			return ledger.Refuse(ledger.KindInvalid, "Invalid labels: the column with field id %d once had the name %q, "+
				"and shares the labels of the column that has it now; change them there first", id, path)
		}
		if err := changeColumn(rec.Columns, path, outdated); err != nil {
			return err
		}
	}
	return changeColumn(rec.Columns, current, change)
}

// outdatedLabels returns the part of a change that removes or replaces existing labels.
func outdatedLabels(labels map[string]string, change map[string]*string) map[string]*string {
	outdated := map[string]*string{}
	for key, value := range change {
		if old, exists := labels[key]; exists && (value == nil || *value != old) {
			outdated[key] = value
		}
	}
	return outdated
}

// changeColumn changes the labels of one column, and deletes the column's entry when its last label is removed.
func changeColumn(columns map[string]*state.FieldLabels, column string, change map[string]*string) error {
	labels, err := merge(columns[column].GetLabels(), change)
	if err != nil {
		return err
	}
	if len(labels) == 0 {
		delete(columns, column)
		return nil
	}
	columns[column] = &state.FieldLabels{Labels: labels}
	return nil
}

// checkLabelsGrowth refuses a record of labels that grows beyond the size limit. The limit is higher for the one change that converts
// the record from field ids to column paths.
func checkLabelsGrowth(before, after *state.Labels) error {
	converts := len(before.GetFields()) > 0 && len(after.GetFields()) == 0
	limit := max(maxLabelsBytes, proto.Size(before))
	if converts {
		limit += maxLabelsBytes
	}
	if size := proto.Size(after); size > limit {
		return ledger.Refuse(ledger.KindTooLarge, "The labels are too large: %d bytes in all, at most %d are possible; remove some first", size, maxLabelsBytes)
	}
	return nil
}

// setsLabel reports whether a change does more than remove labels.
func setsLabel(change map[string]*string) bool {
	for _, value := range change {
		if value != nil {
			return true
		}
	}
	return false
}

// merge applies a change to the labels of one object and returns the result. A nil value removes a label.
func merge(labels map[string]string, change map[string]*string) (map[string]string, error) {
	if labels == nil {
		labels = map[string]string{}
	}
	for key, value := range change {
		if value == nil {
			delete(labels, key)
			continue
		}
		if !labelKey.MatchString(key) || len(key) > maxLabelKeyBytes {
			return nil, ledger.Refuse(ledger.KindInvalid, "Invalid label %q: a key has up to %d letters, digits, dots, dashes, underscores and slashes, "+
				"and begins and ends with a letter or digit", usertext.Excerpt(key), maxLabelKeyBytes)
		}
		if len(*value) > maxLabelValueBytes || !utf8.ValidString(*value) || strings.ContainsFunc(*value, unicode.IsControl) {
			return nil, ledger.Refuse(ledger.KindInvalid, "Invalid label %s: a value has up to %d bytes without control characters", key, maxLabelValueBytes)
		}
		labels[key] = *value
	}
	if len(labels) > maxLabels && setsLabel(change) {
		return nil, ledger.Refuse(ledger.KindInvalid, "Invalid labels: %d on one object, at most %d are possible", len(labels), maxLabels)
	}
	return labels, nil
}
