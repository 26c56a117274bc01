package management

import (
	"cmp"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// Usage reports the storage used by the tables that the caller may load. Each list in it contains only one page of entries.
type Usage struct {
	Total         UsageFigures       `json:"total"`
	Warehouses    []UsageEntry       `json:"warehouses"`
	Namespaces    []UsageEntry       `json:"namespaces" doc:"Those of the next level, each with all tables below it."`
	Tables        []UsageEntry       `json:"tables" doc:"Those of all levels, and the dropped ones that the catalog still knows."`
	Reclaimable   []ReclaimableTotal `json:"reclaimable,omitempty" doc:"The tables that were dropped without a purge, for the warehouses with the largest sums. Don't add it to the total, which has their files as of the last measurement."`
	Measuring     bool               `json:"measuring" doc:"True while one of the warehouses has an unfinished measurement."`
	NextPageToken string             `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// ReclaimableTotal is the number and total size of the dropped tables that "floeberg reclaim" lists in a warehouse, regardless of their age.
type ReclaimableTotal struct {
	Warehouse string `json:"warehouse"`
	TableSizes
	Filtered int `json:"filtered,omitempty" doc:"Those of the tables whose sizes a row filter hides from the caller."`
}

// Command returns the "floeberg reclaim" command that lists the dropped tables of the warehouse. If the argument names a namespace, the
// command lists only the tables below that namespace.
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
	DroppedTables     int        `json:"dropped_tables,omitempty" doc:"Those of the tables that were dropped, and whose files remain."`
	Unmeasured        int        `json:"unmeasured" doc:"Tables without a figure. The sizes lack them."`
	Filtered          int        `json:"filtered,omitempty" doc:"Tables whose sizes a row filter hides from the caller. The sizes lack them."`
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
	Unowned      *UnownedFiles `json:"unowned,omitempty" doc:"Only for a warehouse, and only if the caller may manage it and read all its tables without a row filter."`
}

// UnownedFiles are the files below a warehouse's root that are in no directory of a table or a view.
type UnownedFiles struct {
	Files    int64           `json:"files"`
	Bytes    int64           `json:"bytes"`
	Prefixes []UnownedPrefix `json:"prefixes" doc:"The 100 largest."`
	Problem  string          `json:"problem,omitempty" doc:"Why the last listing of the root has failed."`
}

// UnownedPrefix is one directory or single file among the UnownedFiles, with its size.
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

// MeasureUsage is a request to measure how much storage tables use.
type MeasureUsage struct {
	Namespace []string `json:"namespace,omitempty" nullable:"true" doc:"Only the tables below it. Default all."`
}

// UsageOrders are the valid values of the query parameter "sort". The first is the default.
var UsageOrders = []string{"total", "live", "held", "waiting", "unreferenced", "age", "name"}

// ReleaseStatement returns a Spark SQL statement that lets the snapshot of a table's last append expire like any other snapshot. By
// default, that snapshot is retained for streaming readers.
func ReleaseStatement(table []string) string {
	quoted := make([]string, len(table))
	for i, name := range table {
		quoted[i] = "`" + strings.ReplaceAll(name, "`", "``") + "`"
	}
	return "ALTER TABLE " + strings.Join(quoted, ".") + " SET TBLPROPERTIES ('history.expire.min-snapshots-to-keep' = '1')"
}
