package history

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

func released(c *serve.Call) []serve.Target {
	body := route.LenientBody[management.ReleaseHold](c)
	if len(body.Path) == 0 {
		return nil
	}
	return route.Target(c.AuditResource(route.OnNamed(c, catalog.TableObject, body.Path)))
}

func (a *API) releaseHold(ctx context.Context, c *serve.Call, payload route.Body[management.ReleaseHold]) (*route.Reply[management.None], error) {
	var body management.ReleaseHold
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	if err := catalog.CheckPath(catalog.TableObject, body.Path); err != nil {
		return nil, err
	}
	if body.ID == "" {
		if err := c.Require(ctx, authz.OpPurge.On(route.OnNamed(c, catalog.TableObject, body.Path))); err != nil {
			return nil, err
		}
		return route.NoContent(a.History.ReleaseHold(ctx, c.Change(), c.Param("warehouse"), body.Path))
	}
	d, err := a.findPurgeable(ctx, c, body.Path, body.ID, true)
	if err != nil {
		return nil, err
	}
	return route.NoContent(a.History.ReleaseHoldOfDropped(ctx, c.Change(), c.Param("warehouse"), body.Path, d))
}
