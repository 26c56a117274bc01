package tables

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"sync"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// totals are the row count and the size of a snapshot, as reported by the snapshot's writer. An unknown value is null.
type totals struct {
	// Rows is the exact number of rows. MaxRows is the number of rows in the data files. If delete files hide some of these rows, Rows is null.
	Rows      *uint64 `json:"rows"`
	MaxRows   *uint64 `json:"max_rows"`
	SizeBytes *uint64 `json:"size_bytes"`
	// EstimatedRows is 0 if the snapshot's commit has deleted all rows with position deletes. It is not set if only an upper bound is known.
	EstimatedRows *uint64 `json:"estimated_rows,omitempty"`

	rowsText, sizeText string
}

func totalsOf(s *client.Summary) totals {
	t := totals{rowsText: s.RowsText(func(n uint64) string { return strconv.FormatUint(n, 10) }), sizeText: "unknown"}
	if s.TotalRecords.Known {
		t.MaxRows = &s.TotalRecords.N
	}
	if rows := s.Rows(); rows != nil && rows.Exact {
		t.Rows = t.MaxRows
	} else if rows != nil && !rows.AtMost {
		t.EstimatedRows = new(uint64(rows.Count))
	}
	if s.TotalSize.Known {
		t.SizeBytes, t.sizeText = &s.TotalSize.N, cli.SizeText(int64(s.TotalSize.N))
	}
	return t
}

// hiddenText is printed in place of a value that a mask or filter hides.
const hiddenText = "hidden"

var hiddenTotals = totals{rowsText: hiddenText, sizeText: hiddenText}

// currentTotals returns the totals in the summary of a table's current snapshot. A nil summary means that the table has
// no snapshot, so its totals are zero.
func currentTotals(summary map[string]string) totals {
	if summary == nil {
		return totalsOf(&client.Summary{TotalRecords: client.Count{Known: true}, TotalSize: client.Count{Known: true}})
	}
	return totalsOf(client.SummaryOf(summary))
}

// shownTable is a table in the form of --output json.
type shownTable struct {
	*client.Table
	totals
	Effective []management.EffectiveProperty `json:"effective_properties,omitempty"`
	Erasure   *management.Erasure            `json:"erasure,omitempty"`
	Retention *management.Retention          `json:"retention,omitempty"`
	Clone     *management.Clone              `json:"clone,omitempty"`

	maintenanceAdvice string
}

func loadShownTable(c *client.Client, ctx context.Context, name client.Name) (*shownTable, error) {
	t, err := c.Table(ctx, name)
	if err != nil {
		return nil, err
	}
	shown := &shownTable{Table: t, totals: currentTotals(nil)}
	status := sync.OnceValue(func() *management.TableStatus { return tableStatus(ctx, c, name) })
	var summary map[string]string
	if t.Hidden == management.HiddenCounts {
		shown.totals = hiddenTotals
	} else if t.CurrentSnapshot != nil {
		summary = t.CurrentSnapshot.Summary
		if !client.SummaryOf(summary).TotalSize.Known {
			summary = t.CurrentSnapshot.CompleteSummary(status())
		}
		shown.totals = currentTotals(summary)
	}
	if clutter := clutterOf(client.SummaryOf(summary), t.SnapshotCount); clutter != "" && status().EnableCommand != "" {
		shown.maintenanceAdvice = "off, and the table has many " + clutter + "; to turn on compaction and snapshot expiry: " + status().EnableCommand
	}
	effective, err := effectiveProperties(ctx, c, name)
	shown.Effective, shown.Erasure, shown.Retention, shown.Clone = effective.Properties, effective.Erasure, effective.Retention, effective.Clone
	return shown, err
}

// tableStatus returns an empty status after an error, because other catalogs have none.
func tableStatus(ctx context.Context, c *client.Client, name client.Name) *management.TableStatus {
	found, err := client.Call(ctx, c, management.OpShowEffectiveProperties.Of(name).With(url.Values{"status": {"true"}}))
	if err != nil || found.Status == nil {
		return &management.TableStatus{}
	}
	return found.Status
}

// clutterOf names the things that slow a table down and that maintenance removes. It returns "" if there are few.
func clutterOf(current *client.Summary, snapshots int) string {
	switch {
	case current.HasManySmallFiles():
		return "small files"
	case current.HasManyDeleteFiles():
		return "delete files"
	case snapshots >= client.ManySnapshots:
		return "snapshots"
	}
	return ""
}

// listedTable is a table in a listing, in the form of --output json.
type listedTable struct {
	EntryInfo
	totals
}

// printTables prints tables with their totals.
func printTables(ctx context.Context, r *cli.Remote, names []client.Name) error {
	list := make([]listedTable, len(names))
	byNamespace := map[string]map[string]*listedTable{}
	var namespaces []client.Name
	for i, name := range names {
		t := &list[i]
		t.Namespace, t.Name = name.Split()
		key := t.Namespace.String()
		if byNamespace[key] == nil {
			byNamespace[key], namespaces = map[string]*listedTable{}, append(namespaces, t.Namespace)
		}
		byNamespace[key][t.Name] = t
	}
	failures, stopped := cli.ReadEach(ctx, namespaces, func(ctx context.Context, namespace client.Name) (failure, _ error) {
		err := addTotals(ctx, r, namespace, byNamespace[namespace.String()])
		if client.IsRateLimited(err) {
			return nil, err
		}
		return err, nil // The other namespaces still get their totals.
	})
	if err := cmp.Or(append(failures, stopped)...); err != nil {
		fmt.Fprintln(r.Err, "some rows and sizes are missing: "+cli.Printable(err.Error()))
	}
	rows := make([][]string, len(list))
	for i, t := range list {
		rows[i] = []string{names[i].String(), cli.OrDash(t.rowsText), cli.OrDash(t.sizeText)}
	}
	return r.Print(list, func(w io.Writer) error { return cli.WriteTable(w, []string{"TABLE", "ROWS", "SIZE"}, rows) })
}

// addTotals sets the totals of the tables in a namespace.
func addTotals(ctx context.Context, r *cli.Remote, namespace client.Name, tables map[string]*listedTable) error {
	for page, err := range client.List(ctx, r.Client, management.OpListTables.Of(namespace)) {
		if client.IsUnsupported(err) || client.IsForbidden(err) { // totals are unavailable in other catalogs and for past points in time
			return nil
		}
		if err != nil {
			return err
		}
		for _, found := range page.Entries {
			switch t := tables[found.Name]; {
			case t == nil:
			case found.Filtered:
				t.totals = hiddenTotals
			default:
				t.totals = currentTotals(found.Counts)
			}
		}
	}
	return nil
}
