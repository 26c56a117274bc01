package iceberg

import "github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"

// MoveTimesBack returns an update that repairs a table whose last update time is in the future. Iceberg's Java client can't commit to
// such a table, and DuckDB does not see the table's newest snapshots. The update moves all future timestamps of snapshots and log
// entries back to the present.
func MoveTimesBack() Update { return Update{table: (*builder).moveTimesBack} }

func (b *builder) moveTimesBack() error {
	now := max(b.env.NowMs, b.env.LatestMs)
	if b.baseMs <= now {
		return nil
	}
	b.baseMs, b.changed = now, true
	for _, l := range []List{Snapshots, SnapshotLog, MetadataLog} {
		// The new timestamps keep their order, and are all distinct.
		moved, latest := map[uint64]int64{}, now-1
		for it := range b.lists[l].newestFirst() {
			ms, err := storedLong(it.raw, "timestamp-ms")
			if err != nil {
				return err
			}
			if ms > latest {
				moved[it.ordinal] = latest
				latest--
			}
		}
		b.lists[l].edit(func(it item) []byte {
			if ms, ok := moved[it.ordinal]; ok {
				return withTimestamp(it.raw, ms)
			}
			return it.raw
		})
	}
	return nil
}

func withTimestamp(object []byte, ms int64) []byte {
	dst := []byte{'{'}
	for c := jsonread.WalkObject(object); c.Next(); {
		if string(c.Key) == "timestamp-ms" {
			dst = jsonread.AppendIntMember(dst, "timestamp-ms", ms)
		} else {
			dst = jsonread.AppendRawMember(dst, string(c.Key), c.Value)
		}
	}
	return append(dst, '}')
}
