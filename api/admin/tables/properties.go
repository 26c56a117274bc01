package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/maintenance"
)

func (a *API) showEffectiveProperties(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.EffectiveProperties], error) {
	withStatus, err := route.BoolParam(c, "status")
	if err != nil {
		return nil, err
	}
	settings, index, err := a.Catalog.EffectiveProperties(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	erasure, err := a.Maintenance.Erasure(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	if table := route.OnTable(c); erasure != nil {
		clones, err := visibleClones(c, erasure.Clones)
		if err != nil {
			return nil, err
		}
		erasure.BlockedBy = c.Diagnostic(ctx, table, nil, c.Visibility(ctx, table), erasure.BlockedBy+maintenance.NameClones(clones))
	}
	retention, err := a.Maintenance.Retention(ctx, c.Read, c.Param("warehouse"), c.Identifier(), nil)
	if err != nil {
		return nil, err
	}
	out := management.EffectiveProperties{Erasure: erasureOf(erasure), Retention: retentionOf(ctx, c, retention)}
	out.Clone, err = a.describeClone(ctx, c)
	if err != nil {
		return nil, err
	}
	if withStatus {
		if out.Status, err = a.tableStatus(ctx, c); err != nil {
			return nil, err
		}
	}
	for _, s := range settings {
		out.Properties = append(out.Properties, management.EffectiveProperty{Name: s.Name, Value: s.Value, Origin: string(s.Origin), Namespace: s.Namespace, Ignored: s.Ignored, Exemption: s.Exemption})
	}
	return route.JSON(index, out)
}
