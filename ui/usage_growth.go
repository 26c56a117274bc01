package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// The catalog keeps no history of storage usage. So the trend plot uses the sizes in the newest snapshots of the largest tables.
const (
	trendTables, trendSnapshots = 5, 100
	trendDays                   = 30
)

// sizeTrend has a table's data size over time, the oldest size first. It has at least one size.
type sizeTrend struct {
	table *management.UsageEntry
	sizes []point
}

func (t *sizeTrend) grown() float64 { return t.sizes[len(t.sizes)-1].value - t.sizes[0].value }

func (t *sizeTrend) grownText() string {
	switch grown := t.grown(); {
	case grown > 0:
		return "+" + asBytes.text(grown)
	case grown < 0:
		return "−" + asBytes.text(-grown)
	}
	return "no change"
}

// sizeTrends returns the size trends of the first trendTables tables in a list, sorted by growth, the largest first. It skips tables that are dropped
// or have no measured data.
func (r *request) sizeTrends(tables []management.UsageEntry, now time.Time) (trends []sizeTrend, _ error) {
	tables = slices.DeleteFunc(slices.Clone(tables), func(e management.UsageEntry) bool { return e.Dropped || e.LiveBytes == 0 })
	for _, e := range tables[:min(len(tables), trendTables)] {
		list, err := client.Call(r.Context(), r.api, management.OpListSnapshots.In(e.Warehouse).Of(e.Path).With(url.Values{"limit": {strconv.Itoa(trendSnapshots)}}))
		if statusOf(err) == http.StatusNotFound { // dropped or renamed meanwhile
			continue
		}
		if err != nil {
			return nil, err
		}
		// Skip the snapshots that are newer than the current snapshot. A rollback, a branch or a staged commit leaves such snapshots.
		if status, _ := r.tableStatus(place{e.Warehouse, e.Path}); status.Current != nil {
			for len(list.Snapshots) > 0 && list.Snapshots[0].ID != status.Current.ID {
				list.Snapshots, list.Total = list.Snapshots[1:], list.Total-1
			}
		}
		if sizes := snapshotSizes(list, now); len(sizes) > 0 {
			trends = append(trends, sizeTrend{&e, sizes})
		}
	}
	slices.SortStableFunc(trends, func(a, b sizeTrend) int { return cmp.Compare(b.grown(), a.grown()) })
	return trends, nil
}

// snapshotSizes returns a table's size over time, the oldest size first. It takes the sizes from the first listed snapshot and from that
// snapshot's ancestors. It skips the snapshots of other branches, because their sizes differ.
func snapshotSizes(list *management.SnapshotList, now time.Time) (sizes []point) {
	from, at := now.Add(-trendDays*day), now
	var parent *int64
	for i, s := range list.Snapshots {
		if isAncestor := parent != nil && *parent == s.ID; i > 0 && !isAncestor {
			continue
		}
		size, err := strconv.ParseUint(s.Summary["total-files-size"], 10, 63)
		if err != nil && len(sizes) == 1 { // One size would read as "no change".
			return nil
		}
		if err != nil {
			break
		}
		// The clocks of writers differ, so a snapshot can seem newer than its child.
		parent, at = s.ParentID, time.UnixMilli(min(s.TimestampMs, at.UnixMilli()))
		if at.Before(from) {
			sizes = append(sizes, point{from, float64(size)})
			break
		}
		sizes = append(sizes, point{at, float64(size)})
		addedAllRows := s.Summary["added-records"] != "" && s.Summary["added-records"] == s.Summary["total-records"]
		if i == list.Total-1 && parent == nil && s.Summary["operation"] == "append" && addedAllRows {
			sizes = append(sizes, point{at, 0}) // the table began here
		}
	}
	slices.Reverse(sizes)
	return sizes
}

// trendPlot plots the total size of the tables over time. If a table's sizes begin later than the plot, the table's first known size is used for
// the earlier times.
func trendPlot(trends []sizeTrend, now time.Time) *plot {
	var steps []point
	first := point{at: now.Add(-time.Minute)}
	for _, t := range trends {
		first.value += t.sizes[0].value
		if t.sizes[0].at.Before(first.at) {
			first.at = t.sizes[0].at
		}
		for i, p := range t.sizes[1:] {
			steps = append(steps, point{p.at, p.value - t.sizes[i].value})
		}
	}
	slices.SortStableFunc(steps, func(a, b point) int { return a.at.Compare(b.at) })
	sums := []point{first}
	for i, step := range steps {
		sums = append(sums, point{step.at, sums[i].value + step.value})
	}
	return &plot{title: "Live data files of these tables", from: first.at, to: now, unit: asBytes, curves: []curve{{points: thinned(sums)}}}
}
