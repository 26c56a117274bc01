package iceberg

import "cmp"

// removeBehindGap removes the snapshots that may be ancestors of main, but are cut off from main by an expired snapshot. An earlier
// undo can have restored such snapshots. They are dangerous: before Iceberg 1.10, Java's expiry treats them as rolled back, and
// deletes all files that they have added.
func (b *reverter) removeBehindGap() error {
	if b.currentSnapshotID == b.base.currentSnapshotID || b.currentSnapshotID == noSnapshot {
		return nil
	}
	e := &expirer{snapshots: map[int64]Snapshot{}, onBranch: map[int64]bool{}}
	for s, err := range b.AllSnapshots() {
		if err != nil {
			return err
		}
		e.snapshots[s.ID] = s
	}
	line := e.ancestors(e.snapshots[b.currentSnapshotID])
	oldest := line[len(line)-1]
	if oldest.ParentID == nil {
		return nil
	}
	for _, ref := range b.allRefs() {
		e.ancestors(e.snapshots[ref.SnapshotID])
	}
	var ids []int64
	for it := range b.base.lists[Snapshots].all() {
		s, stays := e.snapshots[it.id]
		if stays && !e.onBranch[s.ID] && cmp.Or(cmp.Compare(s.SequenceNumber, oldest.SequenceNumber), cmp.Compare(s.TimestampMs, oldest.TimestampMs)) < 0 {
			ids, b.Removed = append(ids, s.ID), append(b.Removed, s)
		}
	}
	if ids == nil {
		return nil
	}
	b.warn("The undo removes %d of the snapshots, which are older than the history of main. Their files wait like those of expired ones", len(ids))
	return b.removeSnapshots(ids)
}
