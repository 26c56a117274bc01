package ui

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
)

const (
	// graphRows limits the snapshots in the graph. The graph always includes the graphNewest newest snapshots.
	graphRows, graphNewest = 30, 8
	rowHeight, laneWidth   = 26, 18
)

// graph is a drawing of snapshots with a row for each, the newest at the top, and a lane for each
// branch. The current snapshot is in the first lane.
type graph struct {
	nodes []graphNode
	lines []graphLine
	lanes int
}

type graphNode struct {
	*client.HistoryEntry
	refs []client.Ref
	x, y int
}

// graphLine connects a snapshot to its parent. If the graph omits the parent, the line is dashed and leads to the
// nearest ancestor that is shown.
type graphLine struct {
	path   string
	dashed bool
}

// lane is a column of the graph. The field "next" is the id of the next snapshot to draw in the lane. The field "child" is the row that shows
// the child of this snapshot, or -1 if there is no such row.
type lane struct {
	next   int64
	child  int
	dashed bool
}

func laneX(lane int) int { return laneWidth/2 + lane*laneWidth }
func rowY(row int) int   { return rowHeight/2 + row*rowHeight }

// refsOf returns the branches and tags of each snapshot.
func refsOf(t *client.Table) map[int64][]client.Ref {
	out := map[int64][]client.Ref{}
	for _, ref := range t.Refs {
		out[ref.SnapshotID] = append(out[ref.SnapshotID], ref)
	}
	return out
}

// graphOf draws the newest snapshots. It also draws each older snapshot that has a branch, a tag or several children.
func graphOf(t *client.Table, all []client.HistoryEntry) *graph {
	refs, parents, children := refsOf(t), map[int64]int64{}, map[int64]int{}
	for _, s := range all {
		parents[s.ID] = s.ParentID
		children[s.ParentID]++
	}
	g, rows := &graph{}, map[int64]int{}
	for i := range all {
		s := &all[i]
		if row := len(g.nodes); row < graphRows && (i < graphNewest || len(refs[s.ID]) > 0 || children[s.ID] > 1) {
			rows[s.ID] = row
			g.nodes = append(g.nodes, graphNode{HistoryEntry: s, refs: refs[s.ID], y: rowY(row)})
		}
	}
	var lanes []lane
	if t.CurrentSnapshot != nil {
		lanes = append(lanes, lane{next: t.CurrentSnapshot.ID, child: -1})
	}
	for row := range g.nodes {
		n := &g.nodes[row]
		at := slices.IndexFunc(lanes, func(l lane) bool { return l.next == n.ID })
		if at < 0 {
			at = slices.IndexFunc(lanes, func(l lane) bool { return l.next == 0 })
		}
		if at < 0 {
			at, lanes = len(lanes), append(lanes, lane{})
		}
		n.x = laneX(at)
		for i, l := range lanes {
			if l.next != n.ID {
				continue
			}
			if l.child >= 0 {
				g.lines = append(g.lines, graphLine{fmt.Sprintf("M%d %dV%dL%d %d", laneX(i), rowY(l.child), rowY(row-1), n.x, n.y), l.dashed})
			}
			lanes[i] = lane{}
		}
		ancestor, left := n.ParentID, 0
		for left <= len(parents) { // metadata from other writers can have cycles
			_, shown := rows[ancestor]
			before, known := parents[ancestor]
			if shown || !known {
				break
			}
			ancestor, left = before, left+1
		}
		if rows[ancestor] > row {
			lanes[at] = lane{ancestor, row, left > 0}
		} else if left > 0 {
			g.lines = append(g.lines, graphLine{fmt.Sprintf("M%d %dv%d", n.x, n.y, rowHeight*2/3), true})
		}
	}
	g.lanes = len(lanes)
	return g
}

// firstSnapshots is the number of snapshots that the console reads for the first page of a long, linear history.
const firstSnapshots = 200

// snapshots returns the snapshots that a page needs, the newest first, and the total number of snapshots.
func (r *request) snapshots(ctx context.Context, at place, t *client.Table, detailed int64) ([]client.HistoryEntry, int, error) {
	r.countTotals(at, t)
	if len(t.Refs) == 1 && t.CurrentSnapshot != nil && !r.Form.Has("snapshot") && !r.Form.Has("snapshots") {
		newest, total, err := r.api.NewestSnapshots(ctx, at.name, firstSnapshots)
		if err == nil && len(newest) > 0 && newest[0].ID == t.CurrentSnapshot.ID {
			return withCurrentTotals(newest, t), total, nil
		}
	}
	all, err := r.slowAPI.History(ctx, at.name, detailed)
	return withCurrentTotals(all, t), len(all), err
}

