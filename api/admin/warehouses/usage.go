package warehouses

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
)

func addTable(f *management.UsageFigures, t *visibleTable) {
	if t.Dropped != nil {
		f.DroppedTables++
	}
	switch f.Tables++; {
	case t.filtered():
		f.Filtered++
	case t.Stats.MeasuredMs == 0:
		f.Unmeasured++
	default:
		addSizes(f, t.Stats)
	}
}

func addSizes(f *management.UsageFigures, u *state.TableUsage) {
	if at := state.Time(u.MeasuredMs); f.MeasuredAt == nil || at.Before(*f.MeasuredAt) {
		f.MeasuredAt = new(at)
	}
	f.Files += u.Files
	f.TotalBytes += u.LiveBytes + u.HeldBytes + u.WaitingBytes + u.UnreferencedBytes
	f.LiveBytes += u.LiveBytes
	f.HeldBytes += u.HeldBytes
	f.WaitingBytes += u.WaitingBytes
	f.UnreferencedBytes += u.UnreferencedBytes
	f.ForReadersBytes += u.ForReadersBytes
}

// The default size of a page of Usage, and the largest.
const usagePageSize, maxUsagePageSize = 1000, 10_000

func (a *API) measureUsage(ctx context.Context, c *serve.Call, payload route.Body[management.MeasureUsage]) (*route.Reply[management.Task], error) {
	var body management.MeasureUsage
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	if err := authorizeBelow(ctx, c, c.Param("warehouse"), body.Namespace); err != nil {
		return nil, err
	}
	return route.TaskReply(a.Maintenance.Measure(ctx, c.Change(), c.Param("warehouse"), body.Namespace))
}

func (a *API) showMeasurement(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Task], error) {
	return route.TaskReply(a.Maintenance.Measurement(ctx, c.Read, c.Param("warehouse"), c.Param("task")))
}

// authorizeBelow checks the permission to list a namespace's tables, unless the path is empty.
func authorizeBelow(ctx context.Context, c *serve.Call, warehouse string, path catalog.Namespace) error {
	if len(path) == 0 {
		return nil
	}
	if err := catalog.CheckPath(catalog.NamespaceObject, path); err != nil {
		return err
	}
	return c.Authorize(ctx, authz.ActionListTables, authz.Resource{Kind: authz.KindNamespace, Warehouse: warehouse, Namespace: path})
}

func (a *API) showUsage(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Usage], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	from, err := strconv.ParseUint(cmp.Or(p.Token, "0"), 10, 31)
	if err != nil {
		return nil, serve.BadRequest("Invalid query: page_token must be the token of an earlier page")
	}
	order := cmp.Or(c.Query.Get("sort"), management.UsageOrders[0])
	if !slices.Contains(management.UsageOrders, order) {
		return nil, serve.BadRequest("Invalid query: sort must be one of %s, not %q", strings.Join(management.UsageOrders, ", "), order)
	}
	below := serve.SplitNamespace(c.Query.Get("namespace"))
	warehouses, err := a.usageWarehouses(ctx, c, below)
	if err != nil {
		return nil, err
	}
	page := usagePage{order: order, from: int(from), size: min(cmp.Or(p.Size, usagePageSize), maxUsagePageSize)}
	out, index, may := &management.Usage{}, uint64(0), c.Permissions()
	for _, warehouse := range warehouses {
		manages, prefilter := c.Sees(ctx, authz.ActionManageWarehouse, route.OnWarehouseNamed(warehouse)), may
		if manages { // Read all tables, so that the check below can detect hidden ones.
			prefilter = nil
		}
		usage, err := a.Maintenance.Usage(ctx, c.Read, warehouse, below, prefilter)
		if err != nil {
			return nil, err
		}
		visible, err := visibleTables(ctx, c, may, warehouse, usage.Tables)
		if err != nil {
			return nil, err
		}
		addWarehouse(out, &page, warehouse, len(below), visible)
		reclaimable, err := visibleTables(ctx, c, may, warehouse, usage.Reclaimable)
		if err != nil {
			return nil, err
		}
		addReclaimable(out, warehouse, reclaimable)
		// Storage prefixes that no table owns reveal the names and sizes of former tables. Policies can't be evaluated for these prefixes, because
		// no table exists. So show the prefixes only if the caller manages the warehouse and may see all tables without a row filter.
		hasUnowned := usage.Unowned.GetFiles() > 0 || usage.Unowned.GetProblem() != ""
		if hasUnowned && manages && len(visible) == len(usage.Tables) && !slices.ContainsFunc(visible, visibleTable.filtered) {
			if err := addUnowned(out, usage, may); err != nil {
				return nil, err
			}
		}
		out.Measuring, index = out.Measuring || usage.Measuring, usage.Index
	}
	page.cut(out)
	return route.JSON(index, *out)
}

