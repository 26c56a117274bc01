package rows

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// DroppedFields returns a test for the ids that the table has assigned and that its current schema lacks, or nil if there are none.
// It needs no old schema, because clients can remove those.
func (in *Inspector) DroppedFields() func(id int) bool {
	current := map[int]bool{}
	var add func([]types.Field)
	add = func(fields []types.Field) {
		for _, f := range fields {
			if f.ID > 0 {
				current[f.ID] = true
			}
			add(f.Type.Fields)
		}
	}
	add(in.fields)
	last := in.table.LastColumnID()
	if len(current) >= last {
		return nil
	}
	return func(id int) bool { return id > 0 && id <= last && !current[id] }
}

// HasField reports whether a data file stores a field whose id matches, at any depth.
func (in *Inspector) HasField(ctx context.Context, data *scan.File, matches func(id int) bool) (bool, error) {
	if err := checkFormat(data); err != nil {
		return false, err
	}
	f, err := in.open(ctx, data)
	if err != nil {
		return false, &FileError{data, err}
	}
	var has func(*node) bool
	has = func(n *node) bool { return matches(int(n.FieldID)) || slices.ContainsFunc(n.children, has) }
	return slices.ContainsFunc(f.root.children, has), nil
}
