package warehouses

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

func (a *API) adoptTable(ctx context.Context, c *serve.Call, payload route.Body[management.AdoptTable]) (*route.Reply[management.Adoption], error) {
	var body management.AdoptTable
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	done, err := a.Maintenance.Adopt(ctx, c.Change(), c.Param("warehouse"), c.Identifier(), body.DryRun)
	return route.JSONReply(&management.Adoption{Needed: done.Needed, Expires: done.Expires}, err)
}
