package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/bench"
)

// writeStorePage writes the results for the distant store into their section of a page. It also writes a plot of these results to an SVG file
// beside the page.
func (r *results) writeStorePage(page string) error {
	plot := strings.TrimSuffix(page, filepath.Ext(page)) + ".svg"
	if err := os.WriteFile(plot, []byte(r.plot()), 0o644); err != nil {
		return err
	}
	return replaceSection(page, "store", fmt.Sprintf("![%s](%s)\n\n%s", plotTitle, filepath.Base(plot), r.storeMarkdown()))
}

// storeMarkdown returns the tables for warehouses in the distant store.
func (r *results) storeMarkdown() string {
	b := &sheet{servers: r.servers}
	fewest := r.connections[0]
	b.begin("Response time in milliseconds with one connection, as mean / P50 / P95 / P99")
	for _, res := range r.runs[0].Results {
		if res.Connections != fewest {
			continue
		}
		b.row(res.Operation, func(server string) string {
			var all []string
			for _, of := range []func(bench.Result) float64{
				func(res bench.Result) float64 { return res.MeanMs }, func(res bench.Result) float64 { return res.P50Ms },
				func(res bench.Result) float64 { return res.P95Ms }, func(res bench.Result) float64 { return res.P99Ms },
			} {
				all = append(all, r.text(server, "%.1f", metricOf(res.Operation, fewest, of)))
			}
			return strings.Join(all, " / ")
		})
	}
	chief := only("table-load", "table-create", "append", "table-rename")
	r.write(b, table{"Requests per second", "%.0f", perSecond, chief})
	r.write(b, table{cpuTitle, "%.2f", processorTime, chief})

	row := func(name, format string, of func(*storeWaits) float64) {
		b.row(name, func(server string) string {
			return r.text(server, format, func(one run) (float64, bool) { return of(one.waits), true })
		})
	}
	b.begin("Median time in milliseconds")
	row("bare PUT through the same delay", "%.1f", func(w *storeWaits) float64 { return w.putMs })
	row("40 bare PUTs in parallel", "%.1f", func(w *storeWaits) float64 { return w.manyPutsMs })
	row("transaction of 1 table", "%.1f", func(w *storeWaits) float64 { return w.oneTableMs })
	row("transaction of 40 tables", "%.1f", func(w *storeWaits) float64 { return w.manyTablesMs })
	b.begin("16 writers that append to one table without a pause")
	row("appends per second", "%.1f", func(w *storeWaits) float64 { return w.plain.perSecond })
	row("metadata files written for each append", "%.2f", func(w *storeWaits) float64 { return w.plain.filesPerAppend })
	row("appends of the least successful writer", "%.0f", func(w *storeWaits) float64 { return w.plain.least })
	row("appends of the most successful writer", "%.0f", func(w *storeWaits) float64 { return w.plain.most })
	row("appends per second with `Floeberg-Rebase-Appends`, which rustberg lacks", "%.1f", func(w *storeWaits) float64 { return w.rebased.perSecond })
	row("MinIO's CPU time for each of these, in milliseconds", "%.1f", func(w *storeWaits) float64 { return w.rebased.storeMs })
	return b.String()
}
