package management

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// MaxSnapshots is the largest limit of a SnapshotList.
const MaxSnapshots = 1000

// SnapshotList has the newest snapshots of a table, the newest first.
type SnapshotList struct {
	Snapshots []ListedSnapshot `json:"snapshots"`
	Total     int              `json:"total" doc:"The number of all snapshots of the table."`
}

// ListedSnapshot is an entry of a SnapshotList.
type ListedSnapshot struct {
	ID          int64             `json:"id"`
	ParentID    *int64            `json:"parent_id"`
	TimestampMs int64             `json:"timestamp_ms"`
	Summary     map[string]string `json:"summary,omitempty"`
}

func (a *api) listSnapshots(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	if c.Restricted(ctx, onTable(c)) {
		return nil, ledger.Refuse(ledger.KindReadRestricted, "Forbidden: you may read only a part of %s, and this list has no place for restrictions; load the table instead", onTable(c))
	}
	limit, err := strconv.Atoi(cmp.Or(c.Query.Get("limit"), "100"))
	if err != nil || limit < 1 || limit > MaxSnapshots {
		return nil, serve.BadRequest("Invalid query: limit must be a number from 1 to %d; load the table to get all snapshots", MaxSnapshots)
	}
	t, err := a.Catalog.LoadTable(ctx, c.Param("warehouse"), c.Identifier(), catalog.LoadOptions{Read: c.Read, RefsOnly: true, Decode: true})
	if err != nil {
		return nil, err
	}
	newest, err := newestSnapshots(t.Decoded, limit)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	out := SnapshotList{Snapshots: make([]ListedSnapshot, len(newest)), Total: t.Decoded.NumSnapshots()}
	for i, s := range slices.Backward(newest) {
		out.Snapshots[len(newest)-1-i] = ListedSnapshot{s.ID, s.ParentID, s.TimestampMs, t.Decoded.SnapshotSummary(s.ID)}
	}
	return serve.JSON(t.Index, out)
}

// newestSnapshots returns them oldest first. The metadata of a registered table may have any order. The clocks of writers
// differ, so the time decides only between snapshots without a sequence number.
func newestSnapshots(t *iceberg.Table, limit int) (newest []*iceberg.Snapshot, _ error) {
	for s, err := range t.AllSnapshots() {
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
