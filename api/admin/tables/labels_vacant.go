package tables

import (
	"context"
	"maps"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// listVacantLabels lists the vacant names whose labels getLabels would show to the caller.
func (a *API) listVacantLabels(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.VacantLabelsList], error) {
	if err := c.Authorize(ctx, authz.ActionGetConfig, route.OnWarehouse(c)); err != nil {
		return nil, err
	}
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	decisions := c.ByNamespace()
	list, err := a.Catalog.ListVacantLabels(ctx, c.Read, catalog.VacantQuery{
		Warehouse: c.Param("warehouse"), Below: serve.SplitNamespace(c.Query.Get("namespace")),
		MightBeVisible: func(id catalog.Identifier) bool {
			possible, err := decisions.Reaches(authz.ActionManageLabels, route.OnNamed(c, catalog.TableObject, id.Path()))
			return err != nil || possible
		},
		Visible: func(id catalog.Identifier) bool { return seesVacantLabels(ctx, c, id) },
	}, p)
	if err != nil {
		return nil, err
	}
	out := management.VacantLabelsList{Names: []management.VacantLabels{}, NextPageToken: list.Next}
	for _, name := range list.Names {
		one := management.VacantLabels{Path: name.ID.Path(), Labels: map[string]string{}, AbsentColumns: name.Labels.Absent}
		maps.Copy(one.Labels, name.Labels.Object)
		out.Names = append(out.Names, one)
	}
	return route.JSON(list.Index, out)
}

func seesVacantLabels(ctx context.Context, c *serve.Call, id catalog.Identifier) bool {
	table := authz.Resource{Kind: authz.KindTable, Warehouse: c.Param("warehouse"), Namespace: id.Namespace, Name: id.Name}
	view := table
	view.Kind = authz.KindView
	if !managesName(ctx, c, table) {
		return false
	}
	return c.Sees(ctx, authz.ActionLoadTable, table) || c.Sees(ctx, authz.ActionLoadView, view)
}
