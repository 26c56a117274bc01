package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/tick"
)

const (
	// successionInterval is how often a node looks for a successor: a cluster that was restored or recovered from this cluster.
	successionInterval = time.Second
	// predecessorMemory is how long a call from a predecessor cluster is remembered. Running nodes of that cluster call
	// again within that time.
	predecessorMemory = time.Minute
)

// succession handles a split brain between a cluster (the predecessor) and a cluster that was restored or recovered
// from it (the successor). The successor only warns. The predecessor refuses further changes, because both clusters
// would write to the same tables and delete each other's files.
type succession struct {
	machine viewer
	logger  *slog.Logger
	// met is the last successor that this process has found. recordSoon wakes watchSuccession to store it in the state.
	met        atomic.Pointer[state.Successor]
	recordSoon chan struct{}
	// seen is set once this process has learned of any successor. Until then, proposals skip the lookup of the successor in the state.
	seen atomic.Bool

	mu           sync.Mutex
	predecessors map[string]time.Time // time of the last call from each host
}

// record returns the cluster's record in this node's state; nil if it is missing or unreadable.
func (s *succession) record() *state.Cluster {
	view, err := s.machine.View()
	if err != nil {
		return nil
	}
	defer view.Close()
	rec, _, _ := view.Cluster() // a node with an unreadable state stops anyway
	return rec
}

// calledBy records a call from a host of another cluster, and reports whether that cluster is a predecessor.
func (s *succession) calledBy(clusterID, host string) bool {
	if !slices.Contains(s.record().GetPredecessors(), clusterID) {
		return false
	}
	caller := "cluster " + clusterID + " at " + host
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.predecessors[caller]) > predecessorMemory {
		s.logger.Warn("a node of the cluster from before the recovery is running; stop it", "cluster", clusterID, "host", host)
	}
	s.predecessors[caller] = time.Now()
	return true
}

// callers describes the hosts of predecessor clusters that have recently called this node.
func (s *succession) callers() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.predecessors, func(_ string, at time.Time) bool { return time.Since(at) > predecessorMemory })
	return slices.Sorted(maps.Keys(s.predecessors))
}

// meet records a successor: a cluster that names this cluster as its predecessor. If a node of the successor has responded to a call, the
// parameter address is that node's address. If the successor was found in the backup store, the address is empty.
func (s *succession) meet(clusterID, address string) {
	if s.met.Load().GetId() == clusterID || slices.Contains(s.record().GetDismissedSuccessors(), clusterID) {
		return
	}
	met := &state.Successor{Id: clusterID, Address: address}
	s.met.Store(met)
	s.seen.Store(true)
	s.logger.Error(supersededWarning(met))
	wake.One(s.recordSoon)
}

// successorIn returns the successor that is stored in the cluster record. If the record has none, successorIn falls back to the
// successor that this process has found. It returns nil if there is no such successor either, or if an operator has dismissed that
// successor with Keep.
func (s *succession) successorIn(rec *state.Cluster) *state.Successor {
	if met := s.met.Load(); rec.GetSuccessor() == nil && !slices.Contains(rec.GetDismissedSuccessors(), met.GetId()) {
		return met
	}
	return rec.GetSuccessor()
}

// successor returns the cluster that has superseded this one according to this node, or nil; see successorIn.
func (s *succession) successor() *state.Successor {
	found := s.successorIn(s.record())
	if found != nil {
		s.seen.Store(true)
	}
	return found
}

// check returns ErrSuperseded if a transaction must not be proposed because this cluster has a successor.
func (s *succession) check(tx *command.Transaction) error {
	if s.seen.Load() && !isAboutNodes(tx) && s.successor() != nil {
		return ErrSuperseded
	}
	return nil
}

// isAboutNodes reports whether a transaction writes only records of the cluster and its nodes. A superseded cluster
// still accepts such transactions, because operators need them to resolve the split brain.
func isAboutNodes(tx *command.Transaction) bool {
	return len(tx.GetWrites()) > 0 && !slices.ContainsFunc(tx.GetWrites(), func(w *command.Write) bool {
		key := w.GetPut().GetKey()
		if key == nil {
			key = w.GetDelete()
		}
		return len(key) == 0 || !slices.Contains([]state.Space{state.SpaceCluster, state.SpaceMember, state.SpaceAudit}, state.Space(key[0]))
	})
}

func supersededWarning(by *state.Successor) string {
	if by.GetAddress() == "" {
		return fmt.Sprintf(`this cluster takes no changes, because cluster %s was activated as its replacement: `+
			`if that is only a copy, stop it and run "floeberg cluster keep"; otherwise send clients there, and turn off and erase these machines`, by.GetId())
	}
	return fmt.Sprintf(`this cluster takes no changes, because cluster %s at %s was recovered from one of its nodes: `+
		`if that is a copy or has fewer changes, stop it and run "floeberg cluster keep"; otherwise send clients there, stop these nodes and run "floeberg cluster reset" on each`,
		by.GetId(), by.GetAddress())
}

// watchSuccession looks for a successor among the other clusters that gossip sees. It calls their nodes, because gossip alone does not show
// whether a cluster is a successor. Once a successor is found, watchSuccession records it in the replicated state. All nodes then know the
// successor, even after a restart.
func (n *Node) watchSuccession(ctx context.Context) {
	s := n.succession
	for {
		if s.successor() == nil {
			for id, address := range n.gossip.ForeignAddresses() {
				_, _ = n.helloClient.hello(ctx, id, address) // a successor's refusal triggers succession.meet
			}
		} else if s.record().GetSuccessor() == nil {
			if err := n.updateRecord(ctx, func(rec *state.Cluster) { rec.Successor = s.successorIn(rec) }); err != nil {
				n.logger.Debug("successor not recorded yet", "error", err)
			}
		}
		select {
		case <-tick.After(successionInterval):
		case <-s.recordSoon:
		case <-ctx.Done():
			return
		}
	}
}

// knownSuccessor returns the successor, or nil. The status and the metrics use this method, and must not block on the disk. So the method
// reads the state only if this process has already seen a successor.
func (n *Node) knownSuccessor() *state.Successor {
	if !n.succession.seen.Load() {
		return nil
	}
	return n.succession.successor()
}

// Successor returns the id of the cluster that has superseded this one; "" if there is none.
func (n *Node) Successor() string { return n.knownSuccessor().GetId() }

// SupersededBy records a successor that was found in the backup store. This cluster then refuses changes, unless Keep
// has dismissed that successor.
func (n *Node) SupersededBy(clusterID string) {
	if n.succession.successor() == nil {
		n.succession.meet(clusterID, "")
	}
}

// Predecessors describes the hosts of predecessor clusters that have called this node in the last minute. A predecessor
// is a cluster from which this one was recovered.
func (n *Node) Predecessors() []string { return n.succession.callers() }

// Keep makes this cluster accept changes again, and ignore its successor from now on. Without a successor it does
// nothing.
func (n *Node) Keep(ctx context.Context) error {
	return n.updateRecord(ctx, func(rec *state.Cluster) {
		if found := n.succession.successorIn(rec); found != nil {
			rec.Successor, rec.DismissedSuccessors = nil, append(rec.DismissedSuccessors, found.GetId())
		}
	})
}
