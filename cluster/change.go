package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/fsm/state"
)

// errNoMember is returned when a change names a node that is not a member.
var errNoMember = errors.New("it is no member of this cluster")

// changer changes the membership while this node leads.
type changer struct {
	self string
	// enqueueTimeout bounds the wait for raft to accept a change. readyLag is how many entries a new voter may be
	// behind.
	enqueueTimeout time.Duration
	readyLag       uint64

	raft interface {
		AddNonvoter(id raft.ServerID, address raft.ServerAddress, prevIndex uint64, timeout time.Duration) raft.IndexFuture
		AddVoter(id raft.ServerID, address raft.ServerAddress, prevIndex uint64, timeout time.Duration) raft.IndexFuture
		DemoteVoter(id raft.ServerID, prevIndex uint64, timeout time.Duration) raft.IndexFuture
		RemoveServer(id raft.ServerID, prevIndex uint64, timeout time.Duration) raft.IndexFuture
	}
	consensus interface {
		awaitOpen(ctx context.Context) bool
		leads() bool
		openedTerm() uint64
		commitIndex() uint64
		await(raft.Future) error
	}
	machine       versioned
	configuration *configuration
	records       *memberRecords
	helloClient   *helloClient
	statusPoller  *statusPoller
	voterCheck    *voterCheck
	handOver      func(ctx context.Context, id string) error
	finishUpgrade func(ctx context.Context) error
	setTime       func(ctx context.Context, servers []raft.Server) error
	clusterID     func() string
	nowMs         func() uint64
	logger        *slog.Logger

	// changing is held during a change.
	changing chan struct{}
}

// basis holds the term and the Raft configuration against which a membership change is checked.
type basis struct {
	term    uint64
	index   uint64
	servers []raft.Server
}

