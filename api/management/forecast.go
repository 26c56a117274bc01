package management

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// Forecast counts the snapshots and bytes that a warehouse's first runs would remove, by its last measurement.
type Forecast struct {
	Maintenance string `json:"maintenance" doc:"The setting of the warehouse that is assumed."`
	Removal
	WaitingBytes int64 `json:"waiting_bytes" doc:"Files that wait for their deletion already. The other sizes lack them."`

	FirstRunAt      time.Time `json:"first_run_at" doc:"When the runs would begin, if maintenance were switched on now."`
	FirstDeletionAt time.Time `json:"first_deletion_at" doc:"No file that they find is deleted earlier."`
	DefaultDelay    bool      `json:"default_delay" doc:"Files also stay while a backup needs them."`
	Paused          *string   `json:"paused" doc:"The reason why nothing runs."`

	Tables     int        `json:"tables"`
	Unmeasured int        `json:"unmeasured" doc:"Tables without a forecast. The sums lack them."`
	Hidden     int        `json:"hidden" doc:"Tables that the caller may not read in full. The sums lack them."`
	MeasuredAt *time.Time `json:"measured_at" doc:"The time of the oldest figure. Null if there is none."`
	Measuring  bool       `json:"measuring" doc:"True while the warehouse has an unfinished measurement."`

	Affected      []TableForecast `json:"affected" doc:"Tables that are compacted, or lose snapshots or files: the 1,000 with the most bytes."`
	AffectedCount int             `json:"affected_count"`
	Skipped       []TableForecast `json:"skipped" doc:"Tables with a deleting part that would be skipped: the first 1,000."`
	SkippedCount  int             `json:"skipped_count"`
}

// Removal has the amounts that runs would remove and write.
type Removal struct {
	Snapshots    int64 `json:"snapshots"`
	ExpiredBytes int64 `json:"expired_bytes" doc:"The files that only these snapshots need, and metadata files that have left the metadata log."`
	OrphanBytes  int64 `json:"orphan_bytes"`
	WrittenBytes int64 `json:"written_bytes" doc:"An estimate of the files that compaction would add. The replaced files stay until their snapshots expire."`
}

// Bytes returns the size of all files that would be deleted.
func (r *Removal) Bytes() int64 { return r.ExpiredBytes + r.OrphanBytes }

// TableForecast is the share of a table in a Forecast.
type TableForecast struct {
	Path []string `json:"path"`
	Removal
	Reason string `json:"reason,omitempty" doc:"Why a part would be skipped."`
}

// maxForecastTables bounds the lists of a Forecast.
const maxForecastTables = 1000

func (a *api) showForecast(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	parts, err := worker.ParseParts(cmp.Or(c.Query.Get("maintenance"), "all"))
	if err != nil {
		return nil, serve.BadRequest("Invalid query: maintenance is invalid: %v", err)
	}
	usage, err := a.Maintenance.Usage(ctx, c.Read, c.Param("warehouse"), nil, nil)
	if err != nil {
		return nil, err
	}
	tables := slices.DeleteFunc(usage.Tables, func(t maintenance.TableUsage) bool { return t.Dropped != nil })
	out := &Forecast{
		Maintenance: worker.FormatParts(parts), FirstRunAt: usage.FirstRun, FirstDeletionAt: usage.FirstDeletion, DefaultDelay: !usage.FixedDelay,
		Paused: optionalText(usage.Paused), Tables: len(tables), Measuring: usage.Measuring, Affected: []TableForecast{}, Skipped: []TableForecast{},
	}
	if tables, err = visibleTables(ctx, c, c.Permissions(), c.Param("warehouse"), tables); err != nil {
		return nil, err
	}
	for _, t := range tables {
		addToForecast(out, t, parts)
	}
	slices.SortStableFunc(out.Affected, func(a, b TableForecast) int { return cmp.Compare(b.Bytes()+b.WrittenBytes, a.Bytes()+a.WrittenBytes) })
	out.Hidden, out.AffectedCount, out.SkippedCount = out.Tables-len(tables), len(out.Affected), len(out.Skipped)
	out.Affected, out.Skipped = out.Affected[:min(out.AffectedCount, maxForecastTables)], out.Skipped[:min(out.SkippedCount, maxForecastTables)]
	return serve.JSON(usage.Index, out)
}

func addToForecast(f *Forecast, t maintenance.TableUsage, parts []worker.Part) {
	r, ok := t.Removal(parts)
	if !ok {
		f.Unmeasured++
		return
	}
	if at := state.Time(t.Figures.MeasuredMs); t.Figures.Forecast != nil && (f.MeasuredAt == nil || at.Before(*f.MeasuredAt)) {
		f.MeasuredAt = &at
	}
	f.Snapshots += r.Snapshots
	f.ExpiredBytes += r.ExpiredBytes
	f.OrphanBytes += r.OrphanBytes
	f.WrittenBytes += r.WrittenBytes
	f.WaitingBytes += t.Figures.WaitingBytes
	table := TableForecast{Path: t.Name.Path(), Removal: Removal{r.Snapshots, r.ExpiredBytes, r.OrphanBytes, r.WrittenBytes}, Reason: r.Skipped}
	if table.Removal != (Removal{}) {
		f.Affected = append(f.Affected, table)
	}
	if r.Skipped != "" {
		f.Skipped = append(f.Skipped, table)
	}
}
