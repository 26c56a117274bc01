package warehouse_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

// oneNode is a cluster of one Monitor.
type oneNode struct{ monitor *warehouse.Monitor }

func (*oneNode) Nodes() []string { return []string{"n1"} }

func (n *oneNode) Ask(ctx context.Context, _ string, request []byte) ([]byte, error) {
	return n.monitor.Handle(ctx, request)
}

// A store that refuses requests is reported with its warehouse's name, and checked again once a minute. A store that
// works is checked again after a write or a ping has failed.
func TestMonitor(t *testing.T) {
	site := apitest.NewSite(t)
	path := t.TempDir() + "/wh"
	site.Log.Put(t, state.WarehouseKey("x"), &state.Warehouse{Name: "x", Root: "file://" + path})
	breakStore := func() {
		t.Helper()
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil { // a file in place of the folder
			t.Fatal(err)
		}
	}
	repairStore := func() {
		t.Helper()
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	stores := site.WarehouseStores()
	synctest.Test(t, func(t *testing.T) {
		node := &oneNode{}
		node.monitor = warehouse.NewMonitor(warehouse.MonitorOptions{
			Stores: stores, NewID: func() [16]byte { return uuid.New() }, Peers: node, Logger: slog.New(slog.DiscardHandler),
		})
		after := func(d time.Duration, reported bool) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			outages := node.monitor.Outages("n1")
			problems, hint := fmt.Sprint(outages), healthtest.Public(outages)
			if strings.Contains(problems, "store-fails: node n1 can't use the store of warehouse x: ") != reported || (hint != "") != reported {
				t.Errorf("after %s: problems %q, hint %q; want some: %v", d, problems, hint, reported)
			}
			if reported && outages[0].Warehouse != "x" {
				t.Errorf("the problem names the warehouse %q", outages[0].Warehouse)
			}
			of := node.monitor.ProblemsOf(t.Context(), "x").Failing
			if (of["n1"] != "") != reported || len(node.monitor.ProblemsOf(t.Context(), "y").Failing) > 0 {
				t.Errorf("after %s: problems of x: %v; want some: %v", d, of, reported)
			}
			if strings.Contains(hint, "x:") || strings.Contains(hint, path) {
				t.Errorf("the hint has names: %s", hint)
			}
		}
		breakStore()
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { defer close(ended); node.monitor.Run(ctx) }()
		after(time.Second, true)
		repairStore()
		after(50*time.Second, true) // it is checked once a minute
		after(15*time.Second, false)
		if left, err := os.ReadDir(path); err != nil || len(left) > 0 {
			t.Errorf("the check leaves %v, %v", left, err)
		}

		store, err := stores.Of(t.Context(), "x")
		if err != nil {
			t.Fatal(err)
		}
		breakStore()
		if err := store.Put(t.Context(), "file://"+path+"/a/b", []byte("x")); err == nil {
			t.Error("a write into the broken store succeeds")
		}
		after(3*time.Second, true) // before the next ping
		repairStore()
		after(10*time.Minute, false)
		breakStore()
		after(13*time.Second, true) // nobody writes
		cancel()
		<-ended
	})
}

// An upgraded cluster may already use a store that ignores case in policies. Commits still work there, so the alert for an outage must not fire.
func TestStoreThatIgnoresCaseIsOnlyAWarning(t *testing.T) {
	t.Parallel()
	y, store := newYard(t), newFakeS3(t, "k")
	q := store.bucket("w", "k")
	q.STS.Endpoint, store.sts = store.URL, "limits"
	y.create(q)
	store.sts = "any case"
	node := &oneNode{}
	node.monitor = warehouse.NewMonitor(warehouse.MonitorOptions{
		Stores: y.site.WarehouseStores(), NewID: func() [16]byte { return uuid.New() }, Peers: node, Logger: slog.New(slog.DiscardHandler),
	})
	ended := make(chan struct{})
	go func() { defer close(ended); node.monitor.Run(t.Context()) }()
	t.Cleanup(func() { <-ended })
	await.Success(t, "the warning", func() error {
		if problems := fmt.Sprint(node.monitor.UnsafeStores()); !strings.Contains(problems, "store-ignores-case: warehouse w") {
			return fmt.Errorf("the problems are %q", problems)
		}
		return nil
	})
	if outage := node.monitor.ProblemsOf(t.Context(), "w").Failing; len(outage) > 0 {
		t.Errorf("an outage is reported: %v", outage)
	}
	store.mu.Lock()
	store.sts = "limits"
	store.mu.Unlock()
	fixed := time.Now()
	await.True(t, "the warning to end", func() bool { return node.monitor.CheckedSince("w", fixed) && len(node.monitor.UnsafeStores()) == 0 })
}
