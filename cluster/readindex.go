package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// roundTimeout bounds one request for a read index. After a timeout, the readers retry.
const roundTimeout = 2 * time.Second

// readIndexes finds the index up to which a node must have applied the log for a linearizable read. It implements both
// the follower's request and the leader's confirmation of its leadership.
type readIndexes struct {
	self       string
	life       *lifetime
	consensus  *consensus
	clock      *clock
	caller     *calls.Caller
	openStream func(ctx context.Context, id, address string) (net.Conn, error)
	onRequest  func(took time.Duration, err error) // see Events.ReadIndex
	logger     *slog.Logger

	// confirming and asking each combine concurrent calls into one request. The leader uses "confirming" to check that it still leads. A
	// follower uses "asking" to request a read index.
	confirming, asking *rounds
	voters             *voters
	toLeader           *termStream
}

// open creates the components that batch and send the requests (see rounds and termStream). The other fields must already be set.
func (r *readIndexes) open() {
	r.toLeader = &termStream{open: r.openStream}
	r.voters = &voters{self: r.self, termOf: r.termOf, known: make(map[raft.Server]*voter)}
	r.confirming = newRounds(roundTimeout, r.confirm)
	r.asking = newRounds(roundTimeout, r.askLeader)
}

func (r *readIndexes) close() {
	r.asking.close()
	r.confirming.close()
	r.voters.close()
}

// readIndex returns an index that covers every change acknowledged before the call. It retries until the context ends,
// but fails early if a disk failure prevents this node from learning of a leader.
func (r *readIndexes) readIndex(ctx context.Context) (uint64, error) {
	defer trace.Begin(ctx, trace.Freshness).End()
	pauses := leaderPauses()
	for {
		changed := r.consensus.nextChange()
		start := time.Now()
		index, err := r.askOnce(ctx)
		r.onRequest(time.Since(start), err)
		if err == nil {
			return index, nil
		}
		if failed := r.consensus.checkLog(); failed != nil {
			return 0, fmt.Errorf("%w: %w", ErrUnavailable, failed)
		}
		if ended := r.life.pause(ctx, changed, pauses.Next()); ended != nil {
			return 0, fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
	}
}

// askOnce makes one attempt to get a read index, on any node.
func (r *readIndexes) askOnce(ctx context.Context) (uint64, error) {
	if r.consensus.isLeader() {
		return r.leaderIndex(ctx, r.consensus.openedTerm())
	}
	return r.asking.join(ctx)
}

// askLeader asks the leader once for a read index.
func (r *readIndexes) askLeader(ctx context.Context) (uint64, error) {
	id, address := r.consensus.leader()
	switch id {
	case "":
		return 0, errNoLeader
	case r.self:
		return 0, errTermNotOpen
	}
	ctx, end := r.caller.WhileLeadingTimed(ctx, id)
	defer end()
	response, err := r.toLeader.ask(ctx, id, address, r.consensus.term())
	if err == nil && response.index == 0 {
		err = errNotLeader
	}
	r.clock.heard(response.nowMs)
	return response.index, err
}

// leaderIndex returns a read index if this node leads. The askers are the nodes that have requested the index. Each of them was
// still in the given term after the read began. If this node leads in that term and forms a quorum with the askers, the leadership
// is confirmed without contacting other voters.
func (r *readIndexes) leaderIndex(ctx context.Context, term uint64, askers ...string) (uint64, error) {
	index, err := r.confirmedIndex(term, func(servers []raft.Server) error {
		if missing(servers, append(askers, r.self)...) > 0 {
			return errNotLeader
		}
		return nil
	})
	if err == nil {
		return index, nil
	}
	return r.confirming.join(ctx)
}

// confirm verifies this node's leadership with a quorum of voters, and returns a read index.
func (r *readIndexes) confirm(ctx context.Context) (uint64, error) {
	if !r.consensus.awaitOpen(ctx) {
		return 0, errNotLeader
	}
	term := r.consensus.openedTerm()
	return r.confirmedIndex(term, func(servers []raft.Server) error { return r.voters.confirm(ctx, term, servers) })
}

// confirmedIndex returns an index that covers every change acknowledged before the call. It fails unless this node
// leads in the given term. The confirm function must verify that a quorum was still in that term after the call began.
// DESIGN.md justifies each step.
func (r *readIndexes) confirmedIndex(term uint64, confirm func([]raft.Server) error) (uint64, error) {
	if !r.consensus.leadsIn(term) {
		return 0, errNotLeader
	}
	index := r.consensus.commitIndex()
	servers, err := r.consensus.servers()
	if err == nil {
		err = confirm(servers)
	}
	if err == nil && !r.consensus.leadsIn(term) {
		err = errNotLeader
	}
	return index, err
}

// termOf returns a function that asks a voter for its term.
func (r *readIndexes) termOf(s raft.Server) func(context.Context) (uint64, error) {
	stream := &termStream{open: r.openStream}
	return func(ctx context.Context) (uint64, error) {
		response, err := stream.ask(ctx, string(s.ID), string(s.Address), 0)
		return response.term, err
	}
}
