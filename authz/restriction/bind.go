package restriction

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// ErrUnfit is returned when restrictions can't be applied to a table. The table must then not be read at all.
var ErrUnfit = errors.New("the restrictions do not fit the table")

var errStaging = errors.New("restricted readers can't read the table or view in which dbt stages new rows; read the model instead")

// Bound holds the restrictions for one table, with the column names resolved to field ids. A nil Bound restricts nothing.
type Bound struct {
	filter  []byte // nil without a row filter
	columns []projection
}

type projection struct {
	id     int
	action Action
}

// NoRows returns the strictest restriction: a reader must drop every row.
func NoRows() *Bound { return &Bound{filter: []byte("false")} }

// Bind combines the restrictions for a table. Rows must satisfy all filters. A column gets the strictest of its masks. A mask also
// covers the column's nested fields, and all other fields that ever had the column's name. Bind returns nil if no restriction
// applies.
func (s Set) Bind(l *types.SchemaHistory) (*Bound, error) {
	if s, _ = s.Split(l); len(s) == 0 {
		return nil, nil
	}
	out := &Bound{}
	masked := map[int]types.Column{}
	actions := map[int]Action{}
	var filters [][]byte
	for _, r := range s {
		if r.Unreadable != "" {
			return nil, r.bindError(errors.New(r.Unreadable))
		}
		if r.staging {
			return nil, r.bindError(errStaging)
		}
		bound, err := r.bindFilter(l)
		if err != nil {
			return nil, r.bindError(err)
		}
		if bound != nil && !slices.ContainsFunc(filters, func(f []byte) bool { return string(f) == string(bound) }) {
			filters = append(filters, bound)
		}
		for _, m := range r.Masks {
			columns, err := m.columns(l, r.IfPresent)
			if err != nil {
				return nil, r.bindError(err)
			}
			for _, c := range columns {
				action := m.Action
				if m.Label != "" || r.IfPresent {
					action = action.fitting(c)
				}
				if err := action.checkColumn(c); err != nil {
					return nil, r.bindError(fmt.Errorf("column %s: %w", m.Column, err))
				}
				if other, ok := actions[c.ID]; ok {
					action = Strictest(action, other)
				}
				masked[c.ID], actions[c.ID] = c, action
			}
		}
	}
	out.filter = conjunction(filters)
	ids := slices.Sorted(maps.Keys(masked))
	for _, id := range ids {
		covered, err := isCovered(l, id, ids)
		if err != nil {
			return nil, err
		}
		if !covered {
			out.columns = append(out.columns, projection{id, actions[id].forColumn(masked[id])})
		}
	}
	return out, nil
}

// columns returns the columns that the mask applies to. For a mask that selects by label, a missing column is not an error: the labeled column
// may have been dropped.
func (m *Mask) columns(l *types.SchemaHistory, ifPresent bool) ([]types.Column, error) {
	if m.Nested {
		return m.columnsAnywhere(l)
	}
	if m.Label == "" && !ifPresent {
		return l.ColumnsNamed(m.Column)
	}
	if m.Column != "" {
		return l.ColumnsLike(m.Column)
	}
	c, err := l.ColumnByID(m.Field)
	if c == nil {
		return nil, err
	}
	return []types.Column{*c}, nil
}

// columnsAnywhere returns the fields that m covers, at any depth. It is for masks that have the field Nested set. If a field is inside a list
// or map, the result has the whole list or map, because readers can't mask a part of one.
func (m *Mask) columnsAnywhere(l *types.SchemaHistory) (out []types.Column, _ error) {
	for _, field := range l.IDsAnywhere(m.Column) {
		for _, id := range l.Maskable(field) {
			c, err := l.ColumnByID(id)
			if err != nil {
				return nil, err
			}
			out = append(out, *c)
		}
	}
	return out, nil
}

// bindError wraps err in an UnfitError that names the policy or rule. It returns err unchanged if the table's metadata is
// corrupt or unsupported.
func (r *Restriction) bindError(err error) error {
	if errors.Is(err, formaterr.ErrCorrupt) || errors.Is(err, formaterr.ErrUnsupported) {
		return err
	}
	if r.IsRule {
		return &UnfitError{Source: r.Policy, Cause: err}
	}
	return &UnfitError{Source: "policy " + r.Policy, Cause: err}
}

// UnfitError is an ErrUnfit that names the rule or policy that does not fit the schema.
type UnfitError struct {
	Source string
	Cause  error
}

// Error implements error.
func (e *UnfitError) Error() string { return fmt.Sprintf("%v: %s: %v", ErrUnfit, e.Source, e.Cause) }

// Unwrap makes the error match ErrUnfit and its cause.
func (e *UnfitError) Unwrap() []error { return []error{ErrUnfit, e.Cause} }

// isCovered reports whether a field is nested in another masked field.
func isCovered(l *types.SchemaHistory, id int, masked []int) (bool, error) {
	covered := false
	for _, outer := range masked {
		always, ever := l.Within(id, outer)
		if ever && !always {
			// Readers accept no separate masks for a field and its nested fields.
			return false, fmt.Errorf("%w: the field with id %d was moved into or out of the one with id %d", ErrUnfit, id, outer)
		}
		covered = covered || always
	}
	return covered, nil
}

// conjunction joins filters with "and"; nil if there are none.
func conjunction(filters [][]byte) []byte {
	var out []byte
	for _, f := range filters {
		if out == nil {
			out = f
			continue
		}
		both := append([]byte(`{"type":"and","left":`), out...)
		both = append(append(both, `,"right":`...), f...)
		out = append(both, '}')
	}
	return out
}

// Filter returns the condition that rows must satisfy, with field ids, or nil if there is none.
func (b *Bound) Filter() []byte {
	if b == nil {
		return nil
	}
	return b.filter
}

// Masked returns the ids of the masked fields. A mask also covers the fields nested in its field.
func (b *Bound) Masked() []int {
	if b == nil {
		return nil
	}
	out := make([]int, len(b.columns))
	for i, c := range b.columns {
		out[i] = c.id
	}
	return out
}

// MaskOf returns the mask action for a field id that Masked returns, and "" for any other id.
func (b *Bound) MaskOf(id int) Action {
	i, masked := slices.BinarySearchFunc(b.columns, id, func(c projection, id int) int { return c.id - id })
	if !masked {
		return ""
	}
	return b.columns[i].action
}

// JSON returns the restrictions in the form of the Iceberg REST protocol (ReadRestrictions).
func (b *Bound) JSON() []byte {
	if b == nil {
		return nil
	}
	out := []byte{'{'}
	for i, c := range b.columns {
		separator := `,{"field-id":`
		if i == 0 {
			separator = `"required-column-projections":[{"field-id":`
		}
		out = strconv.AppendInt(append(out, separator...), int64(c.id), 10)
		out = append(append(append(out, `,"action":"`...), c.action...), `"}`...)
	}
	if len(b.columns) > 0 {
		out = append(out, ']')
	}
	if b.filter != nil {
		if len(b.columns) > 0 {
			out = append(out, ',')
		}
		out = append(append(out, `"required-row-filter":`...), b.filter...)
	}
	return append(out, '}')
}
