package rewrite

import "slices"

// A group with at least urgentFiles data and delete files is rewritten even while jobs still update it.
const urgentFiles = 4 * minSmallFiles

// CanWait reports whether the group's rewrite can be postponed. It returns true if jobs still update the group's partition and the group's
// files hardly slow queries down. In such a partition, a rewrite would make a running update fail, and the next update would undo the
// rewrite's benefit. The parameter updates lists the sequence numbers of the table's recent updates.
func (g Group) CanWait(updates []int64) bool {
	if len(updates) == 0 {
		return false
	}
	updated := len(g.Deletes) > 0
	for _, in := range g.Inputs {
		if in.ManyDeletes || in.Matched != nil || in.movesDeletes {
			return false
		}
		updated = updated || slices.Contains(updates, in.SequenceNumber)
	}
	return updated && len(g.Inputs)+len(g.Deletes) < urgentFiles
}
