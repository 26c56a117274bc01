package cluster

import (
	"testing"
	"time"
)

// These problems are tested without a simulated cluster, because they either take too long to arise or need a node of an older release.
func TestProblemsOfLongDuration(t *testing.T) {
	t.Parallel()
	if upgradeKind(time.Hour).Code != "upgrade-pending" || upgradeKind(8*24*time.Hour).Code != "upgrade-stalled" {
		t.Error("an unfinished upgrade must become a warning after a week")
	}
	var elected, reconnected leaders
	for term := range uint64(20) {
		for _, id := range []string{"", "n1"} {
			elected.add(id, term)
			reconnected.add(id, 1)
		}
	}
	if len(electionProblems(elected.known, time.Now())) != 1 || electionProblems(elected.known, time.Now().Add(electionWindow)) != nil {
		t.Error("frequent elections must be a problem until they are old")
	}
	if got := electionProblems(reconnected.known, time.Now()); got != nil {
		t.Errorf("one leader in one term: %v", got)
	}
}
