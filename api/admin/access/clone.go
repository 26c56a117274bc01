package access

import (
	"context"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// cloneNote returns a warning if the resource is a clone that the caller may see, and otherwise "". The warning omits the source's readers,
// because the source's grants and masks can be hidden from the caller.
func (a *API) cloneNote(ctx context.Context, c *serve.Call, on authz.Resource) string {
	if on.Kind != authz.KindTable || !c.Sees(ctx, authz.ActionLoadTable, on) {
		return ""
	}
	_, source, err := a.Catalog.DescribeClone(ctx, localState, on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name})
	if err != nil || source == nil { // The table need not exist.
		return ""
	}
	return "The table is a clone, so loads and commits also need a read of its source without any mask or filter. That is not checked here."
}
