package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// errNoMember is returned when a change names a node that is not a member.
var errNoMember = errors.New("it is no member of this cluster")

// change makes a change of the membership on the leader. There is one at a time, and
// raft refuses it if the configuration is no longer the one that was checked.
func (m *Membership) change(ctx context.Context, req *MembershipRequest) *MembershipResponse {
	if !m.lock(ctx) {
		return notLeader("another change is under way")
	}
	defer m.unlock()
	if !m.awaitOpen(ctx) {
		return notLeader("this node does not lead")
	}
	// The leader has applied an entry of its own term, and so every configuration that
	// earlier leaders committed: this is the newest one.
	index, servers := m.configuration.committed()
	c := &change{Membership: m, term: m.openTerm.Load(), index: index, servers: servers}
	var err error
	switch id := req.GetId(); req.GetKind() {
	case MembershipRequest_KIND_ADD:
		err = c.add(ctx, id, req.GetClusterAddress())
	case MembershipRequest_KIND_REMOVE:
		err = c.remove(ctx, id)
	case MembershipRequest_KIND_PROMOTE:
		err = c.promote(ctx, id)
	case MembershipRequest_KIND_DEMOTE:
		err = c.demote(ctx, id)
	case MembershipRequest_KIND_TRANSFER:
		err = c.transfer(ctx, id)
	default:
		err = refuse("this node's program is too old for this change: it does not know it")
	}
	if errors.Is(err, ErrRefused) && !c.stillLeads() {
		// A leader that is cut off gets no responses and refuses for that reason, just
		// before it loses leadership. So the next leader has to decide.
		err = fmt.Errorf("%w any more, when it found: %s", errNotLeader, err.Error())
	}
	if err != nil {
		m.logger.Info("membership not changed", "change", req.GetKind().String(), "id", req.GetId(), "because", err)
	}
	return outcome(err)
}

// change is one change of the membership, with the term and the configuration that it
// depends on.
type change struct {
	*Membership
	term    uint64
	index   uint64
	servers []raft.Server
}

// stillLeads reports whether this node has led without a break since the change began.
func (c *change) stillLeads() bool { return c.leads() && c.openTerm.Load() == c.term }

func (c *change) member(id string) (raft.Server, error) {
	s, ok := find(c.servers, id)
	if !ok {
		return s, fmt.Errorf("%q: %w", id, errNoMember)
	}
	return s, nil
}

// commit waits until raft has committed a change.
func (c *change) commit(ctx context.Context, what, id string, future raft.IndexFuture) error {
	done := make(chan error, 1)
	go func() { done <- c.await(future) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		return fmt.Errorf("%s %s: not yet committed: %w", what, id, ctx.Err())
	}
	if err != nil {
		if fateOf(err) == Verdict_FATE_NOT_PROPOSED {
			return fmt.Errorf("%w: %w", errNotLeader, err)
		}
		if now, _ := c.configuration.committed(); now != c.index {
			return fmt.Errorf("%w: the configuration changed meanwhile", errNotLeader)
		}
		return fmt.Errorf("%s %s: %w", what, id, err)
	}
	c.logger.Info("membership changed", "change", what, "id", id, "index", future.Index())
	c.index, c.servers = c.configuration.committed() // for the next change
	return nil
}

// checkQuorum refuses to take a voter's vote if the voters that remain and respond
// are no majority.
func (c *change) checkQuorum(ctx context.Context, doing, id string) error {
	if reason := lossOf(doing, id, votersOf(c.servers), c.respondingVoters(ctx, c.servers)); reason != "" {
		return refuse("%s", reason)
	}
	return nil
}

// add adds a node as a nonvoter. The leader must reach it at its address, and the node
// must confirm its id and belong to no other cluster.
func (c *change) add(ctx context.Context, id, address string) error {
	if id == "" || address == "" {
		return refuse("a node is let in by id and cluster address")
	}
	was, known := find(c.servers, id)
	hello, err := c.hello(ctx, id, address)
	switch {
	case errors.Is(err, port.ErrOtherCluster):
		return refuse("%s at %s belongs to another cluster; %s", id, address, foreignDataHint)
	case err != nil:
		return refuse("%s is not reached at %s, which it gave as its cluster address (%v): check --cluster-advertise, firewalls and certificates", id, address, err)
	case hello.GetClusterId() != "" && hello.GetClusterId() != c.ClusterID():
		return refuse("%s belongs to cluster %s and not to %s; %s", id, hello.GetClusterId(), c.ClusterID(), foreignDataHint)
	case !known && hello.GetHasState() && hello.GetClusterId() == "":
		return refuse("%s has the state of a cluster that never began, and so no changes: empty its data folder except audit/ first", id)
	}
	if err := checkCompatible(hello, c.commandVersion()); err != nil {
		return err
	}
	if known && string(was.Address) != address {
		// The node at the old address may be the same one, reachable at both.
		there, err := c.status(ctx, id, string(was.Address))
		if err == nil && there.GetClusterAddress() != address {
			return refuse("%s is a member already, at %s, and answers there: each node needs an id of its own", id, was.Address)
		}
	}
	switch {
	case !known:
		if err := c.record(ctx, id, nil); err != nil {
			return err
		}
	case isVoter(was) && hello.GetBlank():
		if err := c.demoteBlank(ctx, id); err != nil {
			return err
		}
	}
	if known && string(was.Address) == address {
		return nil
	}
	if err := c.vacate(ctx, address); err != nil {
		return err
	}
	return c.commit(ctx, "add", id, c.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(address), c.index, c.opts.ElectionTimeout))
}

