package iceberg

import (
	"bytes"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// In format version 3, a reference to an expired parent blocks Flink's upserts.
// When Iceberg 1.12 commits a deletion vector without a starting snapshot, it first requires that the oldest ancestor has no parent.
// So the ids of expired parents are removed from such tables.
// Other tables keep the ids, because readers use them to notice that history is missing, and to resume after the last expired snapshot.

const (
	propUpsert = "write.upsert.enabled"
	parentKey  = "parent-snapshot-id"
)

// isFlinkUpsert reports whether Flink has committed a snapshot that may have delete files.
func isFlinkUpsert(snapshot []byte) bool {
	if !bytes.Contains(snapshot, []byte(flinkJobKey)) {
		return false
	}
	summary := summaryOf(snapshot)
	return summary[flinkJobKey] != "" && summary["replace-partitions"] != "true" && (summary["operation"] == "overwrite" || summary["operation"] == "delete")
}

func (t *Table) takesUpserts() bool {
	if strings.EqualFold(t.properties[propUpsert], "true") {
		return true
	}
	for it := range t.lists[Snapshots].newestFirst() {
		if isFlinkUpsert(it.raw) {
			return true
		}
	}
	return false
}

// parentOf returns the parent's id in a stored snapshot, or false if it has none.
func parentOf(snapshot []byte) (int64, bool) {
	for c := jsonread.WalkObject(snapshot); c.Next(); {
		if string(c.Key) == parentKey {
			return jsonread.DecodeInt(c.Value, 64)
		}
	}
	return 0, false
}

// blockingUpserts returns the ids of the snapshots that block Flink's upserts. Such a snapshot refers to an expired parent, so its parent id
// must be removed.
func (t *Table) blockingUpserts() map[int64]bool {
	if t.formatVersion < 3 || !t.takesUpserts() {
		return nil
	}
	present, blocking := map[int64]bool{}, map[int64]bool{}
	for it := range t.lists[Snapshots].all() {
		present[it.id] = true
	}
	for it := range t.lists[Snapshots].all() {
		if parent, ok := parentOf(it.raw); ok && !present[parent] {
			blocking[it.id] = true
		}
	}
	return blocking
}

// mayBlockUpserts reports whether a commit may leave a parent id that blocks upserts. It is a cheap check, which lets most commits
// skip the search of all snapshots.
func (b *builder) mayBlockUpserts() bool {
	if b.base == nil || b.formatVersion < 3 {
		return false
	}
	if b.expires || b.formatVersion != b.base.formatVersion || b.properties[propUpsert] != b.base.properties[propUpsert] {
		return true
	}
	// This commit may be the table's first upsert, and an earlier expiry may have left a parent id. Look at the oldest snapshot: if it has a
	// parent id, that parent has expired.
	for first := range b.lists[Snapshots].all() {
		if _, expired := parentOf(first.raw); !expired {
			return false
		}
		break
	}
	for last := range b.lists[Snapshots].newestFirst() {
		return len(b.added) > 0 && isFlinkUpsert(last.raw)
	}
	return false
}

// forgetExpiredParents removes the ids of expired parents if they would stop upserts.
func (b *builder) forgetExpiredParents() {
	if !b.mayBlockUpserts() {
		return
	}
	blocking := b.blockingUpserts()
	if len(blocking) == 0 {
		return
	}
	b.changed = true
	b.lists[Snapshots].edit(func(it item) []byte {
		if !blocking[it.id] {
			return it.raw
		}
		dst := []byte{'{'}
		for c := jsonread.WalkObject(it.raw); c.Next(); {
			if string(c.Key) != parentKey {
				dst = jsonread.AppendRawMember(dst, string(c.Key), c.Value)
			}
		}
		return append(dst, '}')
	})
}
