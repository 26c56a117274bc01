package backup_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

// crew runs the schedulers of several nodes, which share one state and one store.
type crew struct {
	*harness
	schedulers map[string]*backup.Scheduler
	offset     atomic.Int64 // offset of the nodes' clock from the test's
	scratch    string

	mu     sync.Mutex
	leader string
	gone   map[string]bool

	uploaded, failed atomic.Int64
	room             atomic.Int64
	readOnly         atomic.Bool
}

func newCrew(t testing.TB, nodes ...string) *crew {
	t.Helper()
	c := &crew{harness: newHarness(t), schedulers: map[string]*backup.Scheduler{}, gone: map[string]bool{}, scratch: t.TempDir()}
	c.room.Store(1 << 40)
	for _, node := range nodes {
		c.start(node)
	}
	return c
}

func (c *crew) start(node string) {
	c.t.Helper()
	k, err := backup.StartScheduler(backup.SchedulerOptions{
		Store: c.store, Root: c.root,
		ClusterID: func() string { return clusterID },
		Source:    c.log.Machine(),
		Revision: func() (uint64, error) {
			f, err := c.log.Machine().Metrics()
			return f.Revision, err
		},
		About: func() backup.About {
			return backup.About{Node: node, Version: "1", Members: []backup.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}}
		},
		Leading:   func() bool { return c.LeaderID() == node },
		LeaderID:  c.LeaderID,
		Peers:     c,
		Now:       func() time.Time { return time.Now().Add(time.Duration(c.offset.Load())) },
		Calendar:  c.log.Calendar,
		Interval:  time.Hour,
		Retention: backup.Retention{Keep: 5},
		ReadOnly:  c.readOnly.Load,
		Scratch:   c.scratch,
		Room:      func() (int64, error) { return c.room.Load(), nil },
		Logger:    slog.New(slog.DiscardHandler),
		Observer: backup.Observer{
			Uploaded:     func(time.Duration, int64) { c.uploaded.Add(1) },
			UploadFailed: func() { c.failed.Add(1) },
		},
		PollInterval: time.Millisecond, RetryAfter: time.Millisecond,
	})
	if err != nil {
		c.t.Fatal(err)
	}
	c.schedulers[node] = k
	c.t.Cleanup(func() {
		if err := k.Stop(context.Background()); err != nil {
			c.t.Error(err)
		}
	})
}

// Nodes implements backup.Peers.
func (c *crew) Nodes() []string { return slices.Sorted(maps.Keys(c.schedulers)) }

func (c *crew) LeaderID() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leader
}

// Ask implements backup.Peers.
func (c *crew) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	c.mu.Lock()
	gone := c.gone[node]
	c.mu.Unlock()
	k := c.schedulers[node]
	switch {
	case k == nil:
		return nil, backup.ErrNoNode
	case gone:
		return nil, errors.New("no answer")
	}
	return k.Handle(ctx, request)
}

func (c *crew) elect(node string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader = node
}

func (c *crew) lose(node string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gone[node] = true
}

func (c *crew) pass(d time.Duration) { c.offset.Add(int64(d)) }

// list returns the snapshots in the store, the newest first.
func (c *crew) list() []*backup.Manifest {
	c.t.Helper()
	l, err := c.repository().List(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return l.Snapshots
}

// awaitPolls gives the schedulers time to poll for work.
func awaitPolls() { time.Sleep(30 * time.Millisecond) }

func TestLeaderWritesEachInterval(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a", "b")
		awaitPolls()
		if n := len(c.list()); n != 0 {
			t.Fatalf("%d snapshots without a leader", n)
		}
		c.elect("a")
		await.True(t, "the first snapshot", func() bool { return len(c.list()) == 1 })
		c.addRows(1)
		awaitPolls()
		// A new leader schedules by the newest snapshot in the store, and not by the time of its election.
		c.elect("b")
		awaitPolls()
		if n := len(c.list()); n != 1 {
			t.Fatalf("%d snapshots within the interval", n)
		}
		c.pass(time.Hour)
		await.True(t, "the second snapshot", func() bool { return len(c.list()) == 2 })
		newest := c.list()[0]
		if newest.Node != "b" {
			t.Errorf("%s wrote it, b leads", newest.Node)
		}
		// If nothing has changed, no snapshot is written, and the last snapshot is not reported as overdue.
		c.pass(48 * time.Hour)
		awaitPolls()
		if n := len(c.list()); n != 2 {
			t.Fatalf("%d snapshots, and nothing has changed", n)
		}
		// The snapshot appears in the store shortly before its writer records the success.
		var s backup.Status
		await.True(t, "the status", func() bool {
			s = c.schedulers["b"].Status()
			return s.Newest != nil && s.Newest.ID == newest.ID
		})
		if s.AgeSeconds == nil || *s.AgeSeconds != 0 || len(s.Problems) != 0 {
			t.Errorf("status %+v", s)
		}
		c.addRows(1)
		await.True(t, "the third snapshot", func() bool { return len(c.list()) == 3 })
		await.True(t, "all of them to be told", func() bool { return c.uploaded.Load() == 3 })
		if c.failed.Load() != 0 {
			t.Errorf("%d failed", c.failed.Load())
		}
	})
}

