package catalog

import (
	"runtime"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The queue overflows while a batch is being proposed, and another node changes the table first. The appends
// that don't fit into the queue are refused at once. All others are committed.
func TestMoreAppendsThanMayWait(t *testing.T) {
	t.Parallel()
	const surplus = 3
	s := newSite(t)
	leader, other := s.node(), s.node()
	mustNamespace(t, leader, "ns")
	a := s.appendable(leader, 2, "t")
	empty := decode(t, mustLoad(t, leader, "ns", "t"))
	type outcome struct {
		snapshot int64
		err      error
	}
	outcomes := make(chan outcome, 1+maxWaitingAppends+surplus)
	send := func(snapshot int64) {
		req := a.onto(empty, snapshot)
		go func() {
			_, err := leader.CommitTable(t.Context(), ledger.Change{}, "", req)
			outcomes <- outcome{snapshot, err}
		}()
	}
	proposed, resume := make(chan struct{}), make(chan struct{})
	s.log.ahead(func(*command.Transaction) {
		close(proposed)
		<-resume
	})
	send(1)
	<-proposed
	for i := range int64(maxWaitingAppends + surplus) {
		send(2 + i)
	}
	for range surplus {
		wantKind(t, (<-outcomes).err, ledger.KindBusy)
	}
	if _, err := other.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, a.id, "k", "v")); err != nil {
		t.Error(err)
	}
	close(resume)
	var appended []int64
	for range 1 + maxWaitingAppends {
		o := <-outcomes
		if o.err != nil {
			t.Errorf("append %d: %v", o.snapshot, o.err)
		}
		appended = append(appended, o.snapshot)
	}
	a.check(other, appended...)
}

// awaitWaiting waits until the given number of appends is queued on a node.
func awaitWaiting(t *testing.T, c *Catalog, want int) {
	t.Helper()
	for end, waiting := time.Now().Add(time.Minute), 0; waiting < want; runtime.Gosched() {
		if time.Now().After(end) {
			t.Errorf("%d appends wait, want %d", waiting, want)
			return
		}
		c.Appends.mu.Lock()
		for _, queue := range c.Appends.waiting {
			waiting = len(queue)
		}
		c.Appends.mu.Unlock()
	}
}