// usageWarehouses returns the warehouse that the query names. If the query names no warehouse, the result lists all warehouses
// that the caller may connect to.
func (a *API) usageWarehouses(ctx context.Context, c *serve.Call, below catalog.Namespace) (names []string, err error) {
	if name := c.Query.Get(route.WarehouseQuery); name != "" {
		if err := c.Authorize(ctx, authz.ActionGetConfig, route.OnWarehouseNamed(name)); err != nil {
			return nil, err
		}
		return []string{name}, authorizeBelow(ctx, c, name, below)
	}
	if len(below) > 0 {
		return nil, serve.BadRequest("Invalid query: namespace needs the parameter warehouse")
	}
	list, err := a.Warehouses.List(ctx, c.Read, ledger.Page{Filter: ledger.FilterFunc(func(name string) bool { return c.Sees(ctx, authz.ActionGetConfig, route.OnWarehouseNamed(name)) })})
	if err != nil {
		return nil, err
	}
	for _, wh := range list.Warehouses {
		names = append(names, wh.Name)
	}
	if len(names) == 0 { // prefer a denial, because an empty response would hide that the caller has no permissions
		return nil, c.Authorize(ctx, authz.ActionListWarehouses, route.OnCluster(c))
	}
	return names, nil
}

// visibleTable is a table that the caller may load.
type visibleTable struct {
	*maintenance.TableUsage
	visibility catalog.Visibility
	// problem is the error of the last measurement, reduced to the part that the caller may see.
	problem string
}

// filtered reports whether the table's sizes would reveal hidden rows.
func (t visibleTable) filtered() bool { return t.visibility == catalog.WithoutCounts }

func (t visibleTable) resource(warehouse string) authz.Resource {
	return authz.Resource{Kind: authz.KindTable, Warehouse: warehouse, Namespace: t.Name.Namespace, Name: t.Name.Name}
}

// visibleTables leaves out the tables that the caller may not load.
func visibleTables(ctx context.Context, c *serve.Call, may catalog.Permissions, warehouse string, tables []*maintenance.TableUsage) ([]visibleTable, error) {
	visible, byNamespace := make([]visibleTable, 0, len(tables)), c.ByNamespace()
	for _, usage := range tables {
		var err error
		t := visibleTable{TableUsage: usage, visibility: catalog.WithoutFiles} // this visibility suffices without messages, which may name files
		table := t.resource(warehouse)
		switch {
		case t.Dropped != nil && (t.HasMessages() || !byNamespace.SurelyAllows(table, authz.ActionLoadTable, authz.ActionLoadDropped)):
			t.visibility, err = may.Sees(t.Dropped.ObjectVersion)
		case t.Dropped == nil && (t.HasMessages() || !byNamespace.SurelyAllows(table, authz.ActionLoadTable)):
			t.visibility, err = visibilityOf(ctx, c, table)
		}
		if err != nil {
			return nil, err
		}
		if t.visibility != catalog.Invisible {
			t.visibility = min(t.visibility, c.SourceVisibility(ctx, t.Source))
			t.problem = c.Diagnostic(ctx, table, t.Dropped, t.visibility, t.Stats.GetProblem())
			visible = append(visible, t)
		}
	}
	return visible, nil
}

