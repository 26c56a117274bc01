package iceberg

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// PropIgnoreSummaryKeys is a table property with a comma-separated list of prefixes.
// A summary key with one of these prefixes does not keep a snapshot from expiring.
const PropIgnoreSummaryKeys = "floeberg.maintenance.ignore-summary-keys"

// plainKeys are the prefixes of summary keys that need not keep a snapshot from expiring. Such a key only describes a commit, or always
// appears together with a key that identifies a stream.
var plainKeys = []string{
	"operation", "added-", "deleted-", "removed-", "total-", "manifests-", "entries-processed", "changed-partition-count", "partitions.",
	"partition-summaries-included", "replace-partitions", "wap.id", "published-wap-id", "source-snapshot-id", "engine-name", "engine-version",
	"iceberg-version", "app-id", "app-name", "spark.app.", "trino_query_id", "trino_user", "presto_query_id", "presto_version", "floeberg.",
	"spark.merge-into.", "spark.update.", "spark.delete.", "flink.operator-id", "flink.max-committed-checkpoint-id", "spark.sql.streaming.epochId", "kafka.connect.",
}

// positionWords are words in the summary keys under which streams store their position.
// "commit" is not listed, because it also appears in informational keys such as git-commit.
var positionWords = []string{
	"batch", "bookmark", "checkpoint", "committed", "cursor", "epoch", "frontier", "idempoten", "lsn", "offset", "position", "progress", "transaction", "txn", "watermark",
}

// isStreamKey reports whether Flink, Spark or Kafka Connect uses the given summary key to find its last commit.
func isStreamKey(key string) bool {
	return key == flinkJobKey || key == sparkQueryKey || isKafkaOffsets(key)
}

func namesPosition(key string) bool {
	lower := strings.ToLower(key)
	return isStreamKey(key) || slices.ContainsFunc(positionWords, func(word string) bool { return strings.Contains(lower, word) })
}

// keepPositions retains the snapshots whose summaries may store a writer's position, such as a checkpoint or an offset. A writer that
// can't find its position writes its rows again. keepPositions compares only summary keys, not values. If it compared values, it would
// retain a snapshot for each past job id, and so block expiry forever. The rules are:
//
//   - For each summary key that writersKeys returns, the last snapshot with that key is retained.
//   - If only compactions follow that snapshot on a branch, they are retained too, because writers search the ancestors of the head.
//   - If the key names a stream or a position, all later snapshots of the branch are retained. Other keys don't have this effect,
//     because one commit with an informational key would block expiry forever.
func (e *expirer) keepPositions(branches [][]Snapshot, all []Snapshot) {
	keys, keptBefore, holders := e.t.writersKeys(), maps.Clone(e.kept), map[string]bool{}
	hold := func(snapshots []Snapshot, key string) {
		added := e.keep(snapshots)
		if e.Held += added; added > 0 || !keptBefore[snapshots[len(snapshots)-1].ID] {
			holders[key] = true
		}
	}
	for _, line := range branches {
		seen, rowsChanged, held := map[string]bool{}, false, 0
		for i, s := range line {
			for _, key := range keys[s.ID] {
				if !seen[key] && (!rowsChanged || namesPosition(key)) {
					e.Stalled = e.Stalled || slices.ContainsFunc(line[held:i], func(later Snapshot) bool { return !e.kept[later.ID] && later.ChangesRows() })
					hold(line[held:i+1], key)
					held = i
				}
				seen[key] = true
			}
			rowsChanged = rowsChanged || s.ChangesRows()
		}
	}
	seen := map[string]bool{}
	for i, s := range slices.Backward(all) {
		for _, key := range keys[s.ID] {
			if !seen[key] && !isStreamKey(key) {
				hold(all[i:i+1], key)
			}
			seen[key] = true
		}
	}
	e.HeldBy = slices.Sorted(maps.Keys(holders))
}

// writersKeys maps each snapshot id to the summary keys that may store a writer's position.
func (t *Table) writersKeys() map[int64][]string {
	ignored := strings.FieldsFunc(t.properties[PropIgnoreSummaryKeys], func(r rune) bool { return r == ',' || r == ' ' })
	keys, decided := map[int64][]string{}, map[string]bool{}
	for it := range t.lists[Snapshots].all() {
		summary, _ := jsonread.Object(it.raw, "snapshot").Optional("summary")
		for c := jsonread.WalkObject(summary); c.Next(); {
			holds, known := decided[string(c.Key)]
			if !known {
				key := string(c.Key)
				begins := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
				holds = !slices.ContainsFunc(ignored, begins) && (isStreamKey(key) || !slices.ContainsFunc(plainKeys, begins))
				decided[key] = holds
			}
			if holds {
				keys[it.id] = append(keys[it.id], string(c.Key))
			}
		}
	}
	return keys
}
