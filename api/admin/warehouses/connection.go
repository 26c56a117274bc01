package warehouses

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/clienthost"
)

func (a *API) showConnection(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Connection], error) {
	wh, err := a.Warehouses.Get(ctx, c.Read, c.Param("warehouse"))
	if err != nil {
		return nil, err
	}
	found, err := a.Warehouses.Connection(ctx, wh)
	if err != nil {
		return nil, err
	}
	clienthost.Expand(found.Settings, c.Request.Host)
	return route.JSON(wh.Index, management.Connection{
		Store: found.Scheme, Credentials: management.ClientAccess(found.Credentials), Delegation: management.Delegation(found.Delegation), Settings: found.Settings,
		NeedsKey: c.Principal.AuthMethod != authz.AuthNone, MaintenanceOff: wh.Maintenance == "",
	})
}
