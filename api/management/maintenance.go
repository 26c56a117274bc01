package management

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/engine"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// MaintainTable is a request for a run.
type MaintainTable struct {
	Only    []string `json:"only,omitempty" nullable:"true" schema:"items: {$ref: '#/components/schemas/MaintenancePart'}" doc:"Default is all."`
	DryRun  bool     `json:"dry_run,omitempty" nullable:"true"`
	Force   bool     `json:"force,omitempty" nullable:"true" doc:"Ignore all guards but other-table. Prefer ignore."`
	Ignore  []string `json:"ignore,omitempty" nullable:"true" doc:"The guards to ignore. The message of a skipped part names its guard."`
	Adopt   bool     `json:"adopt,omitempty" nullable:"true" doc:"Confirm for good that no other catalog uses a registered table."`
	Rewrite bool     `json:"rewrite,omitempty" nullable:"true" doc:"Rewrite every file with deleted rows or dropped columns."`
}

// MaintenanceGuards returns the names that MaintainTable.Ignore takes.
func MaintenanceGuards() (names []string) {
	for _, g := range worker.AllGuards() {
		names = append(names, string(g))
	}
	return names
}

// MaintenanceResult is the result of one part of a run.
type MaintenanceResult struct {
	Name        string `json:"name" ref:"MaintenancePart"`
	Outcome     string `json:"outcome" schema:"enum: [done, partial, skipped, failed]"`
	Message     string `json:"message" doc:"What was done, or why not, for people."`
	FilesBefore int64  `json:"files_before" doc:"Files that were replaced or deleted."`
	BytesBefore int64  `json:"bytes_before"`
	FilesAfter  int64  `json:"files_after" doc:"Files that were written for them."`
	BytesAfter  int64  `json:"bytes_after" doc:"An estimate in the dry run of a compaction."`
}

// Maintenance is the status of maintenance in the cluster.
type Maintenance struct {
	Paused             *string `json:"paused" doc:"The reason why nothing runs."`
	IntervalSeconds    int64   `json:"interval_seconds"`
	DeleteDelaySeconds int64   `json:"delete_delay_seconds"`
	DefaultDelay       bool    `json:"default_delay" doc:"The delay is the age of history, and backups hold files too."`
	Scheduled          int     `json:"scheduled" doc:"Tables with a next run."`
	Backlog            int     `json:"backlog" doc:"Tables that are due and have no task yet."`
	Running            int     `json:"running" doc:"Unfinished tasks."`
	// LastRuns are the newest runs. Skipped has the newest of the SkippedCount tables with a result that is not done.
	LastRuns     []MaintenanceRun `json:"last_runs"`
	Skipped      []MaintenanceRun `json:"skipped" doc:"Tables with a part that is not done: the newest 1,000."`
	SkippedCount int              `json:"skipped_count"`
}

// MaintenanceRun has the last results of a table.
type MaintenanceRun struct {
	Warehouse string              `json:"warehouse"`
	Namespace []string            `json:"namespace"`
	Name      string              `json:"name"`
	At        time.Time           `json:"at"`
	NextAt    *time.Time          `json:"next_at" doc:"Null if only a change makes the table due."`
	Results   []MaintenanceResult `json:"results" doc:"The last result of each part."`
}

// SkipReason is why some parts of a run are not done. Parts has their names.
type SkipReason struct{ Parts, Message string }

// Reasons returns the reasons of the parts that are not done, each once.
func (run *MaintenanceRun) Reasons() (reasons []SkipReason) {
	for _, r := range run.Results {
		switch last := len(reasons) - 1; {
		case r.Outcome == "done":
		case last >= 0 && reasons[last].Message == r.Message:
			reasons[last].Parts += ", " + r.Name
		default:
			reasons = append(reasons, SkipReason{r.Name, r.Message})
		}
	}
	return reasons
}

// SetMaintenance changes the settings that it has.
type SetMaintenance struct {
	Paused             *bool             `json:"paused,omitempty"`
	IntervalSeconds    *jsonbody.Integer `json:"interval_seconds,omitempty" schema:"maximum: 8589934592, minimum: 1"`
	DeleteDelaySeconds *jsonbody.Integer `json:"delete_delay_seconds,omitempty" schema:"maximum: 8589934592, minimum: 0"`
	DefaultDelay       bool              `json:"default_delay,omitempty" nullable:"true"`
}

func (a *api) maintainTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body MaintainTable
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	for _, name := range body.Ignore {
		if guards := MaintenanceGuards(); !slices.Contains(guards, name) {
			return nil, jsonbody.Fault("ignore", "must have some of %s, not %.60q", strings.Join(guards, ", "), name)
		}
	}
	req := maintenance.Request{Identifier: c.Identifier(), DryRun: body.DryRun, Force: body.Force, Ignore: body.Ignore, Adopt: body.Adopt, Rewrite: body.Rewrite}
	if len(body.Only) > 0 {
		var err error
		if req.Parts, err = worker.ParseParts(strings.Join(body.Only, ",")); err != nil || req.Parts == nil {
			return nil, jsonbody.Fault("only", "must have some of compact, manifests, expire and orphans")
		}
	}
	return taskReply(a.Maintenance.Start(ctx, c.Change(), c.Param("warehouse"), req))
}

