package rewrite

import "slices"

// urgentFiles is the number of data and delete files from which a group is rewritten although jobs still update it.
const urgentFiles = 4 * minSmallFiles

// CanWait reports whether jobs still update the group's partition, and queries suffer little from its files. A rewrite would make
// a running update fail, and the next one would undo its gain. updates has the sequence numbers of the table's recent updates.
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
