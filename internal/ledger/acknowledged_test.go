package ledger

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// lateMachine applies entries after a delay.
type lateMachine struct {
	*fsm.Machine
	delay *atomic.Int64
}

func (m lateMachine) ApplyBatch(logs []*raft.Log) []any {
	time.Sleep(time.Duration(m.delay.Load()))
	return m.Machine.ApplyBatch(logs)
}

// A follower that applies late shows the changes that it has acknowledged. If it is very late, a
// stale read shows the older state, and a bounded read fails.
func TestReadsShowAcknowledgedChanges(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var delays [3]atomic.Int64
		c := clustertest.Start(t, clustertest.Options{
			Machine: func(i int, m *fsm.Machine) cluster.Machine { return lateMachine{m, &delays[i]} },
		})
		follower := c.Follower()
		l := New(c.Node(follower), Options{})
		change := func(delay time.Duration) uint64 {
			t.Helper()
			delays[follower].Store(int64(delay))
			res, err := l.Transact(t.Context(), Change{}, func(_ context.Context, p *Plan) error {
				return p.Put(state.WarehouseKey("w"), &state.Warehouse{Name: "w"})
			})
			if err != nil {
				t.Fatal(err)
			}
			return res.Index
		}
		shown := func(read Read) (uint64, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			v, err := l.View(ctx, read)
			if err != nil {
				return 0, err
			}
			defer v.Close()
			return v.Index, nil
		}
		bounded, stale := Read{Consistency: cluster.Bounded, MaxStaleness: time.Hour}, Read{Consistency: cluster.Stale}

		want := change(100 * time.Millisecond)
		if got, err := shown(bounded); got < want {
			t.Errorf("a bounded read shows entry %d after a change in entry %d: %v", got, want, err)
		}
		want = change(100 * time.Millisecond)
		l.AwaitAcknowledged(t.Context())
		if got, err := shown(stale); got < want {
			t.Errorf("a stale read shows entry %d after a change in entry %d: %v", got, want, err)
		}

		want = change(3 * maxStaleWait)
		l.AwaitAcknowledged(t.Context())
		if got, err := shown(stale); got >= want || err != nil {
			t.Errorf("a stale read did not give up waiting for entry %d: %d, %v", want, got, err)
		}
		if got, err := shown(bounded); KindOf(err) != KindUnavailable {
			t.Errorf("a bounded read without entry %d: %d, %v", want, got, err)
		}
		delays[follower].Store(0)
		if err := l.WaitApplied(t.Context(), want); err != nil {
			t.Error(err)
		}
	})
}
