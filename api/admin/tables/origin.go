package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

func onView(c *serve.Call) authz.Resource {
	view := route.OnTable(c)
	view.Kind = authz.KindView
	return view
}

func (a *API) showTableOrigin(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ImportState], error) {
	if err := c.AuthorizeFileNames(ctx, route.OnTable(c)); err != nil {
		return nil, err
	}
	return a.originReply(ctx, c, catalog.TableObject)
}

func (a *API) showViewOrigin(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ImportState], error) {
	return a.originReply(ctx, c, catalog.ViewObject)
}

func (a *API) originReply(ctx context.Context, c *serve.Call, kind catalog.ObjectKind) (*route.Reply[management.ImportState], error) {
	origin, index, err := a.Catalog.LoadOrigin(ctx, c.Read, c.Param("warehouse"), kind, c.Identifier())
	if err != nil {
		return nil, err
	}
	return route.JSON(index, management.ImportState(origin))
}
