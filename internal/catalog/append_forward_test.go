package catalog

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// follower returns a node that calls ask in place of sending a request to its leader.
func (s *site) follower(ask func(ctx context.Context, request []byte) ([]byte, error)) *Catalog {
	return s.node(func(o *Options) { o.Leads, o.AskLeader = never, ask })
}

// appendedOnce creates a table with one snapshot. It also returns the empty table, so that an append onto that needs a rebase.
func (s *site) appendedOnce(c *Catalog) (*appender, tableDocument) {
	mustNamespace(s.t, c, "ns")
	a := s.appendable(c, 2, "t")
	empty := a.seen(c)
	a.append(c, empty, 1)
	return a, empty
}

func applyCommit(t *testing.T, c *Catalog, req CommitTable) {
	t.Helper()
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", req); err != nil {
		t.Fatal(err)
	}
}

// A node forwards an append that needs a rebase, and loses contact with the leader. The client still learns the true outcome, with and without
// an Idempotency-Key. If the old leader processes its copy of the append later, nothing changes.
func TestLeaderOfAppendsIsLost(t *testing.T) {
	t.Parallel()
	for _, ch := range []ledger.Change{{}, keyed("k", "r")} {
		for _, lost := range []string{"not sent", "before the change", "after the change", "after the change and its expiry", "before a conflict"} {
			t.Run(lost+" "+ch.Key, func(t *testing.T) {
				t.Parallel()
				s := newSite(t)
				leader := s.node()
				a, empty := s.appendedOnce(leader)
				var sent []byte
				deliver := func() {
					if _, err := leader.Appends.Handle(t.Context(), sent); err != nil {
						t.Fatal(err)
					}
				}
				want, wantKind := "[1 2]", ledger.Kind("")
				c := s.follower(func(_ context.Context, request []byte) ([]byte, error) {
					switch sent = request; lost {
					case "not sent":
						return nil, cluster.ErrUnavailable
					case "after the change":
						deliver()
					case "after the change and its expiry":
						deliver()
						a.append(leader, a.seen(leader), 3)
						applyCommit(t, leader, commit(t, a.id, `[]`, `[{"action":"remove-snapshots","snapshot-ids":[2]}]`))
						want = "[1 3]"
					case "before a conflict":
						applyCommit(t, leader, setProperty(t, a.id, "floeberg.rebase-appends", "false"))
						want, wantKind = "[1]", ledger.KindCommitFailed
					}
					return nil, cluster.ErrUnknown
				})
				if _, err := c.CommitTable(t.Context(), ch, "", a.onto(empty, 2)); ledger.KindOf(err) != wantKind {
					t.Fatalf("got %v, want the kind %q", err, wantKind)
				}
				applyCommit(t, leader, setProperty(t, a.id, "floeberg.rebase-appends", "true"))
				deliver()
				var got []int64
				for _, snapshot := range a.seen(c).Snapshots {
					got = append(got, snapshot.ID)
				}
				if fmt.Sprint(got) != want {
					t.Errorf("the table has the snapshots %v, want %s", got, want)
				}
			})
		}
	}
}

// An append that is based on an outdated snapshot is rebased, although the leader can't reach the store. If the leader knows that its store is
// unusable, it does not call the store.
func TestLeaderOfAppendsLacksItsStore(t *testing.T) {
	t.Parallel()
	for _, known := range []bool{false, true} {
		s := newSite(t)
		leader := s.node(func(o *Options) {
			o.WhileStoreUsable = func(ctx context.Context, _ string) (context.Context, context.CancelFunc) {
				ctx, end := context.WithCancel(ctx)
				if known {
					end()
				}
				return ctx, end
			}
			o.Stores = func(context.Context, string) (metadata.Store, error) {
				if known {
					t.Error("the leader uses its store")
				}
				return nil, storage.ErrUnavailable
			}
		})
		c := s.follower(leader.Appends.Handle)
		mustNamespace(t, c, "ns")
		a := s.appendable(c, 2, "t")
		empty := a.seen(c)
		a.append(c, empty, 1)
		a.append(c, empty, 2)
		a.check(c, 1, 2)
	}
}

// hangingStore makes writes wait until resume is closed. It calls onHang first.
type hangingStore struct {
	metadata.Store
	onHang func()
	resume chan struct{}
}

func (s hangingStore) Put(ctx context.Context, location string, pieces ...[]byte) error {
	s.onHang()
	<-s.resume
	return s.Store.Put(ctx, location, pieces...)
}

// awaitNoBatch waits until a node has finished all its batches of appends.
func awaitNoBatch(t *testing.T, c *Catalog) {
	t.Helper()
	await.True(t, "the end of the batches", func() bool {
		c.Appends.mu.Lock()
		defer c.Appends.mu.Unlock()
		return len(c.Appends.waiting) == 0
	})
}

