package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// HandOver marks the node as not ready, and transfers leadership if it leads. The node still serves and forwards requests, so
// that requests in flight can finish. Shutdown calls HandOver.
func (n *Node) HandOver(ctx context.Context) {
	n.draining.Store(true)
	resigned := n.consensus.resigned.Next()
	if !n.consensus.isLeader() || n.handover.isOnlyVoter() || n.store.EndedRaft() {
		// There is no leadership to transfer, or file damage has stopped raft. If raft has stopped, a transfer would block forever.
		return
	}
	// Cancel the transfer if this node resigns because its disk hangs: raft does not respond while it waits for the
	// disk.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-resigned:
			cancel()
		case <-ctx.Done():
		}
	}()
	// Warn only if this node still leads, because a transfer that has timed out may have succeeded anyway.
	if err := n.handover.handOver(ctx, ""); err != nil && n.consensus.isLeader() {
		n.logger.Warn("leadership not handed over; the others will elect a leader when this node stops", "error", err)
	}
}

// Shutdown hands leadership over, then stops everything. The state machine stays open:
// the caller closes it. Further calls return the result of the first.
func (n *Node) Shutdown(ctx context.Context) error {
	n.shutdown.Do(func() {
		n.HandOver(ctx)
		done := make(chan error, 1)
		go func() { done <- n.stop() }()
		select {
		case n.shutdownBy = <-done:
		case <-ctx.Done():
			n.shutdownBy = fmt.Errorf("cluster: shutdown: %w", ctx.Err())
		}
	})
	return n.shutdownBy
}

// Abort stops everything at once: it neither hands over its work nor informs other nodes.
func (n *Node) Abort() error {
	n.draining.Store(true)
	n.shutdown.Do(func() {
		n.gossip.Abandon()
		n.port.Close()
		n.shutdownBy = n.stop()
	})
	return n.shutdownBy
}

// stop stops the components in reverse dependency order. After a failed start, some of them are nil.
func (n *Node) stop() error {
	n.cancel()
	var errs []error
	if n.gossip != nil {
		errs = append(errs, n.gossip.Close())
	}
	if n.readIndexes != nil {
		n.readIndexes.close()
		n.proposals.forwarder.close()
	}
	if n.raft != nil {
		n.store.Release()
		// Stop raft before closing the coalescer, which waits until raft has completed the pending proposals.
		stopped := n.raft.Shutdown()
		n.transport.Resign(n.raft.CurrentTerm()) // otherwise heartbeats would continue while raft waits for the disk
		errs = append(errs, stopped.Error(), n.transport.Close())
		close(n.consensus.raftEnded)
		n.transport.CloseStreams()
	} else if n.transport != nil {
		errs = append(errs, n.transport.Close())
	}
	if n.proposals != nil {
		n.proposals.coalescer.close()
	}
	n.consensus.leaderChanged.Changed()
	if n.calls != nil {
		n.calls.Close()
	}
	if n.port != nil {
		n.port.Close()
		n.caller.Close()
	}
	n.background.Wait()
	if n.calls != nil {
		n.memory.save() // raft may have applied entries since the background goroutines ended
	}
	if n.store != nil {
		errs = append(errs, n.store.Close())
	}
	return errors.Join(errs...)
}

// closeDeadline bounds Close.
const closeDeadline = 10 * time.Second

// Close shuts the node down as Shutdown does, with a timeout of closeDeadline.
func (n *Node) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeDeadline)
	defer cancel()
	return n.Shutdown(ctx)
}
