package restriction

import (
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// UsesLabels reports whether the restriction masks columns by their labels.
func (r *Restriction) UsesLabels() bool {
	return slices.ContainsFunc(r.Masks, func(m Mask) bool { return m.Label != "" })
}

// Resolve returns the restriction for a table with the given label records. If a mask selects columns by label, Resolve expands it
// into one mask for each column with that label.
func (r *Restriction) Resolve(records ...*state.Labels) *Restriction {
	if !r.UsesLabels() {
		return r
	}
	out := *r
	if slices.Contains(records, nil) {
		out.Unreadable = "the labels of the table are unknown"
		return &out
	}
	// A column's label remains after the column is dropped, so a labeled column may be missing. If all masks select by label and there is no
	// filter, set IfPresent. The restriction then applies only to objects that have one of the labeled columns.
	out.IfPresent = !r.Restricts()
	out.Masks = nil
	for _, m := range r.Masks {
		out.Masks = append(out.Masks, m)
		if m.Label != "" {
			out.Masks = append(out.Masks, m.forLabelledColumns(records)...)
		}
	}
	return &out
}

// forLabelledColumns expands m, which selects columns by label. It returns a copy of m for each column that has the label.
func (m *Mask) forLabelledColumns(records []*state.Labels) (out []Mask) {
	ids, paths := map[int32]bool{}, map[string]bool{}
	for _, rec := range records {
		for id, field := range rec.GetFields() {
			if state.HasLabel(field.GetLabels(), m.Label) {
				ids[id] = true
			}
		}
		for path, column := range rec.GetColumns() {
			if state.HasLabel(column.GetLabels(), m.Label) {
				paths[path] = true
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		out = append(out, Mask{Label: m.Label, Action: m.Action, Field: int(id)})
	}
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		out = append(out, Mask{Label: m.Label, Action: m.Action, Column: path})
	}
	return out
}

// Restricts reports whether a restriction has an effect. Call it on the result of Resolve. A restriction has no effect if it only masks
// columns by label, and no column has those labels.
func (r *Restriction) Restricts() bool {
	return r.Unreadable != "" || r.Filter != nil || slices.ContainsFunc(r.Masks, func(m Mask) bool { return m.Column != "" || m.Field != 0 })
}
