package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance"
)

func (a *API) tableStatus(ctx context.Context, c *serve.Call) (*management.TableStatus, error) {
	t, err := a.Catalog.FindTable(ctx, c.Param("warehouse"), c.Identifier(), catalog.LoadOptions{Read: c.Read, RefsOnly: true, Decode: true})
	if err != nil {
		return nil, err
	}
	runs, err := a.Maintenance.TableStatus(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	visible := c.VisibilityOf(ctx, route.OnTable(c), t.Source)
	out := &management.TableStatus{
		Filtered: visible == catalog.WithoutCounts, CheckedAt: route.OptionalTime(runs.Checked), CheckFailed: runs.CheckFailed,
		MisplacedRows: runs.MisplacedRows, EnableCommand: runs.EnableCommand,
		Maintenance: runs.State, LastRunAt: route.OptionalTime(runs.Last), NextRunAt: route.OptionalTime(runs.Next), Incomplete: runs.Incomplete,
	}
	out.NoSharedTrino = visible != catalog.Whole && !c.HasSharedTrino()
	out.Comment, _ = t.Decoded.Property("comment")
	main, hasMain := t.Decoded.Refs()[iceberg.MainBranch]
	if s, ok := t.Decoded.Snapshot(main.SnapshotID); ok && hasMain {
		out.Current = new(route.ListedSnapshot(t.Decoded, &s, visible))
		if !out.Filtered {
			current := maintenance.SnapshotSummary{Table: c.Identifier(), ManifestList: s.ManifestList, Summary: out.Current.Summary}
			a.Maintenance.CompleteTotals(ctx, c.Read, c.Param("warehouse"), current)
		}
	}
	out.Columns, err = c.RestrictedColumns(ctx, route.OnTable(c))
	return out, err
}
