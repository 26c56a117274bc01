package audit

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// longestChange is how far before the last record of a killed process its unfinished changes are looked for.
const longestChange = 15 * time.Minute

// unfinishedChanges returns an outcome for each change that the last process has allowed and not finished, because it was
// killed. Such a change may have been made, so a list of changes must have it. Records are the last ones, the oldest first.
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
		// A change can need several permissions. One may be decided before the body is read, which has the last levels
		// of the name.
		for levels := range len(path) + 1 {
			finished[changeOf(r, path[:levels])] = true
		}
		return true
	})
	slices.Reverse(outcomes)
	return outcomes, err
}

// changeOf returns a key that is equal for the decisions and the outcome of a change. Clients can choose the id of a request,
// so the object's path is a part of it.
func changeOf(r *Record, path []string) string {
	return fmt.Sprintf("%q %q %q %q", r.RequestID, r.Principal, r.Operation, path)
}

// catalogPath returns the path of a namespace, table or view. Other objects may only be known from the result.
func catalogPath(r *Record) []string {
	if r.Object == nil || len(r.Object.Namespace) == 0 {
		return nil
	}
	return r.Object.Path()
}
