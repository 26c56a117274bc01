package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/gossip"
)

// Membership changes the cluster's members and voters. Its methods can be called on any node: the leader makes the change. Each
// call can be repeated. The methods return these errors:
//   - ErrNoSuchNode if the node was never a member.
//   - A *Refusal (ErrRefused) if the cluster would lose its quorum through the change.
//   - ErrUnavailable if nothing was changed.
//   - ErrUnknown if the outcome is unknown.
type Membership struct {
	clusterIdentity
	self      string
	life      *lifetime
	consensus interface {
		isLeader() bool
		leader() (id, address string)
		nextChange() <-chan struct{}
	}
	caller *calls.Caller
	// change makes a change while this node leads.
	change func(context.Context, *MembershipRequest) *MembershipResponse
	// commitIndex returns raft's commit index. The leader sends this index to a node that it admits. The admitted node uses the index to avoid
	// unsafe votes until it has caught up; see minVoteIndex.
	commitIndex func() uint64

	// The fields below are used by Join. notJoined returns why this node is in no cluster yet.
	gossip        *gossip.Gossip // nil without gossip
	configuration *configuration
	notJoined     func() string
}

// Remove removes a node permanently. If that node is the leader, it first transfers leadership. It is not an error if the node
// was removed before.
func (m *Membership) Remove(ctx context.Context, id string) error {
	return m.request(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_REMOVE, Id: id})
}

// Promote makes a nonvoter a voter.
func (m *Membership) Promote(ctx context.Context, id string) error {
	return m.request(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_PROMOTE, Id: id})
}

// Demote makes a voter a nonvoter. The node still replicates the log and serves reads. It remains a nonvoter until
// Promote is called.
func (m *Membership) Demote(ctx context.Context, id string) error {
	return m.request(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_DEMOTE, Id: id})
}

// Transfer hands leadership to the voter id. If id is empty, it picks the first voter that has the whole log.
func (m *Membership) Transfer(ctx context.Context, id string) error {
	return m.request(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_TRANSFER, Id: id})
}

// Leave removes this node from its cluster permanently. The process keeps running, but serves no requests.
func (m *Membership) Leave(ctx context.Context) error {
	if m.life.isRemoved() {
		return nil
	}
	if !m.inCluster() {
		return refuse("this node is in no cluster that it could leave")
	}
	return m.Remove(ctx, m.self)
}

// Refusal is returned when a change of the membership was refused.
type Refusal struct{ Reason string }

// Error returns the reason.
func (r *Refusal) Error() string { return r.Reason }

// Unwrap returns ErrRefused, so that errors.Is matches every refusal.
func (r *Refusal) Unwrap() error { return ErrRefused }

func refuse(format string, args ...any) error { return &Refusal{fmt.Sprintf(format, args...)} }

