//go:build integration

package claims

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	adminapi "github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/admin/operate"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// The API keys. Masks and policies restrict only eve.
const admin, etl, eve, trino = "admin", "etl", "eve", "trino"

const (
	tablesPath    = "/v1/default/namespaces/n/tables"
	warehousePath = "/management/v1/warehouses/default"
	managedPath   = warehousePath + "/namespaces/n"
)

// node is a catalog node without Raft. It runs the HTTP API, the tasks and the leader's background work. These parts share one state machine
// and one warehouse directory.
type node struct {
	*apitest.Site
	handler http.Handler
	stop    func()
	// skipped is an offset that is added to the virtual time. With it, a test can jump weeks ahead without simulating weeks of the node's polling.
	skipped atomic.Int64
	// resume, if set, pauses the next purge after its first batch until the channel is closed.
	resume atomic.Pointer[chan struct{}]
}

type pausingStore struct {
	maintenance.Store
	node *node
}

func (s pausingStore) DeleteMany(ctx context.Context, locations []string) error {
	err := s.Store.DeleteMany(ctx, locations)
	if resume := s.node.resume.Swap(nil); resume != nil {
		select {
		case <-*resume:
		case <-ctx.Done():
		}
	}
	return err
}

func newNode(t *testing.T) *node {
	n := &node{Site: apitest.NewSite(t)}
	n.Log.Clock = func() uint64 { return uint64(n.now().UnixMilli()) }
	n.GiveKey(etl, authz.GroupWriter)
	n.GiveKey(eve, authz.GroupWriter)
	n.GiveKey(trino, authz.GroupWriter, authz.GroupTrustedEngine)
	n.start()
	t.Cleanup(func() { n.stop() })
	return n
}

func (n *node) now() time.Time { return time.Now().Add(time.Duration(n.skipped.Load())) }

func (n *node) check(err error) {
	n.T.Helper()
	if err != nil {
		n.T.Fatal(err)
	}
}

// start wires up the node's components as package app does. Only the state and the files survive a stop.
func (n *node) start() {
	ledger, logger, leads := n.Ledger(), slog.New(slog.DiscardHandler), func() bool { return true }
	queue := tasks.NewQueue(ledger, "n1")
	cat, err := catalog.New(catalog.Options{
		Ledger: ledger, Tasks: queue, Stores: n.Stores, Leads: leads, Logger: logger, NewUUID: uuid.NewString, DefaultWarehouse: func() string { return "default" },
	})
	n.check(err)
	purge := maintenance.Purge{Catalog: cat, Ledger: ledger, Batch: 2, Stores: func(context.Context, string) (maintenance.Store, error) { return pausingStore{n.Store, n}, nil }}
	maintain := maintenance.Maintain{
		Catalog: cat, Ledger: ledger, Workers: maintenance.NewWorkers(worker.Run, func() bool { return false }),
		OldestBackup: func(context.Context) (time.Time, error) { return time.Time{}, nil },
		Stores: func(context.Context, string) (*maintenance.Access, error) {
			return &maintenance.Access{Store: n.Store, Root: n.Root + "/default"}, nil
		},
	}
	queue.Register(purge.Kind(), maintain.Kind(), maintain.MeasureKind())
	schedule := &maintenance.Schedule{Catalog: cat, Ledger: ledger, Tasks: queue}

	policies, err := policy.New(ledger, policy.Options{ReadRestrictions: true})
	n.check(err)
	protocol, err := rest.Routes(rest.Options{Catalog: cat, History: cat.History})
	n.check(err)
	managed, err := adminapi.Routes(adminapi.Options{
		Catalog: cat, History: cat.History, Maintenance: schedule, Tasks: queue, Policies: policies, Grants: &grant.Grants{Ledger: ledger},
		Warehouses: n.Warehouses(), Search: search.New(ledger, 1<<20), Keys: &identity.Keys{}, Cluster: struct{ operate.Cluster }{},
	})
	n.check(err)
	n.handler = n.Handler(n.Options("n1"), append(protocol, managed...))

	runner, err := queue.Start(tasks.Options{Logger: logger})
	n.check(err)
	ctx, cancel := context.WithCancel(context.Background())
	var background sync.WaitGroup
	background.Go(func() { cat.History.KeepTrimming(ctx) })
	background.Go(func() { schedule.KeepScheduling(ctx, leads, logger) })
	n.stop = func() {
		cancel()
		background.Wait()
		n.check(runner.Stop(context.Background()))
		cat.Close()
	}
}

// settle lets virtual time pass until the node has nothing more to do.
func (n *node) settle() {
	for range 200 {
		before := n.Log.Index()
		if <-time.After(2500 * time.Millisecond); n.Log.Index() == before {
			return
		}
	}
	n.T.Fatal("the node keeps changing its state")
}

func (n *node) send(as, method, path string, body any) *httptest.ResponseRecorder {
	// As the CLI does, allow a rename after which a mask no longer covers the table.
	ask := apitest.Ask{As: as, Method: method, Path: path, Header: http.Header{management.LiftRestrictionsHeader: {"true"}}}
	if body != nil {
		text, err := json.Marshal(body)
		n.check(err)
		ask.Body = string(text)
	}
	return ask.Of(n.handler)
}

// must sends a request that must succeed.
func (n *node) must(as, method, path string, body any) *httptest.ResponseRecorder {
	n.T.Helper()
	w := n.send(as, method, path, body)
	if w.Code >= 300 {
		n.T.Fatalf("%s %s as %s: %d %s", method, path, as, w.Code, w.Body)
	}
	return w
}
