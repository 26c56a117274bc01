package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
)

// errForming is returned with ErrUnavailable until a new cluster has its id.
var errForming = errors.New("the cluster is being created")

// CheckWritable returns ErrUnavailable if this binary must not change the view's data. The cause is ErrUpgradeRequired, unless the cluster
// is new: it begins at the first command version too, but raises the version before it creates its id.
func CheckWritable(v *state.View) error {
	if v.CommandVersion >= command.OldestWritten {
		return nil
	}
	if _, hasID, err := v.Cluster(); err == nil && !hasID {
		return fmt.Errorf("%w: %w", ErrUnavailable, errForming)
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, ErrUpgradeRequired)
}

// Writable reports whether this node's state is new enough for this binary to change it.
func (n *Node) Writable() bool { return commandVersion(n.machine) >= command.OldestWritten }

// awaitWritable is CheckWritable for the cluster's current state. It waits while a new cluster forms.
func (n *Node) awaitWritable(ctx context.Context) error {
	if n.Writable() {
		return nil
	}
	ctx, cancel := n.life.withDeadline(ctx)
	defer cancel()
	for {
		view, err := n.View(ctx, Linearizable, 0)
		if err != nil {
			return err
		}
		err = CheckWritable(view)
		next := view.Index + 1
		view.Close()
		if !errors.Is(err, errForming) {
			return err
		}
		if err := n.WaitApplied(ctx, next); err != nil {
			return err
		}
	}
}

// UpgradeProblems returns a problem while this node refuses changes because of old data. The result of Node.Overview includes it too.
func (n *Node) UpgradeProblems() []health.Problem {
	view, err := n.machine.View()
	if err != nil {
		return nil // the node is stopping
	}
	defer view.Close()
	if !n.catchUp.done.Load() || !errors.Is(CheckWritable(view), ErrUpgradeRequired) {
		return nil
	}
	text := ErrUpgradeRequired.Error()
	return []health.Problem{kindUpgradeRequired.Problemf("%s", text).WithPublic(text)}
}
