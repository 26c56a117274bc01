package catalog

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// DescribeClone returns a table's UUID, and its source if it is a clone. It reads no metadata. The source must not be modified.
func (c *Catalog) DescribeClone(ctx context.Context, read ledger.Read, warehouse string, id Identifier) (uuid string, _ *state.CloneSource, _ error) {
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return "", nil, err
	}
	defer v.Close()
	e, err := tables.find(v, wh.Name, id)
	if err != nil {
		return "", nil, err
	}
	return e.record.Uuid, e.record.Source, nil
}
