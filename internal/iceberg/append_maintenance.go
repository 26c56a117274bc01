package iceberg

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// MaintenanceKey is the member of a snapshot's summary that marks the snapshots of the catalog's own maintenance. Its
// value names the kind of work.
const MaintenanceKey = "floeberg.maintenance"

// DeletesWork is the value of MaintenanceKey in a snapshot that replaces delete files by others that hide the same rows. Such a
// snapshot may have the operation "overwrite" although it changes no rows. A concurrent compaction by Iceberg's Java library must
// notice the new delete files, and it looks for them only in "overwrite" and "delete" snapshots.
const DeletesWork = "deletes"

// maxAppends bounds the snapshots of a commit that is rebased, because each one needs a new manifest list.
const maxAppends = 100

// SplitAppends splits a commit into a chain of appends to one branch. A transaction with several inserts produces such a commit.
// SplitAppends also accepts a single overwrite or delete, because that snapshot may merely add files; the caller must check this in
// the manifests. It returns nil for any other commit.
func SplitAppends(reqs []Requirement, ups []Update) []*Append {
	if a, ok := NewAppend(reqs, ups); ok {
		return []*Append{a}
	}
	if a, ok := newMaintenance(reqs, ups); ok {
		return []*Append{a}
	}
	if a, ok := newBranchCommit(reqs, ups); ok && !a.Maintenance && (a.Operation == "overwrite" || a.Operation == "delete") {
		return []*Append{a}
	}
	if len(ups) == 0 || ups[len(ups)-1].ref == nil {
		return nil
	}
	branch := *ups[len(ups)-1].ref
	var appends []*Append
	for _, u := range ups {
		if u.ref != nil && u.ref.name == branch.name && len(appends) > 0 && u.ref.SnapshotID == appends[len(appends)-1].ID {
			continue
		}
		if u.snapshot == nil || u.snapshot.Operation != "append" || len(appends) == maxAppends {
			return nil
		}
		branch.SnapshotID = u.snapshot.ID
		a, ok := NewAppend(reqs, []Update{u, setRefUpdate(newRef(branch.name, branch.Ref))})
		if !ok {
			return nil
		}
		appends, reqs = append(appends, a), []Requirement{refRequirement(branch.name, &a.ID)}
	}
	return appends
}

// newMaintenance converts a commit that ReplaceCommit has built to an Append. The first two updates add the snapshot and move main.
// Any further updates move other branches and set statistics; a rebase leaves these unchanged.
func newMaintenance(reqs []Requirement, ups []Update) (*Append, bool) {
	own := min(len(ups), 2)
	a, ok := newBranchCommit(reqs, ups[:own])
	if !ok || !a.Maintenance || slices.ContainsFunc(ups[own:], func(u Update) bool {
		return u.action != "set-statistics" && (u.ref == nil || u.ref.SnapshotID != a.ID)
	}) {
		return nil, false
	}
	a.Updates = ups
	return a, true
}

// IsLate reports whether other snapshots were committed since the append was prepared. It is false if the table already has the
// append's snapshot. It is also false for a snapshot of format version 1, even if the table has since been upgraded, because that
// snapshot's manifests can't get a sequence number.
func (a *Append) IsLate(t *Table) bool {
	if a.SequenceNumber > t.lastSequenceNumber || a.SequenceNumber == 0 {
		return false
	}
	_, repeated := t.snapshotJSON(a.ID)
	return !repeated
}

// isMaintenance reports whether a snapshot comes from the catalog's maintenance, given the snapshot's operation and summary. It is false for
// an overwrite that changes data files.
func isMaintenance(operation string, summary []byte) bool {
	if operation != "replace" && operation != "overwrite" && operation != "delete" {
		return false
	}
	work, changesData := "", false
	for c := jsonread.WalkObject(summary); c.Next(); {
		switch string(c.Key) {
		case MaintenanceKey:
			work, _ = jsonread.DecodeString(c.Value)
		case "added-data-files", "deleted-data-files":
			changesData = changesData || string(c.Value) != `"0"`
		}
	}
	if operation == "delete" {
		return work == RetainWork
	}
	return operation == "replace" && work != "" || work == DeletesWork && !changesData
}

// ChangesRows reports whether the snapshot may have other rows than its parent.
func (s *Snapshot) ChangesRows() bool {
	return s.Operation != "replace" && !s.Maintenance || s.IsRetention()
}

// MissedOnlyMaintenance reports whether the append changes rows and is late only because of the catalog's maintenance. The append's
// branch then still has the rows that the client has read, except expired ones. Maintenance moves only main and the branches that
// point to the same snapshot. But an append to any other branch can be late too, because maintenance has taken the append's sequence
// number.
func (a *Append) MissedOnlyMaintenance(t *Table) bool {
	// Require decreasing sequence numbers. This also ends the loop if damaged metadata has a cycle of parents.
	id, before, head := t.currentSnapshotID, t.lastSequenceNumber+1, a.Head(t)
	for {
		s, ok := t.Snapshot(id)
		if !ok || !s.Maintenance || s.SequenceNumber < a.SequenceNumber || s.SequenceNumber >= before {
			break
		}
		if head == id {
			head = s.Parent()
		}
		id, before = s.Parent(), s.SequenceNumber
	}
	return a.ChangesRows() && id != t.currentSnapshotID && head == a.Parent()
}