func TestReadOnlyClusterWritesBackupsAndDeletesNone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a")
		c.readOnly.Store(true)
		c.elect("a")
		for n := range int64(7) {
			await.True(t, "a backup", func() bool { return c.uploaded.Load() == n+1 })
			awaitPolls()
			if kept := len(c.list()); kept != int(n+1) {
				t.Fatalf("%d of %d backups are left", kept, n+1)
			}
			c.readOnly.Store(n < 6)
			c.addRows(1)
			c.pass(2 * time.Hour)
		}
		await.True(t, "the deletion of old backups", func() bool { return len(c.list()) == 5 })
	})
}

func TestStoreAwayAndBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a", "b")
		c.elect("a")
		await.True(t, "the first snapshot", func() bool { return len(c.list()) == 1 })
		first := c.list()[0]
		await.True(t, "the status", func() bool { return c.schedulers["a"].Status().AgeSeconds != nil })
		awaitPolls()
		c.store.set(func(f *faultyStore) { f.down = true })
		if c.schedulers["b"].Status().AgeSeconds == nil {
			t.Error("the other node has not noticed the first snapshot, so it would know no age as the leader")
		}
		c.addRows(1)
		c.pass(2 * time.Hour)
		await.True(t, "three failures", func() bool { return c.failed.Load() >= 3 })
		s := c.schedulers["a"].Status()
		if *s.AgeSeconds < 7000 || s.Newest.ID != first.ID {
			t.Errorf("status %+v", s)
		}
		warned := fmt.Sprint(s.Problems)
		for _, want := range []string{"backups-fail: backups can't be written", "backup-overdue: ", "the test says so", "h0m"} {
			if !strings.Contains(warned, want) {
				t.Errorf("warnings %q say nothing of %q", warned, want)
			}
		}
		if hints := healthtest.Public(s.Problems); hints == "" || strings.Contains(hints, c.root) || strings.Contains(hints, "the test says") {
			t.Errorf("hints %q", hints)
		}
		// An operation that an operator has started fails with the store's error.
		op, err := c.schedulers["b"].Create(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		if end := c.end("b", op.ID); end.Status != backup.StatusFailed || end.Error == nil || !strings.Contains(*end.Error, "the test says so") {
			t.Errorf("ended as %+v", end)
		}

		c.store.set(func(f *faultyStore) { f.down = false })
		await.True(t, "the second snapshot", func() bool { return len(c.list()) == 2 })
		await.True(t, "an end of warnings", func() bool { return len(c.schedulers["a"].Status().Problems) == 0 })
		for _, name := range c.files() {
			if strings.HasPrefix(name, ".") {
				t.Errorf("a leftover: %s", name)
			}
		}
	})
}

// end polls an operation through the given node until the operation has ended.
func (c *crew) end(node, id string) *backup.Operation {
	c.t.Helper()
	var op *backup.Operation
	await.True(c.t, "the end of "+id, func() bool {
		var err error
		if op, err = c.schedulers[node].Operation(c.t.Context(), id); err != nil {
			c.t.Fatal(err)
		}
		return op.FinishedAt != nil
	})
	return op
}

