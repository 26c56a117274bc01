package cluster

import (
	"bytes"
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// updateRecord changes the cluster's record (state.Cluster), and waits until this node has applied the change. It retries after a conflict, so
// it may call the callback several times.
func (n *Node) updateRecord(ctx context.Context, change func(*state.Cluster)) error {
	ctx, cancel := n.life.withDeadline(ctx)
	defer cancel()
	for {
		tx, err := n.planRecord(ctx, change)
		if err != nil || tx == nil {
			return err
		}
		result, err := n.ProposeAtAnyVersion(ctx, tx)
		if err != nil {
			return err
		}
		if result.Outcome == command.Applied {
			return n.WaitApplied(ctx, result.Index)
		}
	}
}

// planRecord returns the transaction for a change of the cluster's record; nil if it changes nothing.
func (n *Node) planRecord(ctx context.Context, change func(*state.Cluster)) (*command.Transaction, error) {
	view, err := n.View(ctx, Linearizable, 0)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	was, ok, err := view.Get(state.ClusterKey())
	if err != nil || !ok {
		return nil, err
	}
	rec := &state.Cluster{}
	if err := state.Decode(was, rec); err != nil {
		return nil, err
	}
	change(rec)
	value, err := state.Encode(rec)
	if err != nil || bytes.Equal(value, was.Data) {
		return nil, err
	}
	return &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(state.ClusterKey(), was.Revision)},
		Writes:        []*command.Write{command.PutValue(state.ClusterKey(), value)},
	}, nil
}
