package tasks_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"go.uber.org/goleak"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const lease = 15 * time.Second

// site is a cluster: one real state machine for all its nodes.
type site struct {
	t   *testing.T
	log ledgertest.Log
}

// inSite runs a test with a new cluster of the current version, in virtual time.
func inSite(t *testing.T, test func(*testing.T, *site)) {
	t.Helper()
	inSiteAt(t, command.NewestVersion, test)
}

// inSiteAt runs a test in virtual time, with a new cluster that uses the given command version.
func inSiteAt(t *testing.T, version uint32, test func(*testing.T, *site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t, &site{t: t, log: ledgertest.NewLogAt(t, version)}) })
}

// node is a node of a site.
type node struct {
	ledgertest.Log
	t     *testing.T
	queue *tasks.Queue
	// keysRead counts the keys that the node reads from the state. runs counts the node's attempts to run a task.
	keysRead, runs atomic.Int64
	// cutOff blocks the node's proposals from reaching the log.
	cutOff atomic.Bool

	mu     sync.Mutex
	logged bytes.Buffer
}

// node returns a node whose runner is not started.
func (s *site) node(name string, kinds ...tasks.Kind) *node {
	n := &node{Log: s.log, t: s.t}
	n.queue = tasks.NewQueue(ledger.New(n, ledger.Options{}), name)
	n.queue.Register(kinds...)
	return n
}

// start starts the node's runner. The runner is stopped when the test ends.
func (n *node) start() *node {
	n.t.Helper()
	r, err := n.queue.Start(tasks.Options{
		Logger:   slog.New(slog.NewTextHandler(n, &slog.HandlerOptions{Level: slog.LevelWarn})),
		RunEnded: func(tasks.Result, time.Duration) { n.runs.Add(1) },
	})
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() {
		if err := r.Stop(context.Background()); err != nil {
			n.t.Error(err)
		}
	})
	return n
}

func (n *node) Write(line []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.logged.Write(line)
}

func (n *node) warnings() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.logged.String()
}

func (n *node) Propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	if n.cutOff.Load() {
		return command.Result{}, cluster.ErrUnavailable
	}
	return n.Log.Propose(ctx, tx)
}

func (n *node) View(context.Context, cluster.Consistency, time.Duration) (*state.View, error) {
	v, err := n.State()
	if err == nil {
		v.Reader = countingReader{v.Reader, &n.keysRead}
	}
	return v, err
}

type countingReader struct {
	state.Reader
	keys *atomic.Int64
}

func (r countingReader) Get(key []byte) (state.Value, bool, error) {
	r.keys.Add(1)
	return r.Reader.Get(key)
}

func (r countingReader) Scan(keys state.KeyRange, fn func([]byte, state.Value) bool) error {
	return r.Reader.Scan(keys, func(key []byte, value state.Value) bool {
		r.keys.Add(1)
		return fn(key, value)
	})
}

// kind returns the kind "test".
func kind(run func(context.Context, *tasks.Attempt) error) tasks.Kind {
	return tasks.Kind{Name: "test", Run: run}
}

// quick is a kind whose tasks succeed at once.
var quick = kind(func(context.Context, *tasks.Attempt) error { return nil })

// add creates tasks in one transaction, and returns the id of the last one.
func (n *node) add(records ...*state.Task) string {
	n.t.Helper()
	_, err := ledger.New(n.Log, ledger.Options{}).Transact(n.t.Context(), ledger.Change{}.On([]byte("test")), func(_ context.Context, p *ledger.Plan) error {
		for _, task := range records {
			if err := n.queue.Add(p, task); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		n.t.Fatal(err)
	}
	return idOf(records[len(records)-1])
}

func idOf(task *state.Task) string { return uuid.UUID(task.Id).String() }

// dueIn returns a task of the kind "test". It is due at once if d is 0.
func dueIn(d time.Duration) *state.Task {
	if d == 0 {
		return &state.Task{Kind: "test"}
	}
	return &state.Task{Kind: "test", RetryMs: inMs(d)}
}

func inMs(d time.Duration) uint64 { return uint64(time.Now().Add(d).UnixMilli()) }

func (s *site) task(id string) *tasks.Info {
	s.t.Helper()
	info, err := s.node("").queue.Get(s.t.Context(), ledger.Read{}, id)
	if err != nil {
		s.t.Fatal(err)
	}
	return info
}

func (s *site) await(id string, holds func(*tasks.Info) bool) (last *tasks.Info) {
	s.t.Helper()
	await.Success(s.t, "a task", func() error {
		if last = s.task(id); !holds(last) {
			return fmt.Errorf("it is %+v", last)
		}
		return nil
	})
	return last
}

func done(i *tasks.Info) bool { return i.Status == tasks.Done }

// entries returns the number of entries in the index.
func (s *site) entries() int {
	s.t.Helper()
	v, err := s.log.State()
	if err != nil {
		s.t.Fatal(err)
	}
	defer v.Close()
	n, err := v.Count(s.t.Context(), state.SpaceRange(state.SpaceTaskDue))
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

// change writes a key that is unrelated to tasks. Tests need such a write because replicated time advances only with new log entries.
func (s *site) change() { s.log.PutBytes(s.t, state.WarehousesChangedKey(), nil) }
