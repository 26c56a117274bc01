package serve

import (
	"cmp"
	"context"

	"github.com/floeberg/floeberg/authz"
)

// CheckRegister checks the permissions and the name for a table that is to be registered.
func CheckRegister(ctx context.Context, c *Call, table authz.Resource, overwrite bool) (Reading, error) {
	err := c.Require(ctx, authz.OpRegister.On(table))
	if err == nil && overwrite {
		err = c.Require(ctx, authz.OpDrop.On(table))
	}
	if err := cmp.Or(err, NewName("table name", table.Name)); err != nil {
		return Reading{}, err
	}
	if !c.Route.Change { // A preview has no outline.
		return c.Reading(ctx, table)
	}
	return c.ReadingOrOutline(ctx, table)
}
