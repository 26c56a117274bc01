package iceberg

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// LateReplacement returns the parentless snapshot of a commit such as CREATE OR REPLACE TABLE. It returns true only if the snapshot's sequence
// number or row ids are already taken, and no writer other than the catalog's maintenance took them. The Java client can't resolve this
// conflict: each retry sends the same snapshot, and fails again.
func LateReplacement(t *Table, ups []Update) (*Append, bool) {
	adds := func(u Update) bool { return u.snapshot != nil }
	i := slices.IndexFunc(ups, adds)
	if i < 0 || ups[i].snapshot.ParentID != nil || slices.ContainsFunc(ups[i+1:], adds) {
		return nil, false
	}
	a := &Append{Snapshot: *ups[i].snapshot, Updates: ups, json: ups[i].json}
	sameFormat := (a.FirstRowID != nil) == (t.formatVersion > 2)
	if !sameFormat || a.KeyID != "" || !a.IsLate(t) {
		return nil, false
	}
	id := t.currentSnapshotID
	for sequence := t.lastSequenceNumber; sequence >= a.SequenceNumber; sequence-- {
		s, ok := t.Snapshot(id)
		if !ok || !s.Maintenance || s.SequenceNumber != sequence {
			return nil, false
		}
		id = s.Parent()
	}
	return a, true
}

// Renumber returns the updates of a LateReplacement with the table's next sequence number and row ids, and a new manifest list.
func (a *Append) Renumber(t *Table, manifestList string) ([]Update, error) {
	sequence, firstRowID := t.Numbers()
	current, _ := t.Snapshot(t.currentSnapshotID)
	dst := []byte{'{'}
	for c := jsonread.WalkObject(a.json); c.Next(); {
		switch name := string(c.Key); name {
		case "sequence-number":
			dst = jsonread.AppendIntMember(dst, name, sequence)
		case "first-row-id":
			dst = jsonread.AppendIntMember(dst, name, firstRowID)
		case "timestamp-ms":
			dst = jsonread.AppendIntMember(dst, name, max(a.TimestampMs, current.TimestampMs))
		case "manifest-list":
			dst = jsonread.AppendStringMember(dst, name, manifestList)
		default:
			dst = jsonread.AppendRawMember(dst, name, c.Value)
		}
	}
	add, err := addSnapshotUpdate(append(dst, '}'))
	ups := slices.Clone(a.Updates)
	ups[slices.IndexFunc(ups, func(u Update) bool { return u.snapshot != nil })] = add
	return ups, err
}
