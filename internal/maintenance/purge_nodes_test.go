package maintenance_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"go.uber.org/goleak"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, goleak.IgnoreCurrent()) }

const lease = 15 * time.Second

// holds returns an error unless this node currently holds the task's lease.
func (s *site) holds(n *node, id string) error {
	v, err := s.log.State()
	if err != nil {
		return err
	}
	defer v.Close()
	parsed := uuid.MustParse(id)
	task, _, _, err := v.Task(parsed[:])
	if err != nil {
		return err
	}
	if now := s.log.NowMs(); task.GetLease().GetNode() != n.name || task.GetLease().GetUntilMs() <= now {
		return fmt.Errorf("node %s deletes files at %d under the lease %v", n.name, now, task.GetLease())
	}
	return nil
}

// Nodes are killed repeatedly, after any number of deletions and even during a delete call. The next node can always
// resume the purge. In the end, exactly the files that the table refers to are deleted.
func TestPurgeSurvivesKills(t *testing.T) {
	t.Parallel()
	for seed := range 25 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), 7))
			inSite(t, func(t *testing.T, s *site) {
				sibling := s.create("t2", nil)
				s.fill("t2", sibling, 2, 2)
				location := s.create("t", nil)
				stays := slices.DeleteFunc(s.files(), func(f string) bool { return strings.HasPrefix(f, location+"/") })
				stays = append(stays, s.write(location+"/data/nobody-knows.parquet", nil))
				s.fill("t", location, 1+random.IntN(6), 1+random.IntN(6))
				total := len(s.files()) - len(stays)
				s.drop("t")

				for life := 0; ; life++ {
					left := random.IntN(total/2 + 2) // deletions until the kill
					n := &node{name: fmt.Sprintf("n%d", life%3), batch: 1 + random.IntN(8)}
					killed := make(chan struct{})
					n.deleting = func(n *node, locations []string) error {
						if err := s.holds(n, s.task().ID); err != nil && !n.dead.Load() {
							t.Error(err)
						}
						if len(locations) < left {
							left -= len(locations)
							time.Sleep(time.Duration(random.IntN(2000)) * time.Millisecond) // so that the lease is renewed now and then
							return nil
						}
						if n.dead.Swap(true) {
							return errDead
						}
						// The store deletes a random subset of the batch.
						some := slices.Clone(locations)
						random.Shuffle(len(some), func(i, j int) { some[i], some[j] = some[j], some[i] })
						err := s.store.DeleteMany(context.Background(), some[:left])
						close(killed)
						return errors.Join(err, errDead)
					}
					r := s.start(n)
					var done bool
					s.await("to end, or its node to be killed", func(i tasks.Info) bool {
						done = i.Status == tasks.Done
						select {
						case <-killed:
							return true
						default:
							return done
						}
					})
					if err := r.Stop(context.Background()); err != nil {
						t.Fatal(err)
					}
					if done {
						break
					}
					if random.IntN(2) == 0 {
						s.log.skip(lease)
					} else if i := s.task(); i.Status == tasks.Running && i.Node == n.name {
						// The same node restarts, and need not wait for its own lease to expire.
						life += 2
					} else {
						s.log.skip(lease)
					}
				}
				s.wantFiles(stays)
			})
		})
	}
}

// Several nodes compete for the same tasks, while time jumps make leases expire during the work. Two nodes never delete
// files for one task at the same time, and no node deletes without a lease.
func TestOnlyOneNodeWorksOnATask(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.fill("t", s.create("t", nil), 12, 6)
		s.drop("t")
		id := s.task().ID
		var inside atomic.Int32
		var mu sync.Mutex
		workers := map[string]int{}
		steps := 0
		for i := range 4 {
			s.start(&node{name: fmt.Sprintf("n%d", i), batch: 1, deleting: func(n *node, _ []string) error {
				if inside.Add(1) != 1 {
					t.Error("two nodes delete at one time")
				}
				if err := s.holds(n, id); err != nil {
					t.Error(err)
				}
				time.Sleep(300 * time.Millisecond) // Give another node time to try to acquire the task.
				mu.Lock()
				workers[n.name]++
				steps++
				slow := steps%4 == 0 && steps < 60
				mu.Unlock()
				inside.Add(-1)
				if slow {
					// Simulate a store call that outlasts the lease.
					s.log.skip(lease)
				}
				return nil
			}})
		}
		s.awaitDone()
		s.wantFiles(nil)
		if len(workers) < 2 {
			t.Errorf("the task never went from one node to another: %v", workers)
		}
	})
}

// A node releases its task when it stops, so the next node need not wait for the lease to expire.
func TestStopGivesTasksBack(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.fill("t", s.create("t", nil), 2, 3)
		s.drop("t")
		var results []tasks.Result
		held := make(chan struct{})
		r := s.start(&node{name: "a", deleting: func(*node, []string) error {
			close(held)
			time.Sleep(20 * time.Millisecond)
			return context.Canceled
		}, ended: func(result tasks.Result, _ time.Duration) { results = append(results, result) }})
		<-held
		if err := r.Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
		if i := s.task(); i.Status != tasks.Waiting || i.Node != "" || i.Failures != 0 || !i.RetryAt.IsZero() {
			t.Errorf("the task was given back as %+v", i)
		}
		if !slices.Equal(results, []tasks.Result{tasks.GivenBack}) {
			t.Errorf("the runs ended as %v", results)
		}
		s.start(&node{name: "b"})
		s.awaitDone()
		s.wantFiles(nil)
	})
}

// A cancelled purge stops at its next step, and leaves the remaining files. Its location can't be reused until the lease
// has expired, because the worker may still be deleting.
func TestCancelRunningTask(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		location := s.create("t", nil)
		s.fill("t", location, 3, 4)
		total := len(s.files())
		s.drop("t")
		id := s.task().ID
		ended := make(chan tasks.Result, 1)
		calls := 0
		s.start(&node{name: "a", deleting: func(*node, []string) error {
			if calls++; calls == 2 {
				for range 2 { // Cancelling is idempotent.
					i, err := s.queue.Cancel(t.Context(), ledger.Change{}, id)
					if err != nil || i.Status != tasks.Cancelled || i.Node != "" || i.Finished.IsZero() {
						t.Errorf("cancelled: %+v, %v", i, err)
					}
				}
			}
			return nil
		}, batch: 2, ended: func(r tasks.Result, _ time.Duration) { ended <- r }})
		if r := <-ended; r != tasks.Lost {
			t.Errorf("the run ended as %s", r)
		}
		if calls != 2 || len(s.files()) != total-4 {
			t.Errorf("%d calls, %d of %d files are left", calls, len(s.files()), total)
		}
		empty := func() bool {
			v, err := s.log.State()
			if err != nil {
				t.Fatal(err)
			}
			defer v.Close()
			e, err := v.Empty(state.PurgesBelow(location))
			if err != nil {
				t.Fatal(err)
			}
			return e
		}
		if empty() {
			t.Error("the location is free while a worker may still be at it")
		}
		s.log.skip(lease)
		s.create("tick", nil) // Replicated time advances only with a log entry.
		if !empty() {
			t.Error("the location is never free again")
		}
		if i := s.task(); i.Status != tasks.Cancelled {
			t.Errorf("the task is %+v", i)
		}
	})
}
