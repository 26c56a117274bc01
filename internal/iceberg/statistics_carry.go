package iceberg

import (
	"encoding/json"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// distinctValuesBlob is the type of the blobs that ANALYZE writes. They describe rows. Blobs of other types may describe files.
const distinctValuesBlob = "apache-datasketches-theta-v1"

// statisticsBySnapshot maps snapshot ids to the JSON entries of their statistics files.
func (t *Table) statisticsBySnapshot() (map[int64][]byte, error) {
	all := map[int64][]byte{}
	for it := range t.lists[Statistics].all() {
		id, err := storedLong(it.raw, "snapshot-id")
		if err != nil {
			return nil, err
		}
		all[id] = it.raw
	}
	return all, nil
}

// carryStatistics returns the update that attaches another snapshot's statistics file to the snapshot snapshotID. raw is the JSON
// entry of that file. The result is nil if raw is nil or has no blob that describes rows. Each blob still names the snapshot that
// it was computed from.
func carryStatistics(raw []byte, snapshotID int64) []map[string]any {
	if raw == nil {
		return nil
	}
	var blobs []json.RawMessage
	for _, blob := range jsonread.Object(raw, "statistics file").Array("blob-metadata") {
		if jsonread.Object(blob, "blob metadata").String("type") == distinctValuesBlob {
			blobs = append(blobs, blob)
		}
	}
	if blobs == nil {
		return nil
	}
	file := map[string]any{}
	for c := jsonread.WalkObject(raw); c.Next(); {
		file[string(c.Key)] = json.RawMessage(c.Value)
	}
	file["snapshot-id"], file["blob-metadata"] = snapshotID, blobs
	return []map[string]any{{"action": "set-statistics", "statistics": file}}
}

// rescueStatistics returns the update that keeps main's newest statistics reachable when the given snapshots are removed. It
// returns nil if no update is needed. Trino searches main's ancestors for statistics and stops at the first missing ancestor, so it
// would not find statistics beyond a removed snapshot.
func (t *Table) rescueStatistics(removed map[int64]struct{}) ([]map[string]any, error) {
	statistics, err := t.statisticsBySnapshot()
	if err != nil || len(statistics) == 0 {
		return nil, err
	}
	parents := map[int64]int64{}
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return nil, err
		}
		parents[s.ID] = s.Parent()
	}
	oldest, gap := t.currentSnapshotID, false
	for id := oldest; ; {
		parent, ok := parents[id]
		if !ok {
			return nil, nil
		}
		delete(parents, id) // This ends a cycle of parents in damaged metadata.
		if _, goes := removed[id]; goes || gap {
			gap = true
		} else {
			oldest = id
		}
		switch {
		case statistics[id] == nil:
			id = parent
		case gap:
			return carryStatistics(statistics[id], oldest), nil
		default:
			return nil, nil
		}
	}
}
