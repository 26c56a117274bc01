package audit

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// longestChange limits how far back unfinishedChanges searches. The period is measured from the last record that the previous process wrote
// before it was killed.
const longestChange = 15 * time.Minute

// unfinishedChanges returns a synthetic Outcome record for each unfinished change. A change is unfinished if the previous process authorized
// it and was killed before recording an outcome. Such a change may have been applied, so it must appear in lists of changes. The parameter
// records holds the end of the log, the oldest record first.
func unfinishedChanges(records [][]byte) (outcomes []Record, err error) {
	finished := make(map[string]bool)
	var last time.Time
	err = newestFirst(records, func(r *Record) bool {
		if last.IsZero() {
			last = r.Time
		}
		path := catalogPath(r)
		switch {
		case r.Event == Begin, r.Event == End, last.Sub(r.Time) > longestChange:
			return false
		case r.Event == Decision && r.Decision == Allow && r.Operation != "" && !finished[changeOf(r, path)]:
			r.Event, r.Decision, r.Policies, r.PolicyVersion, r.Restrictions, r.Context = Outcome, "", nil, "", nil, nil
			r.Status, r.Error, r.Reason = http.StatusInternalServerError, "CommitStateUnknownException", "node_killed"
			outcomes = append(outcomes, *r)
		case r.Event != Outcome:
			return true
		}
		// Mark every prefix of the path as finished. A change can have several decisions, and a decision made before
		// the request body was read lacks the last levels of the object's name.
		for levels := range len(path) + 1 {
			finished[changeOf(r, path[:levels])] = true
		}
		return true
	})
	slices.Reverse(outcomes)
	return outcomes, err
}

// changeOf returns a key that is equal for the decisions and the outcome of one change. The key includes the object's path,
// because request ids need not be unique: clients can choose them.
func changeOf(r *Record, path []string) string {
	return fmt.Sprintf("%q %q %q %q", r.RequestID, r.Principal, r.Operation, path)
}

// catalogPath returns the path of the record's object if the object is a namespace, table or view. For other objects it returns nil, because
// their names may be unknown until the change has finished.
func catalogPath(r *Record) []string {
	if r.Object == nil || len(r.Object.Namespace) == 0 {
		return nil
	}
	return r.Object.Path()
}