// vacate takes an address from the member that had it before another node, because Raft refuses
// equal ones. The member asks for its new address itself; see memberCheck.
func (c *change) vacate(ctx context.Context, address string) error {
	for _, s := range c.servers {
		if string(s.Address) == address {
			return c.commit(ctx, "move", string(s.ID), c.raft.AddNonvoter(s.ID, "moved/"+raft.ServerAddress(s.ID), c.index, c.opts.ElectionTimeout))
		}
	}
	return nil
}

// demoteBlank takes the vote of a voter that was restarted without its data. It has
// forgotten its votes and the entries that it acknowledged, so it must not count
// until it has all entries again.
func (c *change) demoteBlank(ctx context.Context, id string) error {
	if err := c.checkQuorum(ctx, "taking the vote of "+id+", which came back without its data,", id); err != nil {
		return err
	}
	c.logger.Warn("voter restarted with an empty data folder; demoted until it has caught up", "id", id)
	return c.commit(ctx, "demote", id, c.raft.DemoteVoter(raft.ServerID(id), c.index, c.opts.ElectionTimeout))
}

func (c *change) remove(ctx context.Context, id string) error {
	s, err := c.member(id)
	if err != nil {
		rec, known, failed := c.memberRecord(id)
		switch {
		case failed != nil:
			return failed
		case known && rec.GetRemovedMs() > 0:
			return nil // removed before
		}
		return err
	}
	if isVoter(s) {
		if err := c.checkQuorum(ctx, "removing "+id, id); err != nil {
			return err
		}
	}
	if id == c.opts.ID {
		return c.stepDown(ctx)
	}
	if err := c.record(ctx, id, &state.Member{RemovedMs: c.clock.now()}); err != nil {
		return err
	}
	return c.commit(ctx, "remove", id, c.raft.RemoveServer(s.ID, c.index, c.opts.ElectionTimeout))
}

// stepDown hands leadership over before this node loses its vote. The next leader
// gets the request again and takes the vote.
func (c *change) stepDown(ctx context.Context) error {
	err := c.handOver(ctx, "")
	switch {
	case err == nil:
		return fmt.Errorf("%w any more: leadership was handed over", errNotLeader)
	case ctx.Err() != nil, errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fmt.Errorf("%w to do it: leadership is to be handed over first: %w", errNotLeader, err)
	}
	return refuse("this node leads, and nobody can take over: %v", err)
}

func (c *change) promote(ctx context.Context, id string) error {
	s, err := c.member(id)
	if err != nil {
		return err
	}
	if isVoter(s) {
		return c.record(ctx, id, nil)
	}
	member := c.statuses(ctx, []raft.Server{s})[0]
	commit := c.raft.CommitIndex()
	switch {
	case member.err != nil:
		return refuse("%s does not answer at %s (%v): it gets no vote before it does", id, s.Address, member.err)
	case member.status.GetAppliedIndex()+c.opts.ReadyLag < commit:
		return refuse("%s is %d entries behind: it gets no vote before it has caught up", id, commit-member.status.GetAppliedIndex())
	}
	if reason := gainOf(id, votersOf(c.servers), c.respondingVoters(ctx, c.servers)); reason != "" {
		return refuse("%s", reason)
	}
	if err := c.record(ctx, id, nil); err != nil {
		return err
	}
	return c.commit(ctx, "promote", id, c.raft.AddVoter(s.ID, s.Address, c.index, c.opts.ElectionTimeout))
}

func (c *change) demote(ctx context.Context, id string) error {
	s, err := c.member(id)
	if err != nil {
		return err
	}
	if isVoter(s) {
		if err := c.checkQuorum(ctx, "demoting "+id, id); err != nil {
			return err
		}
		if id == c.opts.ID {
			return c.stepDown(ctx)
		}
	}
	// Recorded first, so that the autopilot does not promote it in between.
	if err := c.record(ctx, id, &state.Member{Held: true}); err != nil || !isVoter(s) {
		return err
	}
	return c.commit(ctx, "demote", id, c.raft.DemoteVoter(s.ID, c.index, c.opts.ElectionTimeout))
}

func (c *change) transfer(ctx context.Context, id string) error {
	if id == c.opts.ID {
		return nil
	}
	if id != "" {
		s, err := c.member(id)
		if err != nil {
			return err
		}
		if !isVoter(s) {
			return refuse("%s has no vote: promote it first", id)
		}
	} else if len(votersOf(c.servers)) == 1 {
		return refuse("%s is the only voter: nobody else can lead", c.opts.ID)
	}
	err := c.handOver(ctx, id)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil, errors.Is(err, raft.ErrLeadershipTransferInProgress), id == "" && !c.stillLeads():
		// Leadership may still move, or moved otherwise. The caller sees who leads, and
		// must not ask the next leader to hand over as well.
		return fmt.Errorf("handing over: %w", err)
	}
	return refuse("leadership stays with %s: %v", c.opts.ID, err)
}

// record writes a node's record into the replicated state; nil deletes it.
func (c *change) record(ctx context.Context, id string, rec *state.Member) error {
	was, known, err := c.memberRecord(id)
	if err != nil {
		return err
	}
	if rec == nil && !known || rec != nil && known && rec.GetHeld() == was.GetHeld() && (rec.GetRemovedMs() > 0) == (was.GetRemovedMs() > 0) {
		return nil
	}
	write := command.DeleteKey(state.MemberKey(id))
	if rec != nil {
		value, err := state.Encode(rec)
		if err != nil {
			return err
		}
		write = command.PutValue(state.MemberKey(id), value)
	}
	result, err := c.proposals.Propose(ctx, &command.Transaction{Writes: []*command.Write{write}})
	if err == nil && result.Outcome != command.Applied {
		err = fmt.Errorf("the record of %s could not be written: %v", id, result.Outcome)
	}
	return err
}
