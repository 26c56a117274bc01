package recording

import (
	"context"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// node has a clock that only the test moves, and does its background work only in work.
type node struct {
	*recorder
	site     *apitest.Site
	root     string
	clock    atomic.Uint64
	handler  http.Handler
	onlyUUID string
	// loops are those of the leader.
	loops    []func(context.Context)
	runner   *tasks.Queue
	busy     atomic.Bool
	warnings func(context.Context) []string
}

func newNode(t *testing.T) *node {
	t.Chdir(t.TempDir())
	noError(os.Mkdir(dir, 0o700))
	n := &node{site: apitest.NewSite(t), root: "file://" + dir}
	store := succeeded(storage.Open(n.root, storage.Config{}))
	t.Cleanup(func() { noError(store.Close()) })
	n.recorder = &recorder{Log: n.site.Log, Store: store, files: map[string]bool{}}
	n.clock.Store(uint64(time.Now().UnixMilli()))
	n.Clock = n.clock.Load
	n.setWarehouse(&state.Warehouse{})

	quiet, l := slog.New(slog.DiscardHandler), ledger.New(n.recorder, ledger.Options{})
	queue := tasks.NewQueue(l, "")
	cat := n.site.Catalog(func(o *catalog.Options) {
		o.Ledger, o.Tasks, o.Logger, o.NewUUID = l, queue, quiet, n.newUUID
		o.Stores = func(context.Context, string) (metadata.Store, error) { return n.recorder, nil }
	})
	purge := maintenance.Purge{Stores: func(context.Context, string) (maintenance.Store, error) { return n.recorder, nil }}.Kind()
	maintain := maintenance.Maintain{
		Catalog: cat, Ledger: l, Workers: maintenance.NewWorkers(runWorker, func() bool { return false }),
		Stores: func(context.Context, string) (*maintenance.Access, error) {
			return &maintenance.Access{Store: n.recorder, Root: n.root}, nil
		},
	}.Kind()
	queue.Register(purge, maintain)
	n.runner = tasks.NewQueue(l, "n1")
	n.runner.Register(n.alone(purge), n.alone(maintain))
	schedule := &maintenance.Schedule{Catalog: cat, Ledger: l, Tasks: queue}
	n.loops = []func(context.Context){cat.FolderUpgrade().KeepRunning, cat.History.KeepTrimming, func(ctx context.Context) { schedule.KeepScheduling(ctx, func() bool { return true }, quiet) }}
	n.warnings = cat.SharedFolders

	routes := append(succeeded(rest.Routes(rest.Options{Catalog: cat, History: cat.History})), succeeded(management.Routes(management.Options{
		Catalog: cat, History: cat.History, Maintenance: schedule, Tasks: queue, Cluster: struct{ management.Cluster }{}, Warehouses: n.site.Warehouses(), Search: search.New(l, 1<<20),
		Grants: &grant.Grants{Ledger: l}, Policies: succeeded(policy.New(l, policy.Options{})), Keys: succeeded(identity.NewKeys(l, authn.MintKey)),
	}))...)
	opts := n.site.Options("n1")
	opts.Moments = cat.History
	n.handler = n.site.Handler(opts, routes)
	return n
}

// runWorker lets the janitor delete old metadata files before the worker goes on, because the worker may list them.
func runWorker(ctx context.Context, node worker.Node) error {
	return worker.Run(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
		defer synctest.Wait()
		return node(ctx, c)
	})
}

// alone makes the tasks of a kind wait for the end of the previous task.
func (n *node) alone(kind tasks.Kind) tasks.Kind {
	run := kind.Run
	kind.Takes = func(time.Duration) bool { return !n.busy.Load() }
	kind.Run = func(ctx context.Context, attempt *tasks.Attempt) error {
		n.busy.Store(true)
		return run(ctx, attempt)
	}
	return kind
}

func (n *node) newUUID() string {
	if n.onlyUUID != "" {
		return n.onlyUUID
	}
	return uuid.NewString()
}

// withOneUUID runs a request that writes several files side by side, so that their names don't depend on the order.
func (n *node) withOneUUID(request func()) {
	n.onlyUUID = uuid.NewString()
	request()
	n.onlyUUID = ""
}

func (n *node) setWarehouse(w *state.Warehouse) {
	w.Name, w.Root = "default", n.root
	n.site.Log.Put(n.site.T, state.WarehouseKey(w.Name), w)
}

// work runs the leader's loops, one after the other, and then the tasks that are due.
func (n *node) work() {
	n.noteFiles()
	for _, loop := range n.loops {
		ctx, cancel := context.WithTimeout(context.Background(), 2600*time.Millisecond)
		loop(ctx)
		cancel()
	}
	runner := succeeded(n.runner.Start(tasks.Options{Logger: slog.New(slog.DiscardHandler), RunEnded: func(tasks.Result, time.Duration) { n.busy.Store(false) }}))
	<-time.After(30 * time.Second)
	noError(runner.Stop(context.Background()))
	n.noteFiles()
}