// request sends a membership change to the leader, and retries until the context ends.
func (m *Membership) request(ctx context.Context, req *MembershipRequest) error {
	if err := m.life.checkRemoved(); err != nil {
		return err
	}
	ctx, cancel := m.life.withDeadline(ctx)
	defer cancel()
	pauses := leaderPauses()
	maybeMade := false
	// formerLeader is the leader that was asked to hand over to any other voter. Once a different node leads, for any reason, the request counts
	// as done. The request must then not be retried, because the new leader might transfer leadership back.
	formerLeader := ""
	toAnyNode := req.GetKind() == MembershipRequest_KIND_TRANSFER && req.GetId() == ""
	for {
		changed := m.consensus.nextChange()
		if leader, _ := m.consensus.leader(); formerLeader != "" && leader != "" && leader != formerLeader {
			return nil
		}
		asked, resp, err := m.requestOnce(ctx, req)
		switch {
		case err == nil && resp.GetOutcome() == MembershipResponse_OUTCOME_DONE:
			return nil
		case err == nil && resp.GetOutcome() == MembershipResponse_OUTCOME_NO_SUCH_NODE:
			return fmt.Errorf("%w: %s", ErrNoSuchNode, resp.GetReason())
		case err == nil && resp.GetOutcome() == MembershipResponse_OUTCOME_REFUSED:
			return &Refusal{resp.GetReason()}
		case err == nil && resp.GetOutcome() == MembershipResponse_OUTCOME_NOT_LEADER:
			err = fmt.Errorf("%w: %s", errNotLeader, resp.GetReason())
		case errors.Is(err, calls.ErrNotDialled), errors.Is(err, errNoLeader):
		default:
			maybeMade = true
			if err == nil {
				err = errors.New(resp.GetReason())
			}
		}
		if toAnyNode && asked != "" {
			formerLeader = asked
		}
		if ended := m.life.pause(ctx, changed, pauses.Next()); ended != nil {
			if maybeMade {
				return fmt.Errorf("%w: %w", ErrUnknown, err)
			}
			return fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
	}
}

// requestOnce sends a change to the last known leader. If this node is the leader, it makes the change itself.
func (m *Membership) requestOnce(ctx context.Context, req *MembershipRequest) (asked string, resp *MembershipResponse, err error) {
	if m.consensus.isLeader() {
		return m.self, m.change(ctx, req), nil
	}
	id, address := m.consensus.leader()
	if id == "" || id == m.self {
		return "", nil, errNoLeader
	}
	req.TimeoutMs = calls.RemainingMs(ctx)
	ctx, end := m.caller.WhileLeading(ctx, id)
	defer end()
	resp = &MembershipResponse{}
	return id, resp, m.caller.Call(ctx, address, pathMembership, req, resp)
}

// handleMembership makes a change that another node requests. A follower forwards a join request to the leader, because the joining
// node does not know the leader yet. A request is forwarded at most once. Other requests are not forwarded: their senders find the
// leader themselves.
func (m *Membership) handleMembership(ctx context.Context, req *MembershipRequest) (*MembershipResponse, error) {
	ctx, cancel := calls.Within(ctx, req.GetTimeoutMs())
	defer cancel()
	if m.consensus.isLeader() || req.GetPassedOn() || req.GetKind() != MembershipRequest_KIND_ADD {
		resp := m.change(ctx, req)
		resp.CommitIndex = m.commitIndex()
		return resp, nil
	}
	req.PassedOn = true
	_, resp, err := m.requestOnce(ctx, req)
	switch {
	case errors.Is(err, errNoLeader), errors.Is(err, calls.ErrNotDialled):
		return notLeader(err.Error()), nil
	case err != nil:
		return unknown(err), nil
	}
	return resp, nil
}

func notLeader(reason string) *MembershipResponse {
	return &MembershipResponse{Outcome: MembershipResponse_OUTCOME_NOT_LEADER, Reason: reason}
}

func unknown(err error) *MembershipResponse {
	return &MembershipResponse{Outcome: MembershipResponse_OUTCOME_UNKNOWN, Reason: err.Error()}
}

// outcome returns the response for a change that ended with err.
func outcome(err error) *MembershipResponse {
	var refusal *Refusal
	switch {
	case err == nil:
		return &MembershipResponse{Outcome: MembershipResponse_OUTCOME_DONE}
	case errors.As(err, &refusal):
		return &MembershipResponse{Outcome: MembershipResponse_OUTCOME_REFUSED, Reason: refusal.Reason}
	case errors.Is(err, errNoMember):
		return &MembershipResponse{Outcome: MembershipResponse_OUTCOME_NO_SUCH_NODE, Reason: err.Error()}
	case errors.Is(err, errNotLeader):
		return notLeader(err.Error())
	}
	return unknown(err)
}

// Join makes this running node join the cluster at the given gossip addresses, and returns when the node is a member.
// It succeeds if the node is a member already. A node that has the state of another cluster is refused, because it
// would lose its data.
func (m *Membership) Join(ctx context.Context, addresses []string) error {
	if m.gossip == nil {
		return refuse("this node has no gossip address, so it can't find others: set --gossip-listen")
	}
	if m.life.isRemoved() {
		return refuse("%s", rejoinHint)
	}
	for _, address := range addresses {
		if err := gossip.CheckAddress(ctx, address); err != nil {
			return refuse("%s is not an address such as 10.0.0.1:8183: %v", address, err)
		}
	}
	if err := m.gossip.Find(addresses); err != nil {
		if errors.Is(err, gossip.ErrOtherCluster) {
			return refuse("the nodes at %s are of another cluster, and this node has the state of cluster %s; to join them: %s and start it with --join",
				strings.Join(addresses, ", "), m.clusterID(), foreignDataHint)
		}
		return refuse("%v", err)
	}
	ctx, cancel := m.life.withDeadline(ctx)
	defer cancel()
	for {
		changed := m.configuration.changed.Next()
		_, servers := m.configuration.committed()
		if _, ok := find(servers, m.self); ok {
			return nil
		}
		if m.life.pause(ctx, changed, bootstrapPoll) != nil {
			return fmt.Errorf("%w: not yet a member: %s", ErrUnavailable, m.notJoined())
		}
	}
}
