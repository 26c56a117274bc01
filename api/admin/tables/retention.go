package tables

import (
	"cmp"
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func retentionOf(ctx context.Context, c *serve.Call, r *maintenance.Retention) *management.Retention {
	if r == nil {
		return nil
	}
	table := route.OnTable(c)
	visible := c.Visibility(ctx, table)
	out := &management.Retention{LastRun: c.Diagnostic(ctx, table, nil, visible, r.LastRun), Problem: c.Diagnostic(ctx, table, nil, visible, r.Problem)}
	out.NeedsConfirmation = r.NeedsConfirmation && out.LastRun == r.LastRun // A row filter that hides LastRun also hides this flag.
	out.EnableCommand = r.EnableCommand
	if r.Order != nil {
		out.Days, out.Column, out.KeepsFrom = r.Rule.Days, r.Rule.Column.Path, worker.Date(r.Order.CutoffDay)
	}
	return out
}

func (a *API) previewRetention(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.RetentionPreview], error) {
	proposed := map[string]string{}
	for parameter, property := range map[string]string{"retain_rows": iceberg.PropRetainRows, "retain_by": iceberg.PropRetainBy} {
		if c.Query.Has(parameter) {
			proposed[property] = c.Query.Get(parameter)
		}
	}
	t, err := a.Catalog.LoadTable(ctx, c.Param("warehouse"), c.Identifier(), catalog.LoadOptions{Read: c.Read, RefsOnly: true})
	if err != nil {
		return nil, err
	}
	status, err := a.Maintenance.Retention(ctx, c.Read, c.Param("warehouse"), c.Identifier(), proposed)
	switch {
	case err != nil:
		return nil, err
	case status == nil:
		return route.JSON(t.Index, management.RetentionPreview{})
	case status.Order == nil || a.Previews == nil:
		return nil, serve.Unsupported(cmp.Or(status.Problem, "This node makes no previews"))
	}
	locations, err := a.previewLocations(ctx, c, t)
	if err != nil {
		return nil, err
	}
	found, err := a.Previews.ReadRetention(ctx, t, locations, status.Order)
	if err != nil {
		return nil, err
	}
	status.LastRun = ""
	rule := retentionOf(ctx, c, status)
	rule.NeedsConfirmation = found.NeedsConfirmation
	return route.JSON(t.Index, management.RetentionPreview{
		Retention: rule, Partitions: found.Partitions, Rows: found.Rows, TotalRows: found.AllRows,
		Summary: append([]string{"row retention: " + rule.Summary()}, found.Summary...),
	})
}
