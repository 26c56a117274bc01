package cluster

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/internal/base/health"
)

// The roles of members.
const (
	RoleLeader   = "leader"
	RoleVoter    = "voter"
	RoleNonvoter = "nonvoter"
)

// The health of members.
const (
	// HealthHealthy means that the member responds, hears from its leader and is not far behind.
	HealthHealthy = "healthy"
	// HealthUnhealthy means that the member responds, but is no longer or not yet healthy.
	HealthUnhealthy = "unhealthy"
	// HealthUnreachable means that the member does not respond.
	HealthUnreachable = "unreachable"
)

// Overview is the leader's view of the cluster. If there is no leader, Overview is this node's view, and the field Leader is empty.
type Overview struct {
	ClusterID   string
	Leader      string
	Term        uint64
	CommitIndex uint64
	// FailureTolerance is how many more machines may fail before writes stop; 0 without a leader.
	FailureTolerance int
	// Successor is the id of the cluster that has superseded this one, which then refuses changes; "" if there is none.
	Successor string
	// Problems lists the health problems of the quorum and the members. Warnings holds the messages of these problems.
	Problems []health.Problem
	Warnings []string
	Members  []MemberInfo
}

// MemberInfo is the state of one member.
type MemberInfo struct {
	ID, Role string
	// Reason is why Health is not HealthHealthy.
	Health, Reason        string
	HTTP, Cluster, Gossip string
	Version               string
	// AppliedIndex is 0 if it is unknown. Lag is how many committed entries the member has not applied.
	AppliedIndex, Lag uint64
	// DiskFreeBytes is the space that is left for the node's data; 0 if unknown.
	DiskFreeBytes uint64
	// LastContact is how long ago leader and member heard from each other: 0 for the
	// leader, nil if they never did.
	LastContact *time.Duration
}

// Overview gets the leader's view of the cluster. If no leader responds, this node asks all members itself, because operators
// need the overview most when there is no leader.
func (n *Node) Overview(ctx context.Context) (Overview, error) {
	if err := n.life.checkRemoved(); err != nil {
		return Overview{}, err
	}
	o, err := n.bestOverview(ctx)
	o.Problems = append(n.UpgradeProblems(), o.Problems...)
	if s := n.knownSuccessor(); s != nil {
		o.Successor = s.GetId()
		o.Problems = append(kindSuperseded.Problems(supersededWarning(s)), o.Problems...)
	}
	o.Warnings = health.Messages(o.Problems)
	return o, err
}

// bestOverview returns the leader's overview, or else this node's.
func (n *Node) bestOverview(ctx context.Context) (Overview, error) {
	id, address := n.consensus.leader()
	if o, ok := n.overviewOf(ctx, id, address); ok {
		return o, nil
	}
	o, members := n.overview(ctx)
	// A leader may exist but be unable to connect to this node, so that this node has not heard of it. Calls from this node to the leader may
	// still work, so try each member that claims to lead.
	for _, m := range members {
		if o.Leader == "" && m.status.GetState() == raft.Leader.String() {
			if o, ok := n.overviewOf(ctx, string(m.server.ID), string(m.server.Address)); ok {
				return o, nil
			}
		}
	}
	return o, ctx.Err()
}

