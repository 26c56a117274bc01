package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// handOverTries is how often a leader tries to hand over: under load, the successor
// may not catch up in time.
const handOverTries = 3

// handover hands this node's leadership to another voter.
type handover struct {
	self string
	// timeout bounds the status requests to the voters that could lead.
	timeout time.Duration
	raft    interface {
		State() raft.RaftState
		LeadershipTransferToServer(id raft.ServerID, address raft.ServerAddress) raft.Future
	}
	list   func() []Peer
	status func(ctx context.Context, id, address string) (*StatusResponse, error)
	// setHandingOver marks the beginning and the end of a transfer in the transport.
	setHandingOver func(bool)
}

// handOver hands leadership to a voter, to any if id is empty. It tries more than once.
func (h *handover) handOver(ctx context.Context, id string) (err error) {
	for range handOverTries {
		if err = h.handOverOnce(ctx, id); err == nil || ctx.Err() != nil || h.raft.State() != raft.Leader {
			break
		}
	}
	return err
}

// handOverOnce must be called on the leader. It asks the successor for its status
// first: during a transfer raft refuses all writes, and a transfer to a node that is
// down takes long. Raft's own choice depends on what it sent last, which does not say
// whether the node is up.
func (h *handover) handOverOnce(ctx context.Context, id string) error {
	to, err := h.successor(ctx, id)
	if err != nil {
		return err
	}
	h.setHandingOver(true)
	future := h.raft.LeadershipTransferToServer(raft.ServerID(to.ID), raft.ServerAddress(to.Cluster))
	done := make(chan error, 1)
	go func() { // raft bounds it by the election timeout
		err := future.Error()
		h.setHandingOver(false)
		done <- err
	}()
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("cluster: leadership was not handed over: %w", err)
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// successor returns the voter that is to lead next: the named one, or the one that has
// applied most.
func (h *handover) successor(ctx context.Context, id string) (Peer, error) {
	ctx, cancel := context.WithTimeout(ctx, h.timeout)
	defer cancel()
	voters := slices.DeleteFunc(h.list(), func(p Peer) bool {
		return !p.Voter || p.ID == h.self || id != "" && p.ID != id
	})
	if len(voters) == 0 {
		return Peer{}, fmt.Errorf("%w among the other voters: %q", ErrNoSuchNode, id)
	}
	statuses := fromEach(voters, func(p Peer) memberStatus {
		status, err := h.status(ctx, p.ID, p.Cluster)
		return memberStatus{status: status, err: err}
	})
	best := -1
	for i, s := range statuses {
		if s.err == nil && s.status.GetDiskProblem() != "" {
			statuses[i].err = fmt.Errorf("%s: %s", voters[i].ID, s.status.GetDiskProblem())
			continue
		}
		if s.err == nil && (best < 0 || s.status.GetAppliedIndex() > statuses[best].status.GetAppliedIndex()) {
			best = i
		}
	}
	if best < 0 {
		return Peer{}, fmt.Errorf("cluster: nobody can take over the leadership: %w", statuses[0].err)
	}
	return voters[best], nil
}

// isOnlyVoter reports whether no other node votes.
func (h *handover) isOnlyVoter() bool {
	return !slices.ContainsFunc(h.list(), func(p Peer) bool { return p.Voter && p.ID != h.self })
}