// visibilityOf returns how much of a table the caller may see. It adds nothing to the call's read set (the records on which authorization
// depends), because there may be thousands of tables. The earlier permission check on the warehouse has already added the policies to the read
// set.
func visibilityOf(ctx context.Context, c *serve.Call, table authz.Resource) (catalog.Visibility, error) {
	load, err := c.Decide(ctx, authz.ActionLoadTable, table)
	if err != nil || !load.Allowed {
		return catalog.Invisible, err
	}
	set, err := c.Applying(ctx, table, load.Restrictions)
	return serve.VisibilityUnder(set), err
}

// addWarehouse adds the usage of a warehouse's tables to u, with a total for each child of the requested namespace.
// depth is the number of levels of that namespace, or 0 for the whole warehouse.
func addWarehouse(u *management.Usage, page *usagePage, warehouse string, depth int, tables []visibleTable) {
	whole, namespaces := management.UsageEntry{Warehouse: warehouse, Path: []string{}}, map[string]int{}
	for _, t := range tables {
		entry := management.UsageEntry{Warehouse: warehouse, Path: t.Path, Dropped: t.Dropped != nil, Unregistered: t.Unregistered, Problem: t.problem}
		addTable(&entry.UsageFigures, &t)
		addTable(&whole.UsageFigures, &t)
		addTable(&u.Total, &t)
		page.offerTable(u, &entry)
		if len(t.Name.Namespace) == depth {
			continue
		}
		i, known := namespaces[t.Name.Namespace[depth]]
		if !known {
			i = len(u.Namespaces)
			namespaces[t.Name.Namespace[depth]] = i
			u.Namespaces = append(u.Namespaces, management.UsageEntry{Warehouse: warehouse, Path: t.Name.Namespace[:depth+1]})
		}
		addTable(&u.Namespaces[i].UsageFigures, &t)
	}
	if depth == 0 {
		u.Warehouses = append(u.Warehouses, whole)
	}
}

func addReclaimable(u *management.Usage, warehouse string, tables []visibleTable) {
	sum := management.ReclaimableTotal{Warehouse: warehouse}
	for _, t := range tables {
		if t.filtered() {
			sum.Tables, sum.Filtered = sum.Tables+1, sum.Filtered+1
		} else {
			sum.Add(t.Dropped.Bytes)
		}
	}
	if sum.Tables > 0 {
		u.Reclaimable = append(u.Reclaimable, sum)
	}
}

// addUnowned adds the files that belong to no table to the last entry of u.Warehouses.
func addUnowned(u *management.Usage, usage *maintenance.Usage, may catalog.Permissions) error {
	whole, rec := &u.Warehouses[len(u.Warehouses)-1], usage.Unowned
	whole.Unowned = &management.UnownedFiles{Files: rec.Files, Bytes: rec.Bytes, Problem: rec.Problem, Prefixes: []management.UnownedPrefix{}}
	for _, p := range rec.Prefixes {
		origin := usage.Origins[p.Location]
		prefix := management.UnownedPrefix{Location: p.Location, Files: p.Files, Bytes: p.Bytes, Origin: origin.Kind}
		if origin.Claim != nil {
			table := catalog.ObjectVersionOfClaim(origin.Claim)
			switch seen, err := may.Sees(table); {
			case err != nil:
				return err
			case seen >= catalog.WithoutFiles:
				prefix.Table = table.Names[0].Path
			}
		}
		whole.Unowned.Prefixes = append(whole.Unowned.Prefixes, prefix)
	}
	sizes := &state.TableUsage{MeasuredMs: rec.MeasuredMs, Files: rec.Files, UnreferencedBytes: rec.Bytes}
	addSizes(&whole.UsageFigures, sizes)
	addSizes(&u.Total, sizes)
	return nil
}