// overviewOf asks another node for its overview. The result ok is true only if the other node responds and is the leader.
func (n *Node) overviewOf(ctx context.Context, id, address string) (_ Overview, ok bool) {
	if n.consensus.isLeader() || id == "" || id == n.opts.ID {
		return Overview{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, 2*memberTimeout)
	defer cancel()
	resp := &OverviewResponse{}
	err := n.caller.Call(ctx, address, pathOverview, &OverviewRequest{TimeoutMs: calls.RemainingMs(ctx)}, resp)
	if err != nil || !resp.GetLeads() {
		n.logger.Debug("no overview from the leader", "leader", id, "error", err)
		return Overview{}, false
	}
	return fromOverviewResponse(n.ClusterID(), id, resp), true
}

func (n *Node) handleOverview(ctx context.Context, req *OverviewRequest) (*OverviewResponse, error) {
	ctx, cancel := calls.Within(ctx, req.GetTimeoutMs())
	defer cancel()
	if !n.consensus.leads() {
		return &OverviewResponse{}, nil
	}
	o, _ := n.overview(ctx)
	resp := &OverviewResponse{
		Leads: o.Leader == n.opts.ID, Term: o.Term, CommitIndex: o.CommitIndex,
		FailureTolerance: uint32(o.FailureTolerance), Problems: encodeProblems(o.Problems),
	}
	for _, m := range o.Members {
		s := &MemberState{
			Id: m.ID, Role: m.Role, Health: m.Health, Reason: m.Reason, HttpAddress: m.HTTP, ClusterAddress: m.Cluster,
			GossipAddress: m.Gossip, Version: m.Version, AppliedIndex: m.AppliedIndex, Lag: m.Lag, DiskFreeBytes: m.DiskFreeBytes,
		}
		if m.LastContact != nil {
			s.Heard, s.LastContactMs = true, uint64(m.LastContact.Milliseconds())
		}
		resp.Members = append(resp.Members, s)
	}
	return resp, nil
}

func fromOverviewResponse(clusterID, leader string, resp *OverviewResponse) Overview {
	o := Overview{
		ClusterID: clusterID, Leader: leader, Term: resp.GetTerm(), CommitIndex: resp.GetCommitIndex(),
		FailureTolerance: int(resp.GetFailureTolerance()), Problems: decodeProblems(resp.GetProblems()),
	}
	for _, s := range resp.GetMembers() {
		m := MemberInfo{
			ID: s.GetId(), Role: s.GetRole(), Health: s.GetHealth(), Reason: s.GetReason(), HTTP: s.GetHttpAddress(),
			Cluster: s.GetClusterAddress(), Gossip: s.GetGossipAddress(), Version: s.GetVersion(),
			AppliedIndex: s.GetAppliedIndex(), Lag: s.GetLag(), DiskFreeBytes: s.GetDiskFreeBytes(),
		}
		if s.GetHeard() {
			ago := time.Duration(s.GetLastContactMs()) * time.Millisecond
			m.LastContact = &ago
		}
		o.Members = append(o.Members, m)
	}
	return o
}

// overview asks every member for its status, and builds an Overview from the responses. It also returns the responses.
func (n *Node) overview(ctx context.Context) (Overview, []memberStatus) {
	servers, err := n.consensus.servers()
	if err != nil {
		return Overview{ClusterID: n.ClusterID()}, nil
	}
	members := n.statusPoller.statuses(ctx, servers)
	o := Overview{ClusterID: n.ClusterID(), Term: n.raft.CurrentTerm(), CommitIndex: n.raft.CommitIndex()}
	if n.consensus.leads() {
		o.Leader = n.opts.ID
	} else {
		for _, m := range members {
			if m.err == nil {
				o.CommitIndex = max(o.CommitIndex, m.status.GetCommitIndex())
			}
		}
	}
	voters, responding := 0, 0
	hosts := votersByHost{}
	var ofMembers []health.Problem
	for _, m := range members {
		info := n.memberInfo(m, o.Leader, o.CommitIndex)
		o.Members = append(o.Members, info)
		ofMembers = append(ofMembers, memberProblems(info, m.status)...)
		if isVoter(m.server) {
			voters++
			if info.Health == HealthHealthy || o.Leader == "" && m.err == nil {
				responding++
				hosts.add(m.status.GetHost(), info.ID)
			}
		}
	}
	slices.SortFunc(o.Members, func(a, b MemberInfo) int { return cmp.Compare(a.ID, b.ID) })
	if voters > 0 && o.Leader != "" {
		o.FailureTolerance = hosts.failureTolerance(tolerance(voters, responding))
	}
	n.clock.compare(members)
	o.Problems = slices.Concat(n.quorumProblems(o, members, voters, responding), hosts.problems(), n.joinProblems(o), n.timekeeper.problems(), ofMembers)
	return o, members
}

// memberInfo combines a member's status with the metadata that the member last gossiped.
func (n *Node) memberInfo(s memberStatus, leader string, commit uint64) MemberInfo {
	id := string(s.server.ID)
	m := MemberInfo{ID: id, Role: RoleNonvoter, Cluster: string(s.server.Address)}
	switch {
	case id == leader:
		m.Role = RoleLeader
	case isVoter(s.server):
		m.Role = RoleVoter
	}
	if known, ok := n.gossip.Last(id); ok {
		m.HTTP, m.Gossip, m.Version = known.GetHttpAddress(), known.Address, known.GetVersion()
	}
	if s.err != nil {
		m.Health, m.Reason = HealthUnreachable, s.err.Error()
	} else {
		m.HTTP, m.Version = s.status.GetHttpAddress(), s.status.GetVersion()
		if g := s.status.GetGossipAddress(); g != "" {
			m.Gossip = g
		}
		m.AppliedIndex, m.DiskFreeBytes = s.status.GetAppliedIndex(), s.status.GetDiskFreeBytes()
		m.Lag = commit - min(commit, m.AppliedIndex)
		m.Health = HealthHealthy
		if reason := unhealthy(s.status, n.ClusterID()); reason != "" {
			m.Health, m.Reason = HealthUnhealthy, reason
		}
	}
	m.LastContact = n.lastContact(s, leader)
	return m
}

// lastContact returns how long ago the leader heard from a member. If there is no leader, it returns how long ago the member
// heard from the previous leader.
func (n *Node) lastContact(s memberStatus, leader string) *time.Duration {
	var ago time.Duration
	switch {
	case leader == "":
		if s.err != nil || s.status.GetLastContactMs() == 0 {
			return nil
		}
		ago = time.Duration(s.status.GetLastContactMs()) * time.Millisecond
	case string(s.server.ID) != leader:
		at := n.transport.LastContact(s.server.ID, n.raft.CurrentTerm())
		if at.IsZero() {
			return nil
		}
		ago = time.Since(at)
	}
	return &ago
}
