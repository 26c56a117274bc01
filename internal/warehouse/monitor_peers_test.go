package warehouse_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// withLostNode is a cluster of one Monitor, and a node that is down.
type withLostNode struct{ oneNode }

func (*withLostNode) Nodes() []string { return []string{"n1", "lost"} }

func (n *withLostNode) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	if node == "lost" {
		return nil, errors.New("connection refused")
	}
	return n.oneNode.Ask(ctx, node, request)
}

// No time passes in this test, so each check starts because of the request and not because of the Monitor's timer.
func TestProblemsOfANewWarehouse(t *testing.T) {
	site, dir := apitest.NewSite(t), t.TempDir()
	if err := os.WriteFile(dir+"/file", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	stores := site.WarehouseStores()
	// The log needs the real clock, so this goroutine writes the records from outside of the synctest bubble.
	roots, written := make(chan string), make(chan bool)
	defer close(roots)
	go func() {
		defer close(written)
		for root := range roots {
			site.Log.Put(t, state.WarehouseKey("x"), &state.Warehouse{Name: "x", Root: "file://" + root})
			written <- true
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		node := &withLostNode{}
		node.monitor = warehouse.NewMonitor(warehouse.MonitorOptions{
			Stores: stores, NewID: func() [16]byte { return uuid.New() }, Peers: node, Logger: slog.New(slog.DiscardHandler),
		})
		go node.monitor.Run(t.Context())
		want := func(want string) {
			t.Helper()
			synctest.Wait()
			of := node.monitor.ProblemsOf(t.Context(), "x")
			got := fmt.Sprintf("failing %d, checking %v, unknown %v", len(of.Failing), of.Checking, of.Unknown)
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			synctest.Wait()
		}
		const checking = "failing 0, checking [n1], unknown [lost]"
		want(checking) // the node has not applied the change yet
		roots <- dir + "/wh"
		<-written
		want(checking)
		want("failing 0, checking [], unknown [lost]")
		roots <- dir + "/file"
		<-written
		want(checking)
		want("failing 1, checking [], unknown [lost]")
	})
}
