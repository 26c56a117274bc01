package iceberg

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// The properties of a table's row retention. They are never inherited.
const (
	PropRetainRows = "floeberg.retain-rows"
	PropRetainBy   = "floeberg.retain-by"
)

// RetainWork is the value of MaintenanceKey in a snapshot that removes old partitions. Its operation is delete.
const RetainWork = "retain"

const maxRetainedDays = 36500

// Retention is a rule that says for how many days a table keeps its rows. The zero value means that there is no rule.
type Retention struct {
	Days int64
	// Column is a date or a timestamp of the current schema.
	Column types.NamedField
}

// IsRetention reports whether the catalog has removed old partitions in the snapshot.
func (s *Snapshot) IsRetention() bool { return s.Maintenance && s.Operation == "delete" }

// AppliesRetention reports whether a commit adds a snapshot for which IsRetention is true.
func AppliesRetention(ups []Update) bool {
	return slices.ContainsFunc(ups, func(u Update) bool { return u.snapshot != nil && u.snapshot.IsRetention() })
}

// HasRetention reports whether the table asks for row retention. The rule may be invalid.
func (t *Table) HasRetention() bool {
	text, isSet := t.properties[PropRetainRows]
	return isSet && !strings.EqualFold(text, "off")
}

// Retention returns the table's rule.
func (t *Table) Retention() (Retention, error) {
	if !t.HasRetention() {
		return Retention{}, nil
	}
	text := t.properties[PropRetainRows]
	number, inDays := strings.CutSuffix(text, "d")
	days, err := strconv.ParseInt(number, 10, 64)
	if !inDays || err != nil || days < 1 || days > maxRetainedDays {
		return Retention{}, formaterr.Invalidf("Invalid %s %.60q: expected days from 1d to %dd, such as 400d, or off", PropRetainRows, text, maxRetainedDays)
	}
	column, err := t.retentionColumn()
	if err != nil {
		return Retention{}, err
	}
	return Retention{days, column}, nil
}

// retentionColumn returns the column that PropRetainBy names, even if that column was renamed. It takes the field id from the current schema,
// or else from the newest schema that has the name.
func (t *Table) retentionColumn() (types.NamedField, error) {
	name := t.properties[PropRetainBy]
	current, err := t.currentSchema().Index()
	if err != nil {
		return types.NamedField{}, err
	}
	named := current.FieldByName(name)
	for i := len(t.schemas) - 1; i >= 0 && named == nil; i-- {
		earlier, err := t.schemas[i].Index()
		if err != nil {
			return types.NamedField{}, err
		}
		named = earlier.FieldByName(name)
	}
	if named != nil {
		if f := current.FieldByID(named.ID); f != nil && f.Type.HasDate() {
			return types.NamedField{Field: f.Field, Path: f.Path}, nil
		}
	}
	return types.NamedField{}, t.invalidRetentionColumn()
}

func (t *Table) invalidRetentionColumn() error {
	given := "it is not set"
	if name, isSet := t.properties[PropRetainBy]; isSet {
		given = fmt.Sprintf("%.100q does not", name)
	}
	return formaterr.Invalidf("The property %s must name a date or timestamp column that partitions the table by year, month, day, hour or identity, but %s. "+
		"Possible columns: %.300s", PropRetainBy, given, cmp.Or(strings.Join(t.timePartitionColumns(), ", "), "none"))
}

func (t *Table) timePartitionColumns() (paths []string) {
	fields, _ := t.currentSchema().AllFields() // A damaged schema has no columns.
	for _, column := range fields {
		if len(TimeTransforms(t.spec(t.defaultSpecID), column.Field)) > 0 {
			paths = append(paths, column.Path)
		}
	}
	return paths
}

// TimeTransforms returns the transforms of the partition fields that confine a date or timestamp column to a time range.
// The key is the field's position in the spec.
func TimeTransforms(spec *types.PartitionSpec, column *types.Field) map[int]types.Transform {
	found := map[int]types.Transform{}
	for i, f := range spec.Fields {
		if transform, ok := f.TransformOf(column.Type); ok && f.SourceIDs[0] == column.ID && column.Type.HasDate() && !transform.IsBucket() {
			found[i] = transform
		}
	}
	return found
}

// ChangesRetention reports whether two versions of a table differ in the properties of row retention. base is nil for a new table.
func ChangesRetention(base, t *Table) bool {
	var before map[string]string
	if base != nil {
		before = base.properties
	}
	return slices.ContainsFunc([]string{PropRetainRows, PropRetainBy}, func(name string) bool {
		old, wasSet := before[name]
		value, isSet := t.properties[name]
		return wasSet != isSet || old != value
	})
}

// CheckRetention refuses a new rule that can't work.
func (t *Table) CheckRetention() error {
	rule, err := t.Retention()
	if rule.Days > 0 && len(TimeTransforms(t.spec(t.defaultSpecID), rule.Column.Field)) == 0 {
		return t.invalidRetentionColumn()
	}
	return err
}

// CheckRetentionColumn refuses a change of the schema that would apply an unchanged rule to another column.
func CheckRetentionColumn(base, t *Table) error {
	rule, _ := t.Retention() // An invalid rule removes nothing.
	if rule.Days == 0 {
		return nil
	}
	if old, _ := base.Retention(); old.Days > 0 && old.Column.ID == rule.Column.ID {
		return nil
	}
	return formaterr.Invalidf("With this schema, %s=%.100s would name another column, and remove other rows. An owner must first change that property, or remove %s",
		PropRetainBy, t.properties[PropRetainBy], PropRetainRows)
}

// revertRetention decides which retention rule the table has after an undo, and sets it in properties. The earlier rule is restored
// only if it removes no more rows than the current rule.
func (b *reverter) revertRetention(properties map[string]string) {
	then, _ := b.Earlier.Retention() // An invalid rule has no days.
	rule, _ := b.base.Retention()
	switch {
	case !b.Earlier.HasRetention():
		return
	case rule.Days > 0 && then.Days >= rule.Days && then.Column.ID == rule.Column.ID:
		rule = then
	case ChangesRetention(b.Earlier, b.base):
		for _, name := range []string{PropRetainRows, PropRetainBy} {
			delete(properties, name)
			if value, isSet := b.base.properties[name]; isSet {
				properties[name] = value
			}
		}
		b.keep("%s=%s", PropRetainRows, cmp.Or(properties[PropRetainRows], "off"))
	}
	if rule.Days > 0 && b.Earlier.currentSnapshotID != b.base.currentSnapshotID {
		b.warn("Maintenance will remove rows older than %d days again; if you need those, remove or raise the property %s", rule.Days, PropRetainRows)
	}
}
