package warehouses

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/engine"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func (a *API) maintainTable(ctx context.Context, c *serve.Call, payload route.Body[management.MaintainTable]) (*route.Reply[management.Task], error) {
	var body management.MaintainTable
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	for _, name := range body.Ignore {
		if guards := management.MaintenanceGuards(); !slices.Contains(guards, name) {
			return nil, jsonbody.Fault("ignore", "must have some of %s, not %.60q", strings.Join(guards, ", "), name)
		}
	}
	req := maintenance.Request{Identifier: c.Identifier(), DryRun: body.DryRun, Force: body.Force, Ignore: body.Ignore, Adopt: body.Adopt, Rewrite: body.Rewrite}
	others := slices.DeleteFunc(slices.Clone(body.Only), func(name string) bool { return name == string(worker.Retain) })
	if len(others) > 0 {
		var err error
		if req.Parts, err = worker.ParseParts(strings.Join(others, ",")); err != nil || req.Parts == nil {
			return nil, jsonbody.Fault("only", "must have some of compact, manifests, expire and orphans, or retain")
		}
	}
	if len(others) < len(body.Only) {
		req.Parts = slices.Insert(req.Parts, 0, worker.Retain)
	}
	return route.TaskReply(a.Maintenance.Start(ctx, c.Change(), c.Param("warehouse"), req))
}

func (a *API) showMaintenanceTask(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Task], error) {
	task, err := a.Maintenance.Task(ctx, c.Read, c.Param("warehouse"), c.Identifier(), c.Param("task"))
	if err != nil {
		return nil, err
	}
	out, table := route.TaskOf(task), route.OnTable(c)
	visible := limitResults(ctx, c, table, out.Results)
	out.Step, out.LastError = c.Diagnostic(ctx, table, nil, visible, task.Step), route.OptionalText(c.Diagnostic(ctx, table, nil, visible, task.LastError))
	if visible == catalog.WithoutCounts {
		out.FilesDeleted, out.FilesKept, out.FilesLeft = 0, 0, 0
	}
	return route.JSON(task.Index, out)
}

// limitResults removes details from a table's maintenance results if masks or filters hide these details from the caller.
func limitResults(ctx context.Context, c *serve.Call, table authz.Resource, results []management.MaintenanceResult) catalog.Visibility {
	visible := c.Visibility(ctx, table)
	for i, r := range results {
		if visible == catalog.WithoutCounts {
			results[i] = management.MaintenanceResult{Name: r.Name, Outcome: r.Outcome}
		}
		results[i].Message = c.Diagnostic(ctx, table, nil, visible, r.Message)
	}
	return visible
}

// parseMaintenance validates a warehouse's maintenance setting, which lists the parts of maintenance to run. It returns the setting in
// the form in which it is stored.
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

// checkEngine validates a new maintenance engine URL, and requires ManageCluster to set it. Owning the warehouse is not enough,
// because the nodes connect to this URL and send their secret there.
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
	return c.Authorize(ctx, authz.ActionManageCluster, route.OnCluster(c))
}

func runsOf(ctx context.Context, c *serve.Call, runs []maintenance.TableRun) []management.MaintenanceRun {
	out := make([]management.MaintenanceRun, len(runs))
	for i, r := range runs {
		out[i] = management.MaintenanceRun{
			Warehouse: r.Warehouse, Namespace: r.Table.Namespace, Name: r.Table.Name, At: r.At, NextAt: route.OptionalTime(r.Next),
			Results: append([]management.MaintenanceResult{}, route.ResultsOf(r.Results)...),
		}
		limitResults(ctx, c, authz.Resource{Kind: authz.KindTable, Warehouse: r.Warehouse, Namespace: r.Table.Namespace, Name: r.Table.Name}, out[i].Results)
	}
	return out
}

func (a *API) showMaintenance(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Maintenance], error) {
	return a.maintenanceReply(ctx, c, nil)
}

// showOwnMaintenance shows the maintenance status of a warehouse's tables. If the caller may not list all tasks, the response counts and lists
// only the tables that the caller may maintain.
func (a *API) showOwnMaintenance(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Maintenance], error) {
	warehouse, below := c.Param("warehouse"), serve.SplitNamespace(c.Query.Get("namespace"))
	if err := authorizeBelow(ctx, c, warehouse, below); err != nil {
		return nil, err
	}
	only := &maintenance.Selection{Warehouse: warehouse, Below: below}
	if !c.Sees(ctx, authz.ActionListTasks, route.OnCluster(c)) {
		byNamespace := c.ByNamespace()
		only.May = c.Permissions()
		only.Wanted = func(kind catalog.ObjectKind, path catalog.Path, _ string) (bool, error) {
			table := route.OnNamed(c, kind, path)
			if possible, err := byNamespace.MightAllow(authz.ActionMaintainTable, table); err != nil || !possible {
				return false, err
			}
			may := func(action authz.Action) bool {
				return byNamespace.SurelyAllows(table, action) || c.May(ctx, action, table)
			}
			return may(authz.ActionMaintainTable) && may(authz.ActionLoadTable), nil
		}
	}
	return a.maintenanceReply(ctx, c, only)
}

func (a *API) maintenanceReply(ctx context.Context, c *serve.Call, only *maintenance.Selection) (*route.Reply[management.Maintenance], error) {
	s, err := a.Maintenance.Status(ctx, c.Read, only)
	if err != nil {
		return nil, err
	}
	return route.JSON(s.Index, management.Maintenance{
		Paused: route.OptionalText(s.Paused), IntervalSeconds: int64(s.Interval / time.Second), DeleteDelaySeconds: int64(s.DeleteDelay / time.Second),
		DefaultDelay: !s.FixedDelay, Scheduled: s.Scheduled, Backlog: s.Backlog, Running: s.Running,
		LastRuns: runsOf(ctx, c, s.Recent), Skipped: runsOf(ctx, c, s.Skipped), SkippedCount: s.SkippedCount,
	})
}

func (a *API) setMaintenance(ctx context.Context, c *serve.Call, payload route.Body[management.SetMaintenance]) (*route.Reply[management.None], error) {
	var body management.SetMaintenance
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	req := maintenance.SettingsChange{Paused: body.Paused, DefaultDelay: body.DefaultDelay}
	interval, err := route.ParseSeconds("interval_seconds", body.IntervalSeconds, 1)
	if err != nil {
		return nil, err
	}
	if interval != nil {
		req.Interval = *interval
	}
	if req.DeleteDelay, err = route.ParseSeconds("delete_delay_seconds", body.DeleteDelaySeconds, 0); err != nil {
		return nil, err
	}
	if req.DeleteDelay != nil && req.DefaultDelay {
		return nil, jsonbody.Fault("default_delay", "excludes delete_delay_seconds: send one of them")
	}
	return route.NoContent(a.Maintenance.Configure(ctx, c.Change(), req))
}

func (a *API) exchangeWithWorker(ctx context.Context, c *serve.Call, _ route.Body[json.RawMessage]) (*route.Reply[json.RawMessage], error) {
	var m worker.Message
	if err := jsonbody.Decode(c.Body, &m); err != nil {
		return nil, err
	}
	if a.Workers == nil {
		return route.RawJSON(worker.Response{})
	}
	response, err := a.Workers(ctx, &m)
	if err != nil {
		return nil, err
	}
	return route.RawJSON(response)
}