func TestOperations(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a", "b")
		if _, err := c.schedulers["b"].Create(t.Context(), ""); !errors.Is(err, backup.ErrNotNow) {
			t.Fatalf("without a leader: %v", err)
		}
		c.elect("a")
		await.True(t, "the first snapshot", func() bool { return len(c.list()) == 1 })
		c.addRows(3)
		op, err := c.schedulers["b"].Create(t.Context(), "key1")
		if err != nil {
			t.Fatal(err)
		}
		made := c.end("b", op.ID)
		if made.Status != backup.StatusDone || made.Manifest == nil || made.Manifest.Node != "a" || made.Backup != c.list()[0].ID {
			t.Fatalf("ended as %+v", made)
		}
		again, err := c.schedulers["b"].Create(t.Context(), "key1")
		if err != nil || again.ID != op.ID || len(c.list()) != 2 {
			t.Errorf("the same request again: %+v, %v", again, err)
		}
		if _, err := c.schedulers["a"].Verify(t.Context(), backup.NewestID, "key1"); !errors.Is(err, backup.ErrKeyReused) {
			t.Errorf("its key for something else: %v", err)
		}

		op, err = c.schedulers["b"].Verify(t.Context(), backup.NewestID, "")
		if err != nil {
			t.Fatal(err)
		}
		tried := c.end("a", op.ID)
		if tried.Status != backup.StatusDone || tried.Node != "b" || tried.Backup != made.Backup || tried.StateChecksum != made.Manifest.StateChecksum {
			t.Errorf("ended as %+v", tried)
		}
		c.room.Store(100 << 20)
		if op, err = c.schedulers["b"].Verify(t.Context(), made.Backup, ""); err != nil {
			t.Fatal(err)
		}
		if tried = c.end("b", op.ID); tried.Status != backup.StatusFailed || tried.Error == nil || !strings.Contains(*tried.Error, "100 MB free") {
			t.Errorf("without room: %+v", tried)
		}
		c.room.Store(1 << 40)
		c.damage(made.Manifest.Object, func(b []byte) []byte { b[len(b)/2] ^= 1; return b })
		if op, err = c.schedulers["b"].Verify(t.Context(), made.Backup, ""); err != nil {
			t.Fatal(err)
		}
		if tried = c.end("b", op.ID); tried.Status != backup.StatusFailed || tried.Error == nil {
			t.Errorf("of a flipped byte: %+v", tried)
		}
		if _, err := c.schedulers["b"].Verify(t.Context(), "nothing", ""); !errors.Is(err, backup.ErrNoSnapshot) {
			t.Errorf("of nothing: %v", err)
		}

		for id, want := range map[string]error{"": backup.ErrNoOperation, "x": backup.ErrNoOperation, "x@a": backup.ErrNoOperation, "x@nobody": backup.ErrNoOperation} {
			if _, err := c.schedulers["b"].Operation(t.Context(), id); !errors.Is(err, want) {
				t.Errorf("operation %q: %v, want %v", id, err, want)
			}
		}
		var kinds []backup.Kind
		for _, op := range c.schedulers["a"].Operations(t.Context()) {
			kinds = append(kinds, op.Kind)
		}
		if diff := cmp.Diff([]backup.Kind{backup.KindVerify, backup.KindVerify, backup.KindVerify, backup.KindCreate}, kinds); diff != "" {
			t.Errorf("operations of all nodes: %s", diff)
		}
		c.lose("a")
		if got := c.schedulers["b"].Operations(t.Context()); len(got) != 3 {
			t.Errorf("%d operations without the lost node's, want 3", len(got))
		}
		if _, err := c.schedulers["b"].Operation(t.Context(), made.ID); !errors.Is(err, backup.ErrNotNow) {
			t.Errorf("of a node that is gone: %v", err)
		}
	})
}

// If an upload conflicts with another write, the snapshot is uploaded again at once.
func TestUploadConflict(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a")
		c.store.set(func(f *faultyStore) { f.conflict = true })
		c.elect("a")
		await.True(t, "the first snapshot", func() bool { return c.uploaded.Load() == 1 })
		if failed := c.failed.Load(); failed != 0 || len(c.list()) != 1 {
			t.Errorf("%d failures, snapshots %v", failed, c.list())
		}
	})
}

// Requests that arrive during a snapshot are all served by the next snapshot. That snapshot has every change that was
// acknowledged before any of these requests.
func TestRequestsShareTheNext(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a")
		hold := make(chan struct{})
		c.store.set(func(f *faultyStore) { f.during = func() { <-hold } })
		c.elect("a")
		await.True(t, "the first upload", func() bool { return c.schedulers["a"].Status().Writing })
		c.addRows(1)
		ids := map[string]bool{}
		for range 5 {
			op, err := c.schedulers["a"].Create(t.Context(), "")
			if err != nil {
				t.Fatal(err)
			}
			ids[op.ID] = true
		}
		if len(ids) != 1 {
			t.Errorf("%d operations for five requests that wait", len(ids))
		}
		c.store.set(func(f *faultyStore) { f.during = nil })
		close(hold)
		for id := range ids {
			end := c.end("a", id)
			if _, index := c.log.Machine().Checksum(); end.Manifest == nil || end.Manifest.Index != index {
				t.Errorf("ended as %+v, the state is at %d", end, index)
			}
		}
	})
}

