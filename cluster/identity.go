package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// identity knows the id of this node's cluster, which is part of the replicated state.
type identity struct {
	machine interface {
		applier
		viewer
	}
	logger *slog.Logger
	known  atomic.Pointer[string]
}

// clusterID returns the cluster's id; "" if it has none yet.
func (i *identity) clusterID() string {
	if id := i.known.Load(); id != nil {
		return *id
	}
	return ""
}

// learn reads the cluster's id from this node's state, if it is there.
func (i *identity) learn() error {
	view, err := i.machine.View()
	if err != nil {
		return fmt.Errorf("cluster: read the cluster's id: %w", err)
	}
	defer view.Close()
	rec, ok, err := view.Cluster()
	if err != nil {
		return fmt.Errorf("cluster: read the cluster's id: %w", err)
	}
	if id := rec.GetId(); ok && id != "" {
		i.known.Store(&id)
		i.logger.Info("node belongs to a cluster", "cluster", id)
	}
	return nil
}

// watch learns the cluster's id as soon as it is in the state, and then calls learned.
func (i *identity) watch(ctx context.Context, learned func()) {
	for i.clusterID() == "" {
		index, _ := i.machine.Applied()
		if err := i.learn(); err != nil {
			i.logger.Error("reading the cluster's id failed", "error", err)
			return
		}
		if i.clusterID() != "" {
			learned()
			return
		}
		if err := i.machine.WaitApplied(ctx, index+1); err != nil {
			return // the node is being shut down
		}
	}
}

// create gives a new cluster its id. The precondition makes this happen once,
// however many leaders try.
func (i *identity) create(ctx context.Context, nowMs func() uint64, propose proposeFunc) {
	if i.clusterID() != "" {
		return
	}
	value, err := state.Encode(&state.Cluster{Id: uuid.NewString(), CreatedMs: nowMs()})
	if err != nil {
		i.logger.Error("encoding the cluster's id failed", "error", err)
		return
	}
	_, err = propose(ctx, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyAbsent(state.ClusterKey())},
		Writes:        []*command.Write{command.PutValue(state.ClusterKey(), value)},
	})
	if err != nil {
		i.logger.Warn("the cluster has no id yet; the next leader will retry", "error", err)
	}
}

// belonging gives Node and its exported parts the same two methods.
type belonging struct {
	clusterID func() string
	inCluster func() bool
}

// ClusterID returns the cluster's id; "" if it has none yet.
func (b belonging) ClusterID() string { return b.clusterID() }

// InCluster reports whether this node belongs to a cluster, as far as it knows.
func (b belonging) InCluster() bool { return b.inCluster() }
