package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// voterCheck runs on the leader. It determines which voters could acknowledge a change now.
type voterCheck struct {
	self string
	life *lifetime
	// silence is how long a voter may go without accepting a request and still count as responding.
	silence  time.Duration
	term     func() uint64
	statuses func(context.Context, []raft.Server) []memberStatus
	// lastContact returns when a peer last accepted a request of the term; zero if never.
	lastContact func(peer raft.ServerID, term uint64) time.Time
}

// respondingVoters returns the voters that respond now and accept this node as their leader. The result includes this node.
func (c *voterCheck) respondingVoters(ctx context.Context, servers []raft.Server) []string {
	var out []string
	deadline := time.Now().Add(c.silence)
	for _, s := range c.statuses(ctx, servers) {
		id := string(s.server.ID)
		if s.err == nil && isVoter(s.server) && (id == c.self || c.acceptsLeader(ctx, s.server.ID, deadline)) {
			out = append(out, id)
		}
	}
	return out
}

// acceptsLeader reports whether a voter accepts this node as its leader. If the voter has not responded in this term yet,
// acceptsLeader waits until the deadline, because the term may just have begun.
func (c *voterCheck) acceptsLeader(ctx context.Context, voter raft.ServerID, deadline time.Time) bool {
	pauses := leaderPauses()
	for {
		last := c.lastContact(voter, c.term())
		if !last.IsZero() {
			return time.Since(last) < c.silence
		}
		if time.Now().After(deadline) || c.life.pause(ctx, nil, pauses.Next()) != nil {
			return false
		}
	}
}
