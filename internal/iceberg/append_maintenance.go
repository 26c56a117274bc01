package iceberg

// MaintenanceKey is the member of a snapshot's summary that marks the snapshots of the catalog's own maintenance. Its
// value names the kind of work.
const MaintenanceKey = "floeberg.maintenance"

// maxAppends bounds the snapshots of a commit that is rebased, because each one needs a new manifest list.
const maxAppends = 100

// SplitAppends returns a commit as appends to one branch, each of which follows the one before. A transaction with several
// inserts has that form. It returns nil for any other commit.
func SplitAppends(reqs []Requirement, ups []Update) []*Append {
	if a, ok := NewAppend(reqs, ups); ok {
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

// IsLate reports whether other snapshots have come since the append was prepared, and the table lacks its snapshot.
func (a *Append) IsLate(t *Table) bool {
	if a.SequenceNumber > t.lastSequenceNumber || t.formatVersion < 2 {
		return false
	}
	_, repeated := t.snapshotJSON(a.ID)
	return !repeated
}

// IsMaintenance reports whether the commit is one of the catalog's maintenance.
func (a *Append) IsMaintenance() bool { return isMaintenance(a.json) }

func isMaintenance(snapshot []byte) bool {
	summary := summaryOf(snapshot)
	return summary["operation"] == "replace" && summary[MaintenanceKey] != ""
}

// MissedOnlyMaintenance reports whether the append adds rows and is late only because of the catalog's maintenance. Its
// branch then still has the rows that the client has read. Maintenance changes only main, but its sequence number makes
// appends to other branches late, too.
func (a *Append) MissedOnlyMaintenance(t *Table) bool {
	// Sequence numbers must fall, which also ends a cycle of parents in damaged metadata.
	id, before := t.currentSnapshotID, t.lastSequenceNumber+1
	for {
		raw, ok := t.snapshotJSON(id)
		if !ok || !isMaintenance(raw) {
			break
		}
		s, err := parseSnapshot(raw)
		if err != nil || s.SequenceNumber < a.SequenceNumber || s.SequenceNumber >= before {
			break
		}
		id, before = s.Parent(), s.SequenceNumber
	}
	if a.Operation != "append" || id == t.currentSnapshotID {
		return false
	}
	if a.branch.name != MainBranch {
		id = a.Head(t)
	}
	return id == a.Parent()
}
