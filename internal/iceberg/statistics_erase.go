package iceberg

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// StatisticsOfExpired returns the ids of the snapshots that have a statistics file with an expired source. The source is the
// snapshot from which the statistics were computed. It counts as expired if the table lacks it, or if the argument removed lists
// it. Such a statistics file can contain hashes of deleted values.
func (t *Table) StatisticsOfExpired(removed []Snapshot) (holders []int64, err error) {
	statistics, err := t.statisticsBySnapshot()
	for holder, raw := range statistics {
		for _, blob := range jsonread.Object(raw, "statistics file").Array("blob-metadata") {
			source, unknown := storedLong(blob, "snapshot-id")
			_, present := t.Snapshot(source)
			if unknown != nil || !present || slices.ContainsFunc(removed, func(s Snapshot) bool { return s.ID == source }) {
				holders = append(holders, holder)
				break
			}
		}
	}
	slices.Sort(holders)
	return holders, err
}

// ErasingRemovals is like Removals, but also removes the statistics that were computed from a removed snapshot. Use it for a table
// whose statistics must not outlive their source snapshot.
func (t *Table) ErasingRemovals(ctx context.Context, snapshots []Snapshot, refs []string) ([]Update, error) {
	holders, err := t.StatisticsOfExpired(snapshots)
	if err != nil {
		return nil, err
	}
	updates, err := t.Removals(ctx, snapshots, refs)
	if err != nil {
		return nil, err
	}
	updates = slices.DeleteFunc(updates, func(u Update) bool { return u.action == "set-statistics" })
	for _, id := range holders {
		removal, err := OwnUpdates(ctx, map[string]any{"action": "remove-statistics", "snapshot-id": id})
		if err != nil {
			return nil, err
		}
		updates = append(removal, updates...)
	}
	return updates, nil
}
