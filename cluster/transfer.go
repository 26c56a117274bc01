package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// handOverTries is how many times a leader tries to transfer leadership. Under load, the successor may not catch up in time at
// the first attempt.
const handOverTries = 3

// handover hands this node's leadership to another voter.
type handover struct {
	self string
	// timeout limits each status request to a possible successor. It also limits the wait until a successor has the whole log.
	timeout time.Duration
	raft    interface {
		State() raft.RaftState
		LastIndex() uint64
		LeadershipTransferToServer(id raft.ServerID, address raft.ServerAddress) raft.Future
	}
	list   func() []Peer
	status func(ctx context.Context, id, address string) (*StatusResponse, error)
	// setHandingOver marks the beginning and the end of a transfer in the transport.
	setHandingOver func(bool)
}

// handOver transfers leadership to the voter id, or to any voter if id is empty. It makes up to handOverTries attempts.
func (h *handover) handOver(ctx context.Context, id string) (err error) {
	for range handOverTries {
		if err = h.handOverOnce(ctx, id); err == nil || ctx.Err() != nil || h.raft.State() != raft.Leader {
			break
		}
	}
	return err
}

// handOverOnce makes one attempt to transfer leadership, and must be called on the leader.
//
// Raft refuses all writes during a transfer, and a transfer to a node that is down takes long. So handOverOnce chooses the successor itself,
// and first checks that the successor responds to a status request. Raft could choose a node that is down, because raft considers only which
// entries it last sent to each node.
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

// successor returns the voter that is to lead next. If id is set, successor considers only the voter with that id. Otherwise it picks the
// first voter that has the whole log.
func (h *handover) successor(ctx context.Context, id string) (Peer, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	voters := slices.DeleteFunc(h.list(), func(p Peer) bool {
		return !p.Voter || p.ID == h.self || id != "" && p.ID != id
	})
	if len(voters) == 0 {
		return Peer{}, fmt.Errorf("%w among the other voters: %q", ErrNoSuchNode, id)
	}
	last := h.raft.LastIndex()
	errs := fromEach(voters, func(p Peer) error {
		err := h.awaitFit(ctx, p, last)
		if err == nil {
			cancel()
		}
		return err
	})
	if fit := slices.Index(errs, nil); fit >= 0 {
		return voters[fit], nil
	}
	return Peer{}, fmt.Errorf("cluster: nobody can take over the leadership: %w", errs[0])
}

// fitPoll is the pause between two status requests to a successor.
const fitPoll = 5 * time.Millisecond

// awaitFit waits briefly until voter p has committed the log up to the given index. This shows that replication to p works. If replication is
// broken, a repeated transfer blocks in raft until replication works again. Raft refuses all writes during that time.
func (h *handover) awaitFit(ctx context.Context, p Peer, index uint64) error {
	for began := time.Now(); ; backoff.Sleep(ctx, fitPoll) {
		asked, cancel := context.WithTimeout(ctx, h.timeout)
		status, err := h.status(asked, p.ID, p.Cluster)
		cancel()
		switch {
		case err != nil:
			return err
		case status.GetDiskProblem() != "":
			return fmt.Errorf("%s: %s", p.ID, status.GetDiskProblem())
		case status.GetCommitIndex() >= index:
			return nil
		case time.Since(began) > h.timeout:
			return fmt.Errorf("%s is %d entries behind", p.ID, index-status.GetCommitIndex())
		}
	}
}

// isOnlyVoter reports whether no other node votes.
func (h *handover) isOnlyVoter() bool {
	return !slices.ContainsFunc(h.list(), func(p Peer) bool { return p.Voter && p.ID != h.self })
}