// lock waits until no other change is in progress. It returns false if the context ends first.
func (c *changer) lock(ctx context.Context) bool {
	select {
	case c.changing <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (c *changer) unlock() { <-c.changing }

// change makes a membership change on the leader. Only one change runs at a time. Each change is checked against the current configuration. If
// the configuration is replaced after that check, raft refuses the change.
func (c *changer) change(ctx context.Context, req *MembershipRequest) *MembershipResponse {
	if !c.lock(ctx) {
		return notLeader("another change is under way")
	}
	defer c.unlock()
	if !c.consensus.awaitOpen(ctx) {
		return notLeader("this node does not lead")
	}
	// The committed configuration is up to date: after awaitOpen, this leader has applied an entry of its own term, so it has also
	// applied every configuration that earlier leaders committed.
	index, servers := c.configuration.committed()
	b := &basis{term: c.consensus.openedTerm(), index: index, servers: servers}
	var err error
	switch id := req.GetId(); req.GetKind() {
	case MembershipRequest_KIND_ADD:
		err = c.add(ctx, b, id, req.GetClusterAddress())
	case MembershipRequest_KIND_REMOVE:
		err = c.remove(ctx, b, id)
	case MembershipRequest_KIND_PROMOTE:
		err = c.promote(ctx, b, id)
	case MembershipRequest_KIND_DEMOTE:
		err = c.demote(ctx, b, id)
	case MembershipRequest_KIND_TRANSFER:
		err = c.transfer(ctx, b, id)
	case MembershipRequest_KIND_FINISH_UPGRADE:
		err = c.finishUpgrade(ctx)
	case MembershipRequest_KIND_SET_TIME:
		err = c.setTime(ctx, b.servers)
	default:
		err = refuse("this node's version is too old to support this change")
	}
	if errors.Is(err, ErrRefused) && !c.stillLeads(b) {
		// The refusal may only mean that this node was partitioned and could not reach the members. This node is no longer the
		// leader, so let the next leader decide.
		err = fmt.Errorf("%w any more, when it found: %s", errNotLeader, err.Error())
	}
	if err != nil {
		c.logger.Info("membership not changed", "change", req.GetKind().String(), "id", req.GetId(), "because", err)
	}
	return outcome(err)
}

// stillLeads reports whether this node has led without a break since the change began.
func (c *changer) stillLeads(b *basis) bool {
	return c.consensus.leads() && c.consensus.openedTerm() == b.term
}

func (b *basis) member(id string) (raft.Server, error) {
	s, ok := find(b.servers, id)
	if !ok {
		return s, fmt.Errorf("%q: %w", id, errNoMember)
	}
	return s, nil
}

// commit waits until raft has committed a change.
func (c *changer) commit(ctx context.Context, b *basis, what, id string, future raft.IndexFuture) error {
	done := make(chan error, 1)
	go func() { done <- c.consensus.await(future) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		return fmt.Errorf("%s %s: not yet committed: %w", what, id, ctx.Err())
	}
	if err != nil {
		if proposalStatusOf(err) == ProposalResult_STATUS_NOT_PROPOSED {
			return fmt.Errorf("%w: %w", errNotLeader, err)
		}
		if now, _ := c.configuration.committed(); now != b.index {
			return fmt.Errorf("%w: the configuration changed meanwhile", errNotLeader)
		}
		return fmt.Errorf("%s %s: %w", what, id, err)
	}
	c.logger.Info("membership changed", "change", what, "id", id, "index", future.Index())
	b.index, b.servers = c.configuration.committed() // refresh the basis for the next change
	return nil
}

// checkQuorum refuses to demote or remove a voter if the remaining voters that respond would not form a quorum.
func (c *changer) checkQuorum(ctx context.Context, b *basis, doing, id string) error {
	if reason := lossOf(doing, id, votersOf(b.servers), c.voterCheck.respondingVoters(ctx, b.servers)); reason != "" {
		return refuse("%s", reason)
	}
	return nil
}

// add adds a node as a nonvoter. The leader must be able to reach the node at the given address. The node must confirm that it has the given
// id, and must not belong to another cluster.
func (c *changer) add(ctx context.Context, b *basis, id, address string) error {
	if id == "" || address == "" {
		return refuse("a node is let in by id and cluster address")
	}
	was, known := find(b.servers, id)
	hello, err := c.helloClient.hello(ctx, id, address)
	switch {
	case errors.Is(err, port.ErrOtherCluster):
		return refuse("%s at %s belongs to another cluster; %s", id, address, foreignDataHint)
	case err != nil:
		return refuse("%s is not reached at %s, which it gave as its cluster address (%v): check --cluster-advertise, firewalls and certificates", id, address, err)
	case hello.GetClusterId() != "" && hello.GetClusterId() != c.clusterID():
		return refuse("%s belongs to cluster %s and not to %s; %s", id, hello.GetClusterId(), c.clusterID(), foreignDataHint)
	case !known && hello.GetHasState() && hello.GetClusterId() == "":
		return refuse("%s has a log and does not know the id of its cluster; %s", id, foreignDataHint)
	}
	if err := checkCompatible(hello, commandVersion(c.machine)); err != nil {
		return err
	}
	if known && string(was.Address) != address {
		// A member has asked to join from a new address. If a node still responds at the old address, two nodes have the same id, so refuse the
		// request. The exception is a responding node that advertises the new address: both addresses then lead to the same node.
		there, err := c.statusPoller.status(ctx, id, string(was.Address))
		if err == nil && there.GetClusterAddress() != address {
			return refuse("%s is a member already, at %s, and responds there: each node needs an id of its own", id, was.Address)
		}
	}
	switch {
	case !known:
		if err := c.records.put(ctx, id, nil); err != nil {
			return err
		}
	case isVoter(was) && hello.GetBlank():
		if err := c.demoteBlank(ctx, b, id); err != nil {
			return err
		}
	}
	if known && string(was.Address) == address {
		return nil
	}
	if err := c.vacate(ctx, b, address); err != nil {
		return err
	}
	return c.commit(ctx, b, "add", id, c.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(address), b.index, c.enqueueTimeout))
}

// vacate frees an address that is still configured for another member, because Raft refuses duplicate addresses. The other member
// gets a placeholder address until it reports its new address; see memberCheck.
func (c *changer) vacate(ctx context.Context, b *basis, address string) error {
	for _, s := range b.servers {
		if string(s.Address) == address {
			return c.commit(ctx, b, "move", string(s.ID), c.raft.AddNonvoter(s.ID, "moved/"+raft.ServerAddress(s.ID), b.index, c.enqueueTimeout))
		}
	}
	return nil
}

// demoteBlank demotes a voter that was restarted with an empty data directory, or with an old copy of that directory. The voter has forgotten
// its votes and the entries that it acknowledged, so it must not count toward a quorum until it has caught up.
func (c *changer) demoteBlank(ctx context.Context, b *basis, id string) error {
	if err := c.checkQuorum(ctx, b, "taking the vote of "+id+", which restarted without its data or with an old copy,", id); err != nil {
		return err
	}
	c.logger.Warn("voter restarted with an empty data directory or an old copy; demoted until it has caught up", "id", id)
	return c.commit(ctx, b, "demote", id, c.raft.DemoteVoter(raft.ServerID(id), b.index, c.enqueueTimeout))
}

func (c *changer) remove(ctx context.Context, b *basis, id string) error {
	s, err := b.member(id)
	if err != nil {
		rec, known, failed := c.records.get(id)
		switch {
		case failed != nil:
			return failed
		case known && rec.GetRemovedMs() > 0:
			return nil // the node was already removed
		}
		return err
	}
	if isVoter(s) {
		if err := c.checkQuorum(ctx, b, "removing "+id, id); err != nil {
			return err
		}
	}
	if id == c.self {
		return c.stepDown(ctx)
	}
	if err := c.records.put(ctx, id, &state.Member{RemovedMs: c.nowMs()}); err != nil {
		return err
	}
	return c.commit(ctx, b, "remove", id, c.raft.RemoveServer(s.ID, b.index, c.enqueueTimeout))
}

// stepDown transfers leadership before this node is demoted or removed. The request is then retried on the next leader,
// which makes the change.
func (c *changer) stepDown(ctx context.Context) error {
	err := c.handOver(ctx, "")
	switch {
	case err == nil:
		return fmt.Errorf("%w any more: leadership was handed over", errNotLeader)
	case ctx.Err() != nil, errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fmt.Errorf("%w to do it: leadership is to be handed over first: %w", errNotLeader, err)
	}
	return refuse("this node is the leader, and no other node can take over: %v", err)
}

func (c *changer) promote(ctx context.Context, b *basis, id string) error {
	s, err := b.member(id)
	if err != nil {
		return err
	}
	if isVoter(s) {
		return c.records.put(ctx, id, nil)
	}
	member := c.statusPoller.statuses(ctx, []raft.Server{s})[0]
	commit := c.consensus.commitIndex()
	switch {
	case member.err != nil:
		return refuse("%s does not respond at %s (%v): it can't become a voter until it responds", id, s.Address, member.err)
	case member.status.GetAppliedIndex()+c.readyLag < commit:
		return refuse("%s is %d entries behind: it gets no vote before it has caught up", id, commit-member.status.GetAppliedIndex())
	}
	if reason := gainOf(id, votersOf(b.servers), c.voterCheck.respondingVoters(ctx, b.servers)); reason != "" {
		return refuse("%s", reason)
	}
	if err := c.records.put(ctx, id, nil); err != nil {
		return err
	}
	return c.commit(ctx, b, "promote", id, c.raft.AddVoter(s.ID, s.Address, b.index, c.enqueueTimeout))
}

func (c *changer) demote(ctx context.Context, b *basis, id string) error {
	s, err := b.member(id)
	if err != nil {
		return err
	}
	if isVoter(s) {
		if err := c.checkQuorum(ctx, b, "demoting "+id, id); err != nil {
			return err
		}
		if id == c.self {
			return c.stepDown(ctx)
		}
	}
	// First mark the member as held, which stops the autopilot from promoting it. With the opposite order, the autopilot could undo the demotion
	// between the two steps.
	if err := c.records.put(ctx, id, &state.Member{Held: true}); err != nil || !isVoter(s) {
		return err
	}
	return c.commit(ctx, b, "demote", id, c.raft.DemoteVoter(s.ID, b.index, c.enqueueTimeout))
}

func (c *changer) transfer(ctx context.Context, b *basis, id string) error {
	if id == c.self {
		return nil
	}
	if id != "" {
		s, err := b.member(id)
		if err != nil {
			return err
		}
		if !isVoter(s) {
			return refuse("%s has no vote: promote it first", id)
		}
	} else if len(votersOf(b.servers)) == 1 {
		return refuse("%s is the only voter: nobody else can lead", c.self)
	}
	err := c.handOver(ctx, id)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil, errors.Is(err, raft.ErrLeadershipTransferInProgress), id == "" && !c.stillLeads(b):
		// The transfer may still complete, or another node may have been elected. So the caller must check which node leads. It
		// must not repeat the request on a new leader, which would transfer leadership a second time.
		return fmt.Errorf("handing over: %w", err)
	}
	return refuse("leadership stays with %s: %v", c.self, err)
}
