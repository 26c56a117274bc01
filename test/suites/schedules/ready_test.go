//go:build integration

package schedules

import (
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/backoff"
)

// These constants limit how long a node may say that it is ready while it can't serve. A node with a bad disk keeps its
// role for longer if the other nodes need it for a quorum.
const (
	settlingTime        = 5 * time.Second
	settlingWithBadDisk = 20 * time.Second
)

// checkReadyServes checks each node that reports that it is ready. As long as the node stays ready, it must serve a linearizable read. If
// mustWrite is true for the node, it must also serve a write. The schedule takes no further step during the check.
func (r *run) checkReadyServes() {
	for _, n := range r.matching(isReady) {
		p := n.process
		r.checkServes(n, "read", isReady, func(ctx context.Context) error {
			_, err := p.read(ctx, cluster.Linearizable)
			return err
		})
		r.checkServes(n, "write", r.mustWrite, func(ctx context.Context) error { return p.propose(ctx, 0) })
	}
}

// mustWrite reports whether a node must serve writes. A ready node promises only to serve reads. Writes also need a quorum of voters with
// working disks.
func (r *run) mustWrite(n *node) bool {
	writes := func(voter *node) bool {
		// After a recovery, a voter may be ready in another cluster.
		return isReady(voter) && !voter.badDisk && voter.process.node.ClusterID() == n.process.node.ClusterID()
	}
	knowsSuccessor := func(other *node) bool {
		return isRunning(other) && other.process.node.Successor() != "" && other.process.node.ClusterID() == n.process.node.ClusterID()
	}
	return isReady(n) && !slices.ContainsFunc(r.nodes, knowsSuccessor) && (!slices.ContainsFunc(r.nodes, hasBadDisk) || r.hasMajority(n, writes))
}

// checkServes retries a request until it succeeds, or the node no longer promises to serve it.
func (r *run) checkServes(n *node, what string, promises func(*node) bool, request func(context.Context) error) {
	if !promises(n) || r.model.currentTimeline() == nil {
		return
	}
	limit := settlingTime
	if slices.ContainsFunc(r.nodes, hasBadDisk) {
		limit = settlingWithBadDisk
	}
	ctx, cancel := context.WithCancel(n.process.ctx)
	defer cancel()
	served := make(chan struct{})
	n.process.clients.Go(func() {
		for ctx.Err() == nil {
			if request(ctx) == nil {
				close(served)
				return
			}
			backoff.Sleep(ctx, 100*time.Millisecond)
		}
	})
	for began := time.Now(); promises(n); r.pause(0) {
		if time.Since(began) > limit {
			r.fatalf("%s has been ready for %s, and has not served a %s", n, limit, what)
		}
		select {
		case <-served:
			totals.add("request served by a ready node")
			return
		case <-time.After(50 * time.Millisecond):
		}
	}
}