// The leader's store hangs in the middle of a batch. The leader responds without waiting for the batch. The append applies once, whether the
// store returns before its withdrawal, right after that, or after the forwarding node's own commit.
func TestLeaderAbandonsAppend(t *testing.T) {
	t.Parallel()
	for _, ch := range []ledger.Change{{}, keyed("k", "r")} {
		for _, returns := range []string{"before the withdrawal", "after the withdrawal", "after the commit"} {
			t.Run(returns+" "+ch.Key, func(t *testing.T) {
				t.Parallel()
				s := newSite(t)
				first := s.node()
				a, empty := s.appendedOnce(first)
				usable, lose := context.WithCancel(t.Context())
				defer lose()
				store := hangingStore{s.st, lose, make(chan struct{})}
				leader := s.node(func(o *Options) {
					o.Stores = oneStore(store)
					o.WhileStoreUsable = func(context.Context, string) (context.Context, context.CancelFunc) { return context.WithCancel(usable) }
				})
				resume := sync.OnceFunc(func() { close(store.resume); awaitNoBatch(t, leader) })
				c := s.node(func(o *Options) {
					o.Leads = never
					o.AskLeader = func(ctx context.Context, request []byte) ([]byte, error) {
						response, err := leader.Appends.Handle(ctx, request)
						if returns == "before the withdrawal" {
							resume()
						}
						return response, err
					}
					o.Stores = func(context.Context, string) (metadata.Store, error) {
						if returns == "after the withdrawal" {
							resume()
						}
						return s.st, nil
					}
				})
				if _, err := c.CommitTable(t.Context(), ch, "", a.onto(empty, 2)); err != nil {
					t.Fatal(err)
				}
				resume()
				a.check(c, 1, 2)
			})
		}
	}
}

// A proxy cuts a request whose batch hangs on the leader, and repeats it on another node. The repeat does not wait for the batch. When the
// batch goes on, it changes nothing, also if the repeat was refused or its snapshot has expired.
func TestCutAppendIsRepeatedElsewhere(t *testing.T) {
	t.Parallel()
	for _, repeat := range []string{"applied", "expired", "refused"} {
		t.Run(repeat, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			first := s.node()
			a, empty := s.appendedOnce(first)
			request, cut := context.WithCancel(t.Context())
			defer cut()
			store := hangingStore{s.st, cut, make(chan struct{})}
			leader := s.node(func(o *Options) {
				o.Stores = oneStore(store)
				o.WhileStoreUsable = func(context.Context, string) (context.Context, context.CancelFunc) {
					return context.WithCancel(request)
				}
			})
			req := a.onto(empty, 2)
			var original sync.WaitGroup
			original.Go(func() { _, _ = leader.CommitTable(request, keyed("k", "r"), "", req) }) // nobody reads the response
			<-request.Done()

			want, wantKind := "[1 2]", ledger.Kind("")
			if repeat == "refused" {
				applyCommit(t, first, setProperty(t, a.id, "floeberg.rebase-appends", "false"))
				want, wantKind = "[1]", ledger.KindCommitFailed
			}
			c := s.follower(leader.Appends.Handle)
			if _, err := c.CommitTable(t.Context(), keyed("k", "r"), "", req); ledger.KindOf(err) != wantKind {
				t.Errorf("got %v, want the kind %q", err, wantKind)
			}
			applyCommit(t, first, setProperty(t, a.id, "floeberg.rebase-appends", "true"))
			if repeat == "expired" {
				a.append(first, a.seen(first), 3)
				applyCommit(t, first, commit(t, a.id, `[]`, `[{"action":"remove-snapshots","snapshot-ids":[2]}]`))
				want = "[1 3]"
			}
			close(store.resume)
			original.Wait()
			var got []int64
			for _, snapshot := range a.seen(c).Snapshots {
				got = append(got, snapshot.ID)
			}
			if fmt.Sprint(got) != want {
				t.Errorf("the table has the snapshots %v, want %s", got, want)
			}
		})
	}
}

// If the log is unavailable, an append's outcome is unknown only if the append may have reached the leader.
func TestAppendWithoutQuorum(t *testing.T) {
	t.Parallel()
	for failure, want := range map[error]ledger.Kind{cluster.ErrUnavailable: ledger.KindUnavailable, cluster.ErrUnknown: ledger.KindCommitUnknown} {
		s := newSite(t)
		c := s.follower(func(context.Context, []byte) ([]byte, error) { return nil, failure })
		mustNamespace(t, c, "ns")
		a := s.appendable(c, 2, "t")
		s.log.before = func(*command.Transaction) error { return cluster.ErrUnavailable }
		_, err := c.CommitTable(t.Context(), ledger.Change{}, "", a.onto(a.seen(c), 1))
		wantKind(t, err, want)
	}
}

// If the outcome of a batch's proposal is unknown, the node determines for each append whether it was committed.
func TestOutcomeOfBatchIsLost(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	a, empty := s.appendedOnce(c)
	s.log.after = func(tx *command.Transaction, _ command.Result) error {
		if len(tx.Events) > 0 {
			return cluster.ErrUnknown
		}
		return nil
	}
	a.append(c, empty, 2)
	a.check(c, 1, 2)
}

// An append that reaches the leader after the append's deadline is not committed. By then the forwarding node has stopped trying to
// cancel it.
func TestAppendAfterItsDeadline(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	leader := s.node()
	c := s.follower(func(ctx context.Context, request []byte) ([]byte, error) {
		s.log.ahead(func(*command.Transaction) { s.log.aheadMs.Store(uint64(time.Hour.Milliseconds())) })
		if _, err := leader.Appends.Handle(ctx, request); err != nil {
			t.Error(err)
		}
		return nil, cluster.ErrUnknown
	})
	mustNamespace(t, c, "ns")
	a := s.appendable(c, 2, "t")
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", a.onto(a.seen(c), 1))
	wantKind(t, err, ledger.KindCommitUnknown)
	a.check(c)
}

// An older leader would commit the append. If its response were lost, this node could not withdraw the append, and so not learn the outcome.
func TestNoAppendIsForwardedOnOldData(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, empty := s.appendedOnce(s.node())
	c := s.follower(func(context.Context, []byte) ([]byte, error) {
		t.Error("the append was forwarded")
		return nil, cluster.ErrUnavailable
	})
	s.log.missesUpgrade.Store(true)
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", a.onto(empty, 2))
	wantKind(t, err, ledger.KindUnavailable)
}
