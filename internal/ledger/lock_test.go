package ledger_test

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

// busyTable is a contended entity. Each change writes a file, and is refused unless its client has read the latest revision.
type busyTable struct {
	t     *testing.T
	nodes []*ledger.Ledger // the first one leads
	files atomic.Int64
}

var busyKey = state.KeysChangedKey()

// newBusyTable makes nodes in virtual time. The followers' requests pass through link.
func newBusyTable(t *testing.T, nodes int, link func(request []byte) error) *busyTable {
	t.Helper()
	log := ledgertest.NewLog(t)
	b := &busyTable{t: t, nodes: []*ledger.Ledger{ledger.New(log, ledger.Options{})}}
	for range nodes - 1 {
		b.nodes = append(b.nodes, ledger.New(log, ledger.Options{
			Leads: func() bool { return false },
			RequestLock: func(ctx context.Context, request []byte) ([]byte, error) {
				time.Sleep(time.Millisecond)
				if err := link(request); err != nil {
					return nil, err
				}
				return b.nodes[0].HandleLock(ctx, request)
			},
		}))
	}
	return b
}

func (b *busyTable) revision() uint64 {
	v, err := b.nodes[0].Local()
	if err != nil {
		b.t.Error(err)
		return 0
	}
	defer v.Close()
	value, _, _ := v.Get(busyKey)
	return value.Revision
}

func (b *busyTable) commit(node int, read uint64) (revision uint64, won bool) {
	res, err := b.nodes[node].Transact(b.t.Context(), ledger.Change{}.On(busyKey), func(_ context.Context, p *ledger.Plan) error {
		if revision, err := p.RequireUnchanged(busyKey); err != nil || revision != read {
			return ledger.RefuseBecause(ledger.KindCommitFailed, err, "too late")
		}
		b.files.Add(1)
		time.Sleep(20 * time.Millisecond)
		p.Write(command.PutValue(busyKey, nil))
		return nil
	})
	if err != nil && ledger.KindOf(err) != ledger.KindCommitFailed {
		b.t.Error(err)
	}
	return res.Revision, err == nil
}

// write runs twelve writers for twenty seconds, and returns their commit counts in ascending order. Preparing a commit
// takes the given time. After a conflict, a writer first reloads the table, which takes longer on nodes with a higher
// index.
func (b *busyTable) write(prepare time.Duration) (commits []int, sum int) {
	commits, end := make([]int, 12), time.Now().Add(20*time.Second)
	var writers sync.WaitGroup
	for i := range commits {
		writers.Go(func() {
			node, jitter := i%len(b.nodes), rand.New(rand.NewPCG(1, uint64(i)))
			for read, won := uint64(0), true; time.Now().Before(end); {
				if !won {
					time.Sleep(time.Duration(1+node) * time.Millisecond)
					read = b.revision()
				}
				time.Sleep(prepare + time.Duration(jitter.Int64N(int64(time.Millisecond))))
				if read, won = b.commit(node, read); won {
					commits[i]++
				}
			}
		})
	}
	writers.Wait()
	time.Sleep(2 * time.Second) // wait until the last locks are released
	for _, n := range commits {
		sum += n
	}
	slices.Sort(commits)
	return commits, sum
}

// Attempts that lose a conflict write no files, and no writer starves, even if it is slower than the others.
func TestBusyEntity(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		nodes   int
		prepare time.Duration
		least   int
	}{
		"one node":     {1, time.Millisecond, 720},
		"three nodes":  {3, time.Millisecond, 640},
		"slow writers": {3, 25 * time.Millisecond, 240},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				b := newBusyTable(t, tc.nodes, func([]byte) error { return nil })
				commits, sum := b.write(tc.prepare)
				if files := int(b.files.Load()); sum < tc.least || commits[0] == 0 || files > sum+sum/10 {
					t.Errorf("commits by writer: %v, %d in all, with %d files", commits, sum, files)
				}
			})
		})
	}
}

// Changes still succeed if the leader does not support locks, or if the followers never release theirs.
func TestBrokenLocks(t *testing.T) {
	t.Parallel()
	for name, lost := range map[string]func(request []byte) bool{
		"older leader":   func([]byte) bool { return true },
		"not given back": func(request []byte) bool { return !bytes.Contains(request, []byte(`"name"`)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				b := newBusyTable(t, 3, func(request []byte) error {
					if lost(request) {
						return errors.New("no answer")
					}
					return nil
				})
				if commits, sum := b.write(time.Millisecond); sum < 15 {
					t.Errorf("commits by writer: %v", commits)
				}
			})
		})
	}
}

// A transaction that takes longer than the initial lock lease still commits among fast changes, even if only one of its
// entities is contended.
func TestSlowTransactionBesideQuickChanges(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := newBusyTable(t, 3, func([]byte) error { return nil })
		b.commit(0, 0)
		var quick sync.WaitGroup
		var done atomic.Bool
		for node := range 2 {
			quick.Go(func() {
				for !done.Load() {
					b.commit(node, b.revision())
					time.Sleep(time.Millisecond)
				}
			})
		}
		attempts := 0
		_, err := b.nodes[2].Transact(t.Context(), ledger.Change{}.On(state.WarehousesChangedKey(), busyKey), func(_ context.Context, p *ledger.Plan) error {
			attempts++
			_, err := p.RequireUnchanged(busyKey)
			time.Sleep(1500 * time.Millisecond)
			p.Write(command.PutValue(busyKey, nil))
			return err
		})
		if done.Store(true); err != nil || attempts > 3 {
			t.Errorf("after %d attempts: %v", attempts, err)
		}
		quick.Wait()
		time.Sleep(5 * time.Second) // wait until the last locks are released
	})
}
