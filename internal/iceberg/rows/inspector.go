package rows

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// Inspector says which data files of a table can be rewritten, and which together. It is safe for concurrent use.
type Inspector struct {
	store   Store
	table   *iceberg.Table
	mapping nameMapping
	columns []*column // that a filter can name
}

// NewInspector returns the inspector for the current schema of a table.
func NewInspector(store Store, t *iceberg.Table) (*Inspector, error) {
	l, err := newLayout(t, nil)
	if err != nil {
		return nil, err
	}
	columns := slices.DeleteFunc(l.columns, func(c *column) bool { return c.maxRep > 0 || c.isLineage() })
	return &Inspector{store: store, table: t, mapping: l.mapping, columns: columns}, nil
}
