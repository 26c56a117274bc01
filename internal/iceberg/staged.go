package iceberg

import (
	"bytes"
	"slices"
	"strconv"
)

// StagedCommit is a snapshot that write-audit-publish has added to a table without moving a branch.
type StagedCommit struct {
	SnapshotID int64
	WapID      string
}

// StagedCommits returns the unpublished snapshots with a wap.id whose parent is the head of main, or that have none while main is empty.
// It returns nil if PropEraseWithin sets a deadline, because a forgotten audit must not stop an erasure.
func (t *Table) StagedCommits() (staged []StagedCommit) {
	if IsDeadline(t.properties[PropEraseWithin]) {
		return nil
	}
	for it := range t.lists[Snapshots].all() {
		if len(staged) == 0 && !bytes.Contains(it.raw, []byte(`"wap.id"`)) { // Most tables have none, and decoding is slow.
			continue
		}
		summary := summaryOf(it.raw)
		staged = slices.DeleteFunc(staged, func(c StagedCommit) bool { // This snapshot is a cherry-pick of c.
			return summary["published-wap-id"] == c.WapID || summary["source-snapshot-id"] == strconv.FormatInt(c.SnapshotID, 10)
		})
		s, err := parseSnapshot(it.raw)
		if err == nil && summary["wap.id"] != "" && s.Parent() == t.currentSnapshotID && !t.wasHeadOfMain(s.ID) {
			staged = append(staged, StagedCommit{s.ID, summary["wap.id"]})
		}
	}
	return staged
}

// wasHeadOfMain reports whether the snapshot log has a snapshot. After a rollback, only the log shows that a snapshot was published.
func (t *Table) wasHeadOfMain(id int64) bool {
	return slices.ContainsFunc(t.SnapshotLog(), func(e SnapshotLogEntry) bool { return e.SnapshotID == id })
}
