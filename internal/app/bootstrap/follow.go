package bootstrap

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/install/check"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// WatchService is the name of the service that Watch.Handle serves.
const WatchService = "setup"

const (
	watchInterval = 2 * time.Second
	moveTimeout   = 3 * time.Second
)

// Watch reports settings that don't have the intended effect. If an operator corrects --warehouse while the default warehouse is
// still empty, Watch also moves the warehouse to the new location. The move requires the same --warehouse on all members, so that
// nodes with different values can't move the warehouse back and forth.
type Watch struct {
	Setup      *Setup
	Warehouses *warehouse.Warehouses
	Peers      peers.Peers

	misplaced atomic.Value // why the default warehouse is not at --warehouse, a string
}

type watchResponse struct {
	// Root is empty if the node has no --warehouse.
	Root string `json:"Root"`
}

// misplaced reports whether --warehouse is set, and is not the root of rec.
func (s *Setup) misplaced(rec *state.Warehouse) bool {
	return s.Config.HasWarehouse() && rec.GetRoot() != s.root
}

// Run repeatedly compares --warehouse with the default warehouse's stored location, until ctx ends. One comparison is not enough, because a
// restore can change the stored location at any time.
func (w *Watch) Run(ctx context.Context) {
	for before := ""; ; {
		problem := w.follow(ctx)
		if problem != "" && problem != before && ctx.Err() == nil {
			w.Setup.Logger.Warn("the default warehouse does not follow --warehouse", "problem", problem)
		}
		before = problem
		w.misplaced.Store(problem)
		w.Setup.moving.Store(false)
		if !backoff.Sleep(ctx, tick.Next(watchInterval)) {
			return
		}
	}
}

// follow moves the warehouse if it is misplaced. It returns a description of any remaining problem.
func (w *Watch) follow(ctx context.Context) string {
	s := w.Setup
	v, err := s.Ledger.Local()
	if err != nil {
		return ""
	}
	rec, _ := s.findWarehouse(v) // Setup reports an unreadable state.
	drill, _ := v.IsDrill()
	v.Close()
	if rec == nil || drill || !s.misplaced(rec) {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, moveTimeout)
	defer cancel()
	if err := w.Warehouses.MoveEmpty(ctx, rec.Name, s.root, w.agreed); err != nil {
		return fmt.Sprintf("--warehouse is %s, but warehouse %s keeps its tables in %s: %s", s.root, rec.Name, rec.Root, ledger.MessageOf(err))
	}
	s.Logger.Info("the empty default warehouse follows --warehouse", "warehouse", rec.Name, "from", rec.Root, "root", s.root)
	return ""
}

func (w *Watch) agreed(ctx context.Context) error {
	members := w.Peers.Nodes()
	if len(members) == 0 {
		return ledger.Refuse(ledger.KindWarehouseRefused, "this node does not know the members yet")
	}
	for _, reply := range peers.Ask[watchResponse](ctx, moveTimeout/2, w.Peers, members, nil) {
		if reply.Response.Root != w.Setup.root {
			return ledger.Refuse(ledger.KindWarehouseRefused, "it moves when all members agree; start node %s with this --warehouse and this version", reply.Node)
		}
	}
	return nil
}

// Misplaced returns why the default warehouse is not at this node's --warehouse, or "".
func (w *Watch) Misplaced() string {
	problem, _ := w.misplaced.Load().(string)
	return problem
}

// Handle responds to a request from a node's Watch.
func (w *Watch) Handle(context.Context, []byte) ([]byte, error) {
	var response watchResponse
	if w.Setup.Config.HasWarehouse() {
		response.Root = w.Setup.root
	}
	return json.Marshal(response)
}

var (
	kindMisplaced = health.Register(health.Kind{
		Code: "warehouse-misplaced", Severity: health.Warning,
		Summary: "The default warehouse is not at its configured location",
		Runbook: "storage.md#correct-the-first-warehouse",
	})
	kindCertificate = health.Register(health.Kind{
		Code: "certificate-wrong-ca", Severity: health.Warning,
		Summary: "The proxies refuse a node, because another CA has signed its certificate",
		Runbook: "security.md#use-your-companys-certificate",
	})
)

// WarehouseProblems returns a problem if the default warehouse is not at this node's --warehouse.
func (w *Watch) WarehouseProblems() []health.Problem {
	reason := w.Misplaced()
	if reason == "" {
		return nil
	}
	problem := kindMisplaced.Problemf("%s: %s", w.Setup.Config.NodeID, reason)
	return []health.Problem{problem.WithPublic("the default warehouse is not at --warehouse: floeberg cluster status says why")}
}

// CertificateProblems is a health.Check for the certificate that this node presents to clients.
func (w *Watch) CertificateProblems(context.Context) ([]health.Problem, error) {
	found := check.Certificate(w.Setup.Config, check.HAProxyFile)
	if !check.Failed(found) {
		return nil, nil
	}
	return kindCertificate.Problems(w.Setup.Config.NodeID + ": " + found[0].String()), nil
}
