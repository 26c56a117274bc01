package state

import (
	"maps"
	"strings"
)

// LabelsKey returns the key of the labels that are attached to a table or view name. The key does not distinguish tables from views, because a
// table and a view can't have the same name.
func LabelsKey(warehouse string, namespace []string, name string) []byte {
	return entryKey(SpaceLabels, warehouse, namespace, name)
}

// LabelsName reverses LabelsKey.
func LabelsName(key []byte) (warehouse string, namespace []string, name string, err error) {
	return entryName(key, SpaceLabels)
}

// LabelsOf returns the range of the labels directly in a namespace.
func LabelsOf(warehouse string, namespace []string) KeyRange {
	return entriesOf(SpaceLabels, warehouse, namespace)
}

// LabelsIn returns the range of all labels of a warehouse.
func LabelsIn(warehouse string) KeyRange {
	return prefixRange(appendName([]byte{byte(SpaceLabels)}, warehouse))
}

// LabelsBelow returns the key ranges of the labels in a namespace and its descendants, down to namespaces of maxDepth levels.
func LabelsBelow(warehouse string, namespace []string, maxDepth int) (ranges []KeyRange) {
	if len(namespace) == 0 {
		return []KeyRange{LabelsIn(warehouse)}
	}
	for depth := len(namespace); depth <= maxDepth; depth++ {
		ranges = append(ranges, prefixRange(appendPath([]byte{byte(SpaceLabels)}, warehouse, depth+1, namespace)))
	}
	return ranges
}

// Labels returns the labels of a name and their revision, which is 0 if there are none.
func (v *View) Labels(warehouse string, namespace []string, name string) (*Labels, uint64, error) {
	rec := &Labels{}
	rev, _, err := load(v, LabelsKey(warehouse, namespace, name), rec)
	return rec, rev, err
}

// HasLabel reports whether labels contains the given label. As in policies, name has the form KEY or KEY=VALUE.
func HasLabel(labels map[string]string, name string) bool {
	key, value, withValue := strings.Cut(name, "=")
	got, ok := labels[key]
	return ok && (!withValue || got == value)
}

// IsEmpty reports whether the record has no labels, neither on the table or view nor on any column.
func (l *Labels) IsEmpty() bool { return len(l.GetObject()) == 0 && !l.HasColumns() }

// HasColumns reports whether a column has a label.
func (l *Labels) HasColumns() bool { return len(l.GetFields())+len(l.GetColumns()) > 0 }

// MergeLabels merges the labels of all records into a new record. If several records have the same key, the last one wins.
// The maps of the result are never nil.
func MergeLabels(records ...*Labels) *Labels {
	out := &Labels{Object: map[string]string{}, Fields: map[int32]*FieldLabels{}, Columns: map[string]*FieldLabels{}}
	for _, rec := range records {
		maps.Copy(out.Object, rec.GetObject())
		for id, field := range rec.GetFields() {
			out.Fields[id] = out.Fields[id].With(field)
		}
		for path, column := range rec.GetColumns() {
			out.Columns[path] = out.Columns[path].With(column)
		}
	}
	return out
}

// With merges the labels of f and other into a new value. If both have the same key, other wins. Either may be nil.
func (f *FieldLabels) With(other *FieldLabels) *FieldLabels {
	labels := map[string]string{}
	maps.Copy(labels, f.GetLabels())
	maps.Copy(labels, other.GetLabels())
	return &FieldLabels{Labels: labels}
}
