package history

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

func (a *API) listSnapshots(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.SnapshotList], error) {
	limit, err := strconv.Atoi(cmp.Or(c.Query.Get("limit"), "100"))
	if err != nil || limit < 1 || limit > management.MaxSnapshots {
		return nil, serve.BadRequest("Invalid query: limit must be a number from 1 to %d; load the table to get all snapshots", management.MaxSnapshots)
	}
	t, err := a.Catalog.LoadTable(ctx, c.Param("warehouse"), c.Identifier(), catalog.LoadOptions{Read: c.Read, RefsOnly: true, Decode: true})
	if err != nil {
		return nil, err
	}
	newest, err := newestSnapshots(t.Decoded, limit)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	out := management.SnapshotList{Snapshots: make([]management.ListedSnapshot, len(newest)), Total: t.Decoded.NumSnapshots()}
	visible := c.VisibilityOf(ctx, route.OnTable(c), t.Source)
	for i, s := range slices.Backward(newest) {
		out.Snapshots[len(newest)-1-i] = route.ListedSnapshot(t.Decoded, s, visible)
	}
	return route.JSON(t.Index, out)
}

// newestSnapshots returns a table's newest snapshots, oldest first. It returns at most "limit" snapshots. A registered table may list its
// snapshots in any order, so the function sorts them by sequence number. The clocks of writers differ, so timestamps only break ties, such as
// between snapshots without a sequence number.
func newestSnapshots(t *iceberg.Table, limit int) ([]*iceberg.Snapshot, error) {
	last, err := newestAmong(t.LastSnapshots(limit), limit)
	// Shortcut: the snapshots at the end of the list are the newest if they have the table's highest sequence numbers. Sequence numbers are
	// unique, so all other snapshots then have lower numbers.
	if err != nil || t.NumSnapshots() <= limit || last[0].SequenceNumber > max(t.LastSequenceNumber()-int64(limit), 0) {
		return last, err
	}
	return newestAmong(t.AllSnapshots(), limit)
}

func newestAmong(snapshots iter.Seq2[iceberg.Snapshot, error], limit int) (newest []*iceberg.Snapshot, _ error) {
	for s, err := range snapshots {
		if err != nil {
			return nil, err
		}
		at, _ := slices.BinarySearchFunc(newest, &s, func(earlier, s *iceberg.Snapshot) int {
			return cmp.Or(cmp.Compare(earlier.SequenceNumber, s.SequenceNumber), cmp.Compare(earlier.TimestampMs, s.TimestampMs), -1)
		})
		newest = slices.Insert(newest, at, &s)
		newest = newest[max(0, len(newest)-limit):]
	}
	return newest, nil
}