// A node that is stopped during an upload ends at once and leaves no snapshot.
func TestStopInAnUpload(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a")
		// Hold the upload until the stop has canceled it. Otherwise the stop could come in a later step, whose leftovers only Prune removes.
		started, canceled := make(chan struct{}), make(chan struct{})
		c.store.set(func(f *faultyStore) { f.during = sync.OnceFunc(func() { close(started); <-canceled }) })
		c.elect("a")
		<-started
		stopped := make(chan error, 1)
		go func() { stopped <- c.schedulers["a"].Stop(t.Context()) }()
		synctest.Wait()
		close(canceled)
		err := <-stopped
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if left := c.files(); len(left) > 0 {
			t.Errorf("left in the store: %s", left)
		}
		if c.failed.Load() != 0 {
			t.Error("it was counted as a failure")
		}
		if _, err := c.schedulers["a"].Create(t.Context(), ""); !errors.Is(err, backup.ErrNotNow) {
			t.Errorf("Create after the stop: %v", err)
		}
	})
}

// A former leader stops warning about its failed backup once it finds a newer backup in the store.
func TestFailureEndsWithAnothersSuccess(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a")
		c.store.set(func(f *faultyStore) { f.noManifest = true })
		c.elect("a")
		await.True(t, "a failure", func() bool { return c.failed.Load() > 0 })
		c.elect("")
		c.store.set(func(f *faultyStore) { f.noManifest = false })
		m := c.create(c.repository())
		// The node lists the store again, at the latest when it becomes the leader again.
		c.elect("a")
		await.True(t, "an end of warnings", func() bool { return len(c.schedulers["a"].Status().Problems) == 0 })
		if !slices.ContainsFunc(c.list(), func(o *backup.Manifest) bool { return o.ID == m.ID }) {
			t.Error("it is gone")
		}
	})
}

func TestRequestsOfOtherVersions(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a")
		for _, request := range []string{"", "{", `{"do":"fly"}`, `[]`} {
			if response, err := c.schedulers["a"].Handle(t.Context(), []byte(request)); err == nil {
				t.Errorf("%q was answered with %s", request, response)
			}
		}
		response, err := c.schedulers["a"].Handle(t.Context(), []byte(`{"do":"operations","new":1}`))
		if err != nil || string(response) != "{}" {
			t.Errorf("%s %v", response, err)
		}
	})
}

func TestSchedulerOptions(t *testing.T) {
	t.Parallel()
	if _, err := backup.StartScheduler(backup.SchedulerOptions{}); err == nil {
		t.Error("a keeper of nothing was started")
	}
	for _, o := range []backup.Options{{}, {Root: "file:///x", ClusterID: "x"}, {Store: &faultyStore{}, Root: "file:///x"}, {Store: &faultyStore{}, ClusterID: "x"}} {
		if _, err := backup.Open(o); err == nil {
			t.Errorf("%+v was opened", o)
		}
	}
}

// Throttling a long operation with pauses does not change its result.
func TestPaced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHarness(t)
		v := s.repository(func(o *backup.Options) { o.FullSpeed = false })
		var phases []backup.Phase
		m, err := v.Create(t.Context(), s.log.Machine(), about, func(phase backup.Phase, done, total int64) {
			if len(phases) == 0 || phases[len(phases)-1] != phase {
				phases = append(phases, phase)
			}
			if total > 0 && done > total {
				t.Errorf("%d of %d bytes", done, total)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]backup.Phase{backup.PhaseWriting, backup.PhaseChecking}, phases); diff != "" {
			t.Errorf("phases (-want +got)\n%s", diff)
		}
		if _, err := v.Verify(t.Context(), m, t.TempDir(), nil); err != nil {
			t.Error(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := v.Create(ctx, s.log.Machine(), about, nil); !errors.Is(err, context.Canceled) {
			t.Errorf("given up: %v", err)
		}
	})
}

// A failure is reported only while it lasts. The report ends when the store recovers, or when the failing node stops
// being the leader.
func TestFailuresEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a", "b")
		c.elect("a")
		await.True(t, "the first snapshot", func() bool { return len(c.list()) == 1 })
		c.store.set(func(f *faultyStore) { f.down = true })
		c.addRows(1)
		c.pass(2 * time.Hour)
		c.start("c")
		await.True(t, "a failed snapshot", func() bool { return c.failed.Load() > 0 })
		reported := func(node string) string { return healthtest.Public(c.schedulers[node].Status().Problems) }
		await.True(t, "a failed listing", func() bool { return strings.Contains(reported("c"), "can't be read") })
		c.elect("b")
		await.True(t, "the former leader to report nothing of its own", func() bool { return !strings.Contains(reported("a"), "can't be written") })
		c.store.set(func(f *faultyStore) { f.down = false })
		await.True(t, "the store to be back", func() bool { return !strings.Contains(reported("c"), "can't be read") })
	})
}
