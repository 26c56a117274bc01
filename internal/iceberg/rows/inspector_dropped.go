package rows

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// DroppedFields returns a function that reports whether a field id was dropped: the table has assigned the id, but the current
// schema lacks it. It returns nil if no field was dropped. It does not use old schemas, because clients can remove them.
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