func (a *api) showMaintenanceTask(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return taskReply(a.Maintenance.Task(ctx, c.Read, c.Param("warehouse"), c.Identifier(), c.Param("task")))
}

// parseMaintenance checks the parts of a warehouse, and returns their stored form.
func parseMaintenance(text *string) (*string, error) {
	if text == nil {
		return nil, nil
	}
	parts, err := worker.ParseParts(*text)
	if err != nil {
		return nil, jsonbody.Fault("maintenance", "is invalid: %v", err)
	}
	if len(parts) == 0 {
		return new(""), nil
	}
	return new(worker.FormatParts(parts)), nil
}

// checkEngine checks a new URL of an engine. The nodes connect to it and send their secret, so a warehouse's owner alone may not set it.
func checkEngine(ctx context.Context, c *serve.Call, url *string) error {
	const maxBytes = 1024
	if url == nil || *url == "" {
		return nil
	}
	if len(*url) > maxBytes {
		return jsonbody.Fault("maintenance_engine", "must have at most %d bytes", maxBytes)
	}
	if _, err := engine.Parse(*url); err != nil {
		return jsonbody.Fault("maintenance_engine", "is invalid: %v", err)
	}
	return c.Authorize(ctx, authz.ActionManageCluster, onCluster(c))
}

func resultsOf(results []*state.JobResult) (out []MaintenanceResult) {
	for _, r := range results {
		out = append(out, MaintenanceResult{
			Name: r.Job, Outcome: r.Outcome, Message: r.Message,
			FilesBefore: r.FilesBefore, BytesBefore: r.BytesBefore, FilesAfter: r.FilesAfter, BytesAfter: r.BytesAfter,
		})
	}
	return out
}

func runsOf(runs []maintenance.TableRun) []MaintenanceRun {
	out := make([]MaintenanceRun, len(runs))
	for i, r := range runs {
		out[i] = MaintenanceRun{
			Warehouse: r.Warehouse, Namespace: r.Table.Namespace, Name: r.Table.Name, At: r.At, NextAt: optionalTime(r.Next),
			Results: append([]MaintenanceResult{}, resultsOf(r.Results)...),
		}
	}
	return out
}

func (a *api) showMaintenance(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return maintenanceReply(a.Maintenance.Status(ctx, c.Read, nil))
}

// showOwnMaintenance counts and lists only the tables that the caller may maintain, unless it may list all tasks.
func (a *api) showOwnMaintenance(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	warehouse, below := c.Param("warehouse"), serve.SplitNamespace(c.Query.Get("namespace"))
	if err := authorizeBelow(ctx, c, warehouse, below); err != nil {
		return nil, err
	}
	only := &maintenance.Selection{Warehouse: warehouse, Below: below, Wanted: catalog.Unfiltered}
	if !c.Sees(ctx, authz.ActionListTasks, onCluster(c)) {
		byNamespace := c.ByNamespace()
		only.Wanted = func(kind catalog.ObjectKind, path catalog.Path, _ string) (bool, error) {
			table := named(c, kind, path)
			if possible, err := byNamespace.MightAllow(authz.ActionMaintainTable, table); err != nil || !possible {
				return false, err
			}
			may := func(action authz.Action) bool {
				return byNamespace.SurelyAllows(table, action) || c.May(ctx, action, table)
			}
			return may(authz.ActionMaintainTable) && may(authz.ActionLoadTable), nil
		}
	}
	return maintenanceReply(a.Maintenance.Status(ctx, c.Read, only))
}

func maintenanceReply(s *maintenance.Status, err error) (*serve.Reply, error) {
	if err != nil {
		return nil, err
	}
	return serve.JSON(s.Index, Maintenance{
		Paused: optionalText(s.Paused), IntervalSeconds: int64(s.Interval / time.Second), DeleteDelaySeconds: int64(s.DeleteDelay / time.Second),
		DefaultDelay: !s.FixedDelay, Scheduled: s.Scheduled, Backlog: s.Backlog, Running: s.Running,
		LastRuns: runsOf(s.Recent), Skipped: runsOf(s.Skipped), SkippedCount: s.SkippedCount,
	})
}

func (a *api) setMaintenance(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body SetMaintenance
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	req := maintenance.SettingsChange{Paused: body.Paused, DefaultDelay: body.DefaultDelay}
	interval, err := parseSeconds("interval_seconds", body.IntervalSeconds, 1)
	if err != nil {
		return nil, err
	}
	if interval != nil {
		req.Interval = *interval
	}
	if req.DeleteDelay, err = parseSeconds("delete_delay_seconds", body.DeleteDelaySeconds, 0); err != nil {
		return nil, err
	}
	if req.DeleteDelay != nil && req.DefaultDelay {
		return nil, jsonbody.Fault("default_delay", "excludes delete_delay_seconds: send one of them")
	}
	return serve.NoContent(a.Maintenance.Configure(ctx, c.Change(), req))
}

func (a *api) exchangeWithWorker(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var m worker.Message
	if err := jsonbody.Decode(c.Body, &m); err != nil {
		return nil, err
	}
	if a.Workers == nil {
		return serve.JSON(0, worker.Answer{})
	}
	answer, err := a.Workers(ctx, &m)
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, answer)
}
