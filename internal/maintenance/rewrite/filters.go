package rewrite

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// FilterSensitiveColumn returns a column for which a filter can select different rows after a compaction, or nil if the table has no such
// column. For some types, a client compares values in one way when it skips files, and in another way when it filters rows. The result of a
// query then depends on which rows share a file.
func FilterSensitiveColumn(t *iceberg.Table) (*types.Field, error) {
	wasInt := map[int]bool{}
	for _, schema := range t.Schemas() {
		fields, err := schema.TopFields()
		if err != nil {
			return nil, err
		}
		for _, f := range filterable(fields) {
			wasInt[f.ID] = wasInt[f.ID] || f.Type.Kind == types.KindInt
		}
	}
	fields, err := t.Schema(nil).TopFields()
	sensitive := []types.Kind{types.KindFloat, types.KindDouble, types.KindUUID, types.KindTimestampNs, types.KindTimestamptzNs}
	for _, f := range filterable(fields) {
		if slices.Contains(sensitive, f.Type.Kind) || f.Type.Kind == types.KindLong && wasInt[f.ID] {
			return &f, nil
		}
	}
	return nil, err
}

// filterable returns the fields outside of lists and maps.
func filterable(fields []types.Field) (all []types.Field) {
	for _, f := range fields {
		if all = append(all, f); f.Type.Kind == types.KindStruct {
			all = append(all, filterable(f.Type.Fields)...)
		}
	}
	return all
}
