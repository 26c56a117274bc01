package management

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
)

// Usage is the storage of the tables that the caller may read in full. Each list has one page of its entries.
type Usage struct {
	Total         UsageFigures       `json:"total"`
	Warehouses    []UsageEntry       `json:"warehouses"`
	Namespaces    []UsageEntry       `json:"namespaces" doc:"Those of the next level, each with all tables below it."`
	Tables        []UsageEntry       `json:"tables" doc:"Those of all levels, and the dropped ones that the catalog still knows."`
	Reclaimable   []ReclaimableTotal `json:"reclaimable,omitempty" doc:"The tables that were dropped without a purge, for the warehouses with the largest sums. Don't add it to the total, which has their files as of the last measurement."`
	Measuring     bool               `json:"measuring" doc:"True while one of the warehouses has an unfinished measurement."`
	NextPageToken string             `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// ReclaimableTotal is the sum of the tables that floeberg reclaim lists in a warehouse, of any age.
type ReclaimableTotal struct {
	Warehouse string `json:"warehouse"`
	TableSizes
}

// Command returns the command that lists those tables.
func (r ReclaimableTotal) Command(below []string) string {
	command := "floeberg reclaim"
	if len(below) > 0 {
		command += " " + usertext.ShellWord(usertext.Dotted(below))
	}
	return command + " --warehouse " + usertext.ShellWord(r.Warehouse) + " --older-than 0s --dry-run"
}

// UsageFigures is the storage of one table, or the sum of several.
type UsageFigures struct {
	Tables            int        `json:"tables"`
	Unmeasured        int        `json:"unmeasured" doc:"Tables without a figure. The sizes lack them."`
	MeasuredAt        *time.Time `json:"measured_at" doc:"The time of the oldest figure. Null if there is none."`
	Files             int64      `json:"files"`
	TotalBytes        int64      `json:"total_bytes" doc:"The sum of the next four."`
	LiveBytes         int64      `json:"live_bytes" doc:"The current snapshot with its manifests, and the current metadata file."`
	HeldBytes         int64      `json:"held_bytes" doc:"Files that only old snapshots, tags, other branches or the metadata log need."`
	WaitingBytes      int64      `json:"waiting_bytes" doc:"Files of expired snapshots, recorded orphan files, and dropped tables that wait for their purge."`
	UnreferencedBytes int64      `json:"unreferenced_bytes" doc:"All other files in the tables' directories, tables that were dropped without a purge, and a warehouse's unowned files."`
	ForReadersBytes   int64      `json:"for_readers_bytes" doc:"The part of held_bytes that only the last append holds, for streaming readers."`
}

// UsageEntry is a warehouse, a namespace or a table.
type UsageEntry struct {
	Warehouse string   `json:"warehouse"`
	Path      []string `json:"path" doc:"Empty for a warehouse."`
	UsageFigures
	Dropped      bool          `json:"dropped,omitempty"`
	Unregistered bool          `json:"unregistered,omitempty" doc:"Another catalog may have the dropped table, and need its files."`
	Problem      string        `json:"problem,omitempty" doc:"Why the last measurement of the table has failed."`
	Unowned      *UnownedFiles `json:"unowned,omitempty" doc:"Only for a warehouse, and only if the caller may manage it and read all its tables in full."`
}

// UnownedFiles are the files below a warehouse's root that are in no directory of a table or a view.
type UnownedFiles struct {
	Files    int64           `json:"files"`
	Bytes    int64           `json:"bytes"`
	Prefixes []UnownedPrefix `json:"prefixes" doc:"The 100 largest."`
	Problem  string          `json:"problem,omitempty" doc:"Why the last listing of the root has failed."`
}

// UnownedPrefix is a part of UnownedFiles.
type UnownedPrefix struct {
	Location string   `json:"location" doc:"A directory, with a slash at its end, or a single file."`
	Files    int64    `json:"files"`
	Bytes    int64    `json:"bytes"`
	Origin   string   `json:"origin,omitempty" schema:"enum: [dropped, unregistered, purging, leftovers]" doc:"The state of the table that has left these files. Another catalog may need those of an unregistered one. Leftovers are from a purge or a move. Missing if no table is known."`
	Table    []string `json:"table,omitempty" doc:"The last name of that table, if the caller may see it."`
}

// Describe returns the origin of the files in words.
func (p *UnownedPrefix) Describe() string {
	table := "table " + usertext.Dotted(p.Table)
	if len(p.Table) == 0 {
		table = "table (hidden)"
	}
	return cmp.Or(map[string]string{
		"dropped":      "dropped " + table + "; see floeberg reclaim",
		"unregistered": "unregistered " + table + "; keep it, another catalog may use it",
		"purging":      "dropped " + table + "; its purge is under way",
		"leftovers":    "leftovers of " + table,
	}[p.Origin], "no known table")
}

// MeasureUsage is a request for a measurement.
type MeasureUsage struct {
	Namespace []string `json:"namespace,omitempty" nullable:"true" doc:"Only the tables below it. Default all."`
}

// UsageOrders are the values of the parameter sort. The first is the default.
var UsageOrders = []string{"total", "live", "held", "waiting", "unreferenced", "age", "name"}

// rank is greater for the entries that an order puts first.
func rank(f *UsageFigures, order string) int64 {
	switch order {
	case "total":
		return f.TotalBytes
	case "live":
		return f.LiveBytes
	case "held":
		return f.HeldBytes
	case "waiting":
		return f.WaitingBytes
	case "unreferenced":
		return f.UnreferencedBytes
	case "age":
		if f.MeasuredAt != nil && f.Unmeasured == 0 {
			return -f.MeasuredAt.UnixMilli()
		}
	}
	return 0
}

func addTable(f *UsageFigures, u *state.TableUsage) {
	if f.Tables++; u.MeasuredMs == 0 {
		f.Unmeasured++
		return
	}
	addSizes(f, u)
}

func addSizes(f *UsageFigures, u *state.TableUsage) {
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

// The default size of a page of Usage, and the largest. Each page reads the figures of all tables.
const usagePageSize, maxUsagePageSize = 1000, 10_000

func (a *api) measureUsage(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body MeasureUsage
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	if err := authorizeBelow(ctx, c, c.Param("warehouse"), body.Namespace); err != nil {
		return nil, err
	}
	return taskReply(a.Maintenance.Measure(ctx, c.Change(), c.Param("warehouse"), body.Namespace))
}

func (a *api) showMeasurement(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return taskReply(a.Maintenance.Measurement(ctx, c.Read, c.Param("warehouse"), c.Param("task")))
}

// authorizeBelow checks the right to list a namespace's tables, unless the path is empty.
func authorizeBelow(ctx context.Context, c *serve.Call, warehouse string, path catalog.Namespace) error {
	if len(path) == 0 {
		return nil
	}
	if err := catalog.CheckPath(catalog.NamespaceObject, path); err != nil {
		return err
	}
	return c.Authorize(ctx, authz.ActionListTables, authz.Resource{Kind: authz.KindNamespace, Warehouse: warehouse, Namespace: path})
}

func (a *api) showUsage(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	from, err := strconv.ParseUint(cmp.Or(p.Token, "0"), 10, 31)
	if err != nil {
		return nil, serve.BadRequest("Invalid query: page_token must be the token of an earlier page")
	}
	order := cmp.Or(c.Query.Get("sort"), UsageOrders[0])
	if !slices.Contains(UsageOrders, order) {
		return nil, serve.BadRequest("Invalid query: sort must be one of %s, not %q", strings.Join(UsageOrders, ", "), order)
	}
	below := serve.SplitNamespace(c.Query.Get("namespace"))
	warehouses, err := a.usageWarehouses(ctx, c, below)
	if err != nil {
		return nil, err
	}
	out, index, may := &Usage{}, uint64(0), c.Permissions()
	for _, warehouse := range warehouses {
		manages, prefilter := c.Sees(ctx, authz.ActionManageWarehouse, warehouseNamed(warehouse)), may
		if manages { // The hidden tables must be counted.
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
		addWarehouse(out, warehouse, len(below), visible)
		reclaimable, err := visibleTables(ctx, c, may, warehouse, usage.Reclaimable)
		if err != nil {
			return nil, err
		}
		addReclaimable(out, warehouse, reclaimable)
		// The prefixes have the names and sizes of former tables, and no policy can decide about those without a claim.
		hasUnowned := usage.Unowned.GetFiles() > 0 || usage.Unowned.GetProblem() != ""
		if hasUnowned && manages && len(visible) == len(usage.Tables) {
			if err := addUnowned(out, usage, may); err != nil {
				return nil, err
			}
		}
		out.Measuring, index = out.Measuring || usage.Measuring, usage.Index
	}
	cutPage(out, order, int(from), min(cmp.Or(p.Size, usagePageSize), maxUsagePageSize))
	return serve.JSON(index, out)
}

// usageWarehouses returns the warehouse of the query, or else all that the caller may use.
func (a *api) usageWarehouses(ctx context.Context, c *serve.Call, below catalog.Namespace) (names []string, err error) {
	if name := c.Query.Get(warehouseQuery); name != "" {
		if err := c.Authorize(ctx, authz.ActionGetConfig, warehouseNamed(name)); err != nil {
			return nil, err
		}
		return []string{name}, authorizeBelow(ctx, c, name, below)
	}
	if len(below) > 0 {
		return nil, serve.BadRequest("Invalid query: namespace needs the parameter warehouse")
	}
	list, err := a.Warehouses.List(ctx, c.Read, ledger.Page{Filter: ledger.FilterFunc(func(name string) bool { return c.Sees(ctx, authz.ActionGetConfig, warehouseNamed(name)) })})
	if err != nil {
		return nil, err
	}
	for _, wh := range list.Warehouses {
		names = append(names, wh.Name)
	}
	if len(names) == 0 { // An empty answer would hide from the caller that it lacks all rights.
		return nil, c.Authorize(ctx, authz.ActionListWarehouses, onCluster(c))
	}
	return names, nil
}

// visibleTables leaves out the tables that the caller may not load, and those with restrictions: their size reveals hidden rows.
func visibleTables(ctx context.Context, c *serve.Call, may catalog.Permissions, warehouse string, tables []maintenance.TableUsage) ([]maintenance.TableUsage, error) {
	visible, byNamespace := tables[:0], c.ByNamespace()
	for _, t := range tables {
		var sees bool
		var err error
		table := authz.Resource{Kind: authz.KindTable, Warehouse: warehouse, Namespace: t.Name.Namespace, Name: t.Name.Name}
		if t.Dropped != nil {
			if sees = byNamespace.SurelyAllows(table, authz.ActionLoadTable, authz.ActionLoadDropped); !sees {
				sees, err = may.Sees(t.Dropped.Sighting)
			}
		} else if sees = byNamespace.SurelyAllows(table, authz.ActionLoadTable); !sees {
			// There may be thousands, and the evidence for the warehouse has the policies.
			var load authz.Ruling
			if load, err = c.Decide(ctx, authz.ActionLoadTable, table); err == nil {
				load.Restrictions, err = c.Applying(ctx, table, load.Restrictions)
			}
			sees = load.Allowed && len(load.Restrictions) == 0
		}
		if err != nil {
			return nil, err
		}
		if sees {
			visible = append(visible, t)
		}
	}
	return visible, nil
}

// addWarehouse adds the tables of a warehouse. depth is the number of levels above the namespaces that are listed.
func addWarehouse(u *Usage, warehouse string, depth int, tables []maintenance.TableUsage) {
	whole, namespaces := UsageEntry{Warehouse: warehouse, Path: []string{}}, map[string]int{}
	u.Tables = slices.Grow(u.Tables, len(tables))
	for _, t := range tables {
		entry := UsageEntry{Warehouse: warehouse, Path: t.Name.Path(), Dropped: t.Dropped != nil, Unregistered: t.Unregistered, Problem: t.Figures.Problem}
		addTable(&entry.UsageFigures, t.Figures)
		addTable(&whole.UsageFigures, t.Figures)
		addTable(&u.Total, t.Figures)
		u.Tables = append(u.Tables, entry)
		if len(t.Name.Namespace) == depth {
			continue
		}
		i, known := namespaces[t.Name.Namespace[depth]]
		if !known {
			i = len(u.Namespaces)
			namespaces[t.Name.Namespace[depth]] = i
			u.Namespaces = append(u.Namespaces, UsageEntry{Warehouse: warehouse, Path: t.Name.Namespace[:depth+1]})
		}
		addTable(&u.Namespaces[i].UsageFigures, t.Figures)
	}
	if depth == 0 {
		u.Warehouses = append(u.Warehouses, whole)
	}
}

func addReclaimable(u *Usage, warehouse string, tables []maintenance.TableUsage) {
	sum := ReclaimableTotal{Warehouse: warehouse}
	for _, t := range tables {
		sum.Add(t.Dropped.Bytes)
	}
	if sum.Tables > 0 {
		u.Reclaimable = append(u.Reclaimable, sum)
	}
}

// addUnowned adds files to the last warehouse.
func addUnowned(u *Usage, usage *maintenance.Usage, may catalog.Permissions) error {
	whole, rec := &u.Warehouses[len(u.Warehouses)-1], usage.Unowned
	whole.Unowned = &UnownedFiles{Files: rec.Files, Bytes: rec.Bytes, Problem: rec.Problem, Prefixes: []UnownedPrefix{}}
	for _, p := range rec.Prefixes {
		origin := usage.Origins[p.Location]
		prefix := UnownedPrefix{Location: p.Location, Files: p.Files, Bytes: p.Bytes, Origin: origin.Kind}
		if origin.Claim != nil {
			table := catalog.SightingOfClaim(origin.Claim)
			switch sees, err := may.Sees(table); {
			case err != nil:
				return err
			case sees:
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

// cutPage sorts the lists, and keeps one page of each.
func cutPage(u *Usage, order string, from, size int) {
	slices.SortStableFunc(u.Reclaimable, func(a, b ReclaimableTotal) int { return cmp.Compare(b.Bytes, a.Bytes) })
	u.Reclaimable = u.Reclaimable[:min(len(u.Reclaimable), size)]
	for _, list := range []*[]UsageEntry{&u.Warehouses, &u.Namespaces, &u.Tables} {
		all := *list
		rest := sortedIndexes(all, order)[min(from, len(all)):]
		if len(rest) > size {
			rest, u.NextPageToken = rest[:size], strconv.Itoa(from+size)
		}
		*list = make([]UsageEntry, len(rest))
		for i, index := range rest {
			(*list)[i] = all[index]
		}
	}
}

// sortedIndexes is a stable sort that does not move the entries, which are large.
func sortedIndexes(entries []UsageEntry, order string) []int {
	indexes := make([]int, len(entries))
	for i := range indexes {
		indexes[i] = i
	}
	slices.SortFunc(indexes, func(i, j int) int {
		a, b := &entries[i], &entries[j]
		if byRank := cmp.Compare(rank(&b.UsageFigures, order), rank(&a.UsageFigures, order)); byRank != 0 {
			return byRank
		}
		return cmp.Or(strings.Compare(a.Warehouse, b.Warehouse), slices.Compare(a.Path, b.Path), i-j)
	})
	return indexes
}

// ReleaseStatement returns the statement for Spark after which a table's last append expires like other snapshots.
func ReleaseStatement(table []string) string {
	quoted := make([]string, len(table))
	for i, name := range table {
		quoted[i] = "`" + strings.ReplaceAll(name, "`", "``") + "`"
	}
	return "ALTER TABLE " + strings.Join(quoted, ".") + " SET TBLPROPERTIES ('history.expire.min-snapshots-to-keep' = '1')"
}
