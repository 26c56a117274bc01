package ui

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/parallel"
)

// The home page shows up to homeTables tables. It reads the newest homeChanges changes, and picks the tables that changed most often. If that
// yields too few tables, it adds tables from up to homeNamespaces namespaces.
const homeTables, homeChanges, homeNamespaces = 10, shownChanges, 8

// homeRow is a table on the home page.
type homeRow struct {
	place
	*management.TableStatus
}

// activeTables returns the tables of a warehouse that changed most often lately.
func (r *request) activeTables(at place) ([]homeRow, error) {
	list, err := r.readChanges(management.OpListChanges.In(at.warehouse), url.Values{}, "", homeChanges)
	if err != nil && statusOf(err) != http.StatusNotAcceptable { // without history, fall back to listing tables
		return nil, err
	}
	var tables []place
	add := func(table place) {
		if !slices.ContainsFunc(tables, table.equal) {
			tables = append(tables, table)
		}
	}
	counts := map[string]int{}
	for _, c := range list.Changes[:min(len(list.Changes), homeChanges)] {
		if c.Kind == string(client.KindTable) && len(c.Today) > 1 && !c.Maintenance {
			add(place{at.warehouse, c.Today})
			counts[client.Name(c.Today).String()]++
		}
	}
	slices.SortStableFunc(tables, func(a, b place) int { return counts[b.name.String()] - counts[a.name.String()] })
	for queue, i := []place{at}, 0; i < len(queue) && len(tables) < homeTables; i++ {
		names, _ := r.children(queue[i], 1+homeNamespaces-len(queue))
		for _, name := range names {
			queue = append(queue, queue[i].child(name))
		}
		names, _ = r.firstTables(queue[i], homeTables)
		for _, name := range names {
			add(queue[i].child(name))
		}
	}
	return r.homeRows(at, tables[:min(len(tables), homeTables)])
}

// homeRows returns a row for each given table. It skips tables that are in another warehouse, tables that no longer exist, and tables that the
// user may not load. It requests the tables' statuses concurrently, because each request may wait for a slow store.
func (r *request) homeRows(at place, tables []place) ([]homeRow, error) {
	tables = slices.DeleteFunc(slices.Clone(tables), func(table place) bool {
		return table.warehouse != at.warehouse || !r.mayAt(authz.ActionLoadTable, table)
	})
	rows, err := parallel.Map(r.Context(), parallel.AtOnce(homeTables), tables, func(_ context.Context, table place) (homeRow, error) {
		status, err := r.tableStatus(table)
		if err != nil && statusOf(err) == http.StatusNotFound {
			return homeRow{}, nil
		}
		return homeRow{table, status}, err
	})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rows, func(row homeRow) bool { return row.TableStatus == nil }), nil
}

func (h homeRow) snapshot() *client.Snapshot {
	return &client.Snapshot{ID: h.Current.ID, CreatedAt: time.UnixMilli(h.Current.TimestampMs), Summary: h.Current.Summary}
}

func (h homeRow) rowCount() string {
	switch {
	case h.Filtered:
		return hidden
	case h.Current == nil:
		return "0"
	}
	return rowsOf(client.SummaryOf(h.Current.Summary))
}

func (h homeRow) description() string {
	const longest = 140
	if runes := []rune(h.Comment); len(runes) > longest {
		return string(runes[:longest]) + "…"
	}
	return h.Comment
}
