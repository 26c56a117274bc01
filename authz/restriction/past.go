package restriction

import (
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// BindPast binds the restrictions to an earlier version of a table; see Bind. A column name in a restriction also matches a field
// that got this name only later, through a rename.
func (s Set) BindPast(then, today *types.SchemaHistory) (*Bound, error) {
	if _, err := s.Bind(then); err != nil {
		return nil, err
	}
	both := then.WithLater(today)
	bound, err := s.Bind(both)
	if bound == nil {
		return nil, err
	}
	for _, c := range bound.columns {
		if both.HasMovedField(c.id) {
			return nil, fmt.Errorf("%w: a field was moved into or out of the one with id %d", ErrUnfit, c.id)
		}
	}
	// Drop the masks of fields that the earlier version lacks, because readers reject a mask on an unknown field.
	bound.columns = slices.DeleteFunc(bound.columns, func(c projection) bool {
		known, err := then.ColumnByID(c.id)
		return known == nil && err == nil
	})
	return bound, nil
}
