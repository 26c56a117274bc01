package iceberg

import (
	"slices"
	"strconv"
	"strings"
)

// A mark is a part of a snapshot's summary by which a writer recognizes its own earlier commits. Before each attempt, such a writer
// searches the table for its mark, to avoid committing the same rows twice. So the catalog must not rebase an append over a snapshot
// with the same mark. The writer must get a conflict, so that it searches again.
type mark struct{ kind, value string }

// The keys of a summary that name the stream that has committed the snapshot.
const (
	flinkJobKey   = "flink.job-id"
	sparkQueryKey = "spark.sql.streaming.queryId"
)

// isKafkaOffsets reports whether a key of a summary has the position of a Kafka Connect sink.
func isKafkaOffsets(key string) bool {
	return strings.HasPrefix(key, "kafka.connect.") && strings.Contains(key, ".offsets.")
}

// markWords help to recognize the marks of unknown writers. If a summary key contains one of these words, marksOf treats the key and its value
// as a mark.
var markWords = []string{"batch", "checkpoint", "commit", "epoch", "idempoten", "offset", "transaction", "txn"}

// marksOf returns the marks of a snapshot. For a streaming writer, the mark identifies the stream and not the checkpoint or offset.
// Two commits with different checkpoints can still contain the same rows, because a commit may include earlier checkpoints.
func marksOf(snapshot []byte) (marks []mark) {
	summary := summaryOf(snapshot)
	for key, value := range summary {
		switch {
		case key == "wap.id" || key == "published-wap-id":
			marks = append(marks, mark{"wap.id", value})
		case key == "source-snapshot-id" || key == sparkQueryKey:
			marks = append(marks, mark{key, value})
		case key == flinkJobKey:
			marks = append(marks, mark{key, value + " " + summary["flink.operator-id"]})
		case key == "flink.max-committed-checkpoint-id" && summary[flinkJobKey] != "",
			key == "spark.sql.streaming.epochId" && summary[sparkQueryKey] != "":
			// These counters are not marks, because unrelated streams start counting at the same number.
		case isKafkaOffsets(key):
			marks = append(marks, mark{kind: key}) // the key names the connector
		case strings.HasPrefix(key, "partitions."):
			// These keys are not marks. They contain column names, which could match markWords.
		case slices.ContainsFunc(markWords, func(word string) bool { return strings.Contains(strings.ToLower(key), word) }):
			marks = append(marks, mark{key, value})
		}
	}
	return marks
}

// mayRepeat reports whether the append may duplicate a snapshot that was committed to the branch after the append's parent. It returns
// true if one of these snapshots shares a mark with the append. It also returns true if one of them was removed, and so can't be
// checked.
func (a *Append) mayRepeat(t *Table) bool {
	own := marksOf(a.json)
	if len(own) == 0 {
		return false
	}
	// The limit ends the loop if damaged metadata has a cycle of parents.
	for id, left := a.Head(t), t.lists[Snapshots].len(); id != a.Parent(); left-- {
		raw, ok := t.snapshotJSON(id)
		if !ok || left == 0 {
			return true
		}
		// A cherry-pick also repeats its source snapshot, so treat each snapshot's own id as a mark.
		theirs := append(marksOf(raw), mark{"source-snapshot-id", strconv.FormatInt(id, 10)})
		s, err := parseSnapshot(raw)
		if err != nil || slices.ContainsFunc(own, func(m mark) bool { return slices.Contains(theirs, m) }) {
			return true
		}
		id = s.Parent()
	}
	return false
}

// AddsOnlyNewFiles reports whether a streaming writer or maintenance wrote the snapshot. Both add only files that they have written themselves.
func (t *Table) AddsOnlyNewFiles(snapshotID int64) bool {
	for key := range t.SnapshotSummary(snapshotID) {
		if key == flinkJobKey || key == sparkQueryKey || key == MaintenanceKey || isKafkaOffsets(key) {
			return true
		}
	}
	return false
}