// withCurrentTotals gives the current snapshot in a list the totals that it has in t, which completeTotals may have counted.
func withCurrentTotals(all []client.HistoryEntry, t *client.Table) []client.HistoryEntry {
	for i := range all {
		if t.CurrentSnapshot != nil && all[i].ID == t.CurrentSnapshot.ID {
			all[i].Summary = *client.SummaryOf(t.CurrentSnapshot.Summary)
		}
	}
	return all
}

const boundedRowsPlot, dataFilesPlot = "Rows, at most", "Data files"

// plotsOf plots the summary totals of the current snapshot and its ancestors. It omits a total that the current snapshot lacks, unless
// two others report it.
func plotsOf(t *client.Table, all []client.HistoryEntry) (out []plot) {
	history := historyOf(t, all)
	if len(history) < 2 {
		return nil
	}
	slices.Reverse(history)
	times := make([]time.Time, len(history))
	for i, s := range history {
		if times[i] = s.CreatedAt(); i > 0 && times[i].Before(times[i-1]) { // the clocks of writers differ
			times[i] = times[i-1]
		}
	}
	from, to := times[0], times[len(times)-1]
	to = to.Add(max(to.Sub(from)/25, time.Second)) // room for the newest value
	rows := "Rows"
	if slices.ContainsFunc(history, func(s *client.HistoryEntry) bool { return s.Summary.HasDeletes() }) {
		rows = boundedRowsPlot
	}
	for _, p := range []struct {
		title string
		unit  unit
		value func(*client.Summary) client.Count
	}{
		{rows, asCount, estimatedRows},
		{dataFilesPlot, asCount, func(s *client.Summary) client.Count { return s.TotalFiles }},
		{"Size", asBytes, func(s *client.Summary) client.Count { return s.TotalSize }},
	} {
		var points []point
		known := 0
		for i, s := range history {
			at := point{times[i], math.NaN()}
			if count := p.value(&s.Summary); count.Known {
				at.value = float64(count.N)
				known++
			}
			points = append(points, at)
		}
		if known >= 2 || !math.IsNaN(points[len(points)-1].value) {
			out = append(out, plot{p.title, from, to, p.unit, []curve{{points: thinned(points)}}})
		}
	}
	return out
}

// plotHint explains a plot of plotsOf that could mislead, and returns "" for others.
func plotHint(p *plot) string {
	switch {
	case p.title == boundedRowsPlot:
		return "Deleted rows count until a compaction removes them."
	case slices.ContainsFunc(p.curves[0].points, func(at point) bool { return math.IsNaN(at.value) }):
		return "The writer did not record this for all snapshots."
	}
	return ""
}

// estimatedRows returns the number of a snapshot's rows, or its upper bound if the snapshot has delete files.
func estimatedRows(s *client.Summary) client.Count {
	rows := s.Rows()
	if rows == nil {
		return client.Count{}
	}
	return client.Count{N: uint64(rows.Count), Known: true}
}

// indexOf returns the snapshots by their ids.
func indexOf(all []client.HistoryEntry) map[int64]*client.HistoryEntry {
	index := make(map[int64]*client.HistoryEntry, len(all))
	for i := range all {
		index[all[i].ID] = &all[i]
	}
	return index
}

// rowChangeOf returns how a snapshot changed the number of rows.
func rowChangeOf(s *client.HistoryEntry, index map[int64]*client.HistoryEntry) string {
	if parent := index[s.ParentID]; parent != nil {
		return rowChange(&s.Summary, &parent.Summary)
	}
	return rowChange(&s.Summary, nil)
}

// historyOf returns the current snapshot and its ancestors.
func historyOf(t *client.Table, all []client.HistoryEntry) (out []*client.HistoryEntry) {
	if t.CurrentSnapshot == nil {
		return nil
	}
	index := indexOf(all)
	for s := index[t.CurrentSnapshot.ID]; s != nil; s = index[s.ParentID] {
		out = append(out, s)
		delete(index, s.ID) // metadata from other writers can have cycles
	}
	return out
}
