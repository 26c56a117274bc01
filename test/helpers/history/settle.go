package history

import "time"

// settle resolves the appends with an unknown outcome, so that the checker need not try each such append at every position in the history. Snapshot
// ids are unique. So if an append took effect, its id appears later: as the parent in the table's next append, or as the result of the final load.
//
// If a successful load or append observed the id, settle marks the unknown append as done. The append then counts as having returned when the first
// observer returned. If nothing observed the id, settle removes the append from the history.
//
// Drops and creates stay unknown, because they have no ids.
func settle(operations []Operation) []Operation {
	seen := map[string]map[int64]time.Time{} // when each snapshot was first observed, by table and snapshot id
	see := func(table string, id int64, at time.Time) {
		if seen[table] == nil {
			seen[table] = map[int64]time.Time{}
		}
		if first, ok := seen[table][id]; !ok || at.Before(first) {
			seen[table][id] = at
		}
	}
	for _, op := range operations {
		switch {
		case op.Kind == Load && op.Outcome == Done:
			see(op.Entity, op.Current, op.Returned)
		case op.Kind == Append && op.Outcome == Done:
			// A successful append proves that its parent was the table's current snapshot.
			see(op.Entity, op.Parent, op.Returned)
		}
	}
	settled := make([]Operation, 0, len(operations))
	for _, op := range operations {
		if op.Kind == Append && op.Outcome == Unknown {
			at, ok := seen[op.Entity][op.ID]
			if !ok {
				continue
			}
			op.Outcome, op.Returned = Done, at
		}
		settled = append(settled, op)
	}
	return settled
}
