//go:build faults

package runbook_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/clock"
)

// TestRunbookTimeIsAhead sets all clocks back by two hours. This simulates the correction of clocks that were ahead.
func TestRunbookTimeIsAhead(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3).boot()
	var clocks []*clock.Clock
	for _, n := range m.Nodes {
		c, err := clock.Take(n.PID())
		check(t, err)
		clocks = append(clocks, c)
	}
	var offset time.Duration
	m.twice(func() {
		offset -= 2 * time.Hour
		for _, c := range clocks {
			check(t, c.Set(offset))
		}
		m.awaitWarning(m.Nodes[0], "ahead of the clocks")
		s := m.open(operations, "A clock is wrong")
		s.wantUnfinished()
		s.asAdmin()
		s.finish()
		// A new commit's timestamp must be at most a minute ahead of the clocks. Otherwise the Java client would refuse further commits to the
		// table.
		m.commit(m.Nodes...)
		if ahead := time.UnixMilli(m.last.Metadata.LastUpdatedMs).Sub(time.Now().Add(offset)); ahead > time.Minute {
			t.Errorf("a new commit is %s ahead of the clocks", ahead)
		}
	})
}
