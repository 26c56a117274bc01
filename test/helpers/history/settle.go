package history

import "time"

// settle finds out which appends with an unknown outcome were done. The id of an append is
// unique, and only an append with that id as its parent can follow. So if neither the last load
// nor a parent shows the id, the append was never done; otherwise it was done before the end of
// the first operation that shows it. Without this the checker would have to try each of these
// appends at every position.
//
// Drops and creates stay unknown, because they have no ids.
func settle(operations []Operation) []Operation {
	seen := map[string]map[int64]time.Time{} // by table and snapshot: when it was first seen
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
			// The append was done when the table was at its parent, and moved it to its own id.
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
