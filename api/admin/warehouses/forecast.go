package warehouses

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// maxForecastTables bounds the lists of a Forecast.
const maxForecastTables = 1000

func (a *API) showForecast(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Forecast], error) {
	parts, err := worker.ParseParts(cmp.Or(c.Query.Get("maintenance"), "all"))
	if err != nil {
		return nil, serve.BadRequest("Invalid query: maintenance is invalid: %v", err)
	}
	usage, err := a.Maintenance.Usage(ctx, c.Read, c.Param("warehouse"), nil, nil)
	if err != nil {
		return nil, err
	}
	tables := slices.DeleteFunc(usage.Tables, func(t *maintenance.TableUsage) bool { return t.Dropped != nil })
	out := &management.Forecast{
		Maintenance: worker.FormatParts(parts), FirstRunAt: usage.FirstRun, FirstDeletionAt: usage.FirstDeletion, DefaultDelay: !usage.FixedDelay,
		Paused: route.OptionalText(usage.Paused), Tables: len(tables), Measuring: usage.Measuring, Affected: []management.TableForecast{}, Skipped: []management.TableForecast{},
	}
	visible, err := visibleTables(ctx, c, c.Permissions(), c.Param("warehouse"), tables)
	if err != nil {
		return nil, err
	}
	visible = slices.DeleteFunc(visible, visibleTable.filtered)
	for _, t := range visible {
		addToForecast(out, t.TableUsage, parts, func(reason string) string {
			return c.Diagnostic(ctx, t.resource(c.Param("warehouse")), nil, t.visibility, reason)
		})
	}
	slices.SortStableFunc(out.Affected, func(a, b management.TableForecast) int {
		return cmp.Compare(b.Bytes()+b.WrittenBytes, a.Bytes()+a.WrittenBytes)
	})
	out.Hidden, out.AffectedCount, out.SkippedCount = out.Tables-len(visible), len(out.Affected), len(out.Skipped)
	out.Affected, out.Skipped = out.Affected[:min(out.AffectedCount, maxForecastTables)], out.Skipped[:min(out.SkippedCount, maxForecastTables)]
	return route.JSON(usage.Index, *out)
}

func addToForecast(f *management.Forecast, t *maintenance.TableUsage, parts []worker.Part, shown func(reason string) string) {
	r, ok := t.Removal(parts)
	if !ok {
		f.Unmeasured++
		return
	}
	if at := state.Time(t.Stats.MeasuredMs); t.Stats.Forecast != nil && (f.MeasuredAt == nil || at.Before(*f.MeasuredAt)) {
		f.MeasuredAt = &at
	}
	f.Snapshots += r.Snapshots
	f.ExpiredBytes += r.ExpiredBytes
	f.OrphanBytes += r.OrphanBytes
	f.WrittenBytes += r.WrittenBytes
	f.WaitingBytes += t.Stats.WaitingBytes
	table := management.TableForecast{Path: t.Path, Removal: management.Removal{Snapshots: r.Snapshots, ExpiredBytes: r.ExpiredBytes, OrphanBytes: r.OrphanBytes, WrittenBytes: r.WrittenBytes}, Reason: shown(r.Skipped)}
	if table.Removal != (management.Removal{}) {
		f.Affected = append(f.Affected, table)
	}
	if r.Skipped != "" {
		f.Skipped = append(f.Skipped, table)
	}
}
