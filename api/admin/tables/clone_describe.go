package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
)

// describeClone returns nil if the call's table is no clone. It names the source only to a caller who may read the whole clone.
func (a *API) describeClone(ctx context.Context, c *serve.Call) (*management.Clone, error) {
	uuid, source, err := a.Catalog.DescribeClone(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if source == nil {
		return nil, err
	}
	out := &management.Clone{UUID: uuid}
	if from := source.Table; c.Visibility(ctx, route.OnTable(c)) == catalog.Whole {
		out.Source = &management.TableToClone{
			Warehouse: from.Warehouse, Namespace: from.Namespace, Name: from.Name, UUID: source.Uuid, SnapshotID: source.SnapshotId,
		}
	}
	return out, nil
}
