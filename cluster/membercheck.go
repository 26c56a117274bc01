package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/internal/base/tick"
)

const (
	// memberCheckInterval is how often a node checks whether it may have been removed.
	memberCheckInterval = 250 * time.Millisecond
	// memberCheckTimeout bounds one request of that check.
	memberCheckTimeout = 2 * time.Second
)

// memberCheck finds out whether this node was removed from its cluster. A node that was removed while it was down is
// never notified, and its log still lists it as a member. memberCheck also informs the leader if this node's address
// has changed, or if this node was started from an old copy of its data.
type memberCheck struct {
	self, advertise string
	life            *lifetime
	consensus       interface {
		inCluster() bool
		isLeader() bool
		hearsLeader() bool
		leader() (id, address string)
		servers() ([]raft.Server, error)
		end() error
	}
	machine        applier
	configuration  *configuration
	admission      *admission
	caller         *calls.Caller
	clusterID      func() string
	otherAddresses func() []string
	requestAdd     func(ctx context.Context, address string) (commitIndex uint64, _ error)
	change         func(context.Context, *MembershipRequest) *MembershipResponse
	// confirm verifies with a quorum that this node leads, and returns a read index.
	confirm func(context.Context) (uint64, error)
	// spans returns the index ranges, by term, that this node has applied. stop stops this node permanently.
	spans  func() []*TermSpan
	stop   func(error)
	logger *slog.Logger
}

func (m *memberCheck) run(ctx context.Context) {
	logged := ""
	for {
		select {
		case <-tick.After(memberCheckInterval):
		case <-ctx.Done():
			return
		}
		if m.life.isRemoved() {
			return
		}
		if !m.consensus.inCluster() {
			continue
		}
		if m.maybeRemoved() {
			switch response := m.askLeader(ctx); {
			case response.GetLacks() > 0:
				m.stop(fmt.Errorf("%w: this node has applied entry %d, and its cluster knows neither that entry nor this node", ErrLostChanges, response.GetLacks()))
				return
			case response.GetCertain() && !response.GetMember():
				m.end()
				return
			case m.admission.oldCopy.Load() && (response.GetCertain() || m.clusterID() == ""):
				m.giveUpVote(ctx)
			}
		}
		if reason := m.updateAddress(ctx); reason != logged {
			if logged = reason; reason != "" {
				m.logger.Warn("the cluster does not have this node's new address yet", "address", m.advertise, "because", reason)
			}
		}
	}
}

// maybeRemoved reports whether this node may have been removed: it does not hear from a leader, or it is missing from
// its own newest configuration.
func (m *memberCheck) maybeRemoved() bool {
	if m.consensus.isLeader() {
		return false
	}
	if servers, err := m.consensus.servers(); err == nil {
		if _, in := find(servers, m.self); !in {
			return true
		}
	}
	leader, _ := m.consensus.leader()
	return leader == "" || !m.consensus.hearsLeader()
}

// askLeader asks other nodes whether this node is a member, until a confirmed leader responds. It returns nil if no such leader
// responds. If this node does not know its cluster's id, askLeader asks nobody, because the response could come from the leader of
// another cluster.
func (m *memberCheck) askLeader(ctx context.Context) *MemberCheckResponse {
	if m.clusterID() == "" {
		return nil
	}
	asked := make(map[string]bool)
	for queue := m.otherAddresses(); len(queue) > 0; queue = queue[1:] {
		if asked[queue[0]] {
			continue
		}
		asked[queue[0]] = true
		resp, err := m.askMember(ctx, queue[0])
		switch {
		case err != nil:
			m.logger.Debug("no response to the membership check", "address", queue[0], "error", err)
		case resp.GetCertain():
			return resp
		case resp.GetLeaderAddress() != "":
			queue = append(queue, resp.GetLeaderAddress())
		}
	}
	return nil
}

// giveUpVote asks the leader to demote this node, which was started from an old copy of its data. The autopilot
// promotes the node again when it has caught up.
func (m *memberCheck) giveUpVote(ctx context.Context) {
	index, err := m.askLeaderToAdd(ctx)
	if err == nil {
		err = m.admission.readmit(index, m.clusterID())
	}
	if err != nil {
		m.logger.Debug("old copy not admitted yet", "error", err)
		return
	}
	m.logger.Info("old copy admitted as a nonvoter; it gets its vote back when it has caught up")
}

// askLeaderToAdd asks the leader to add this node. It sends the request through one node after another, until the
// leader grants or refuses it.
func (m *memberCheck) askLeaderToAdd(ctx context.Context) (commitIndex uint64, err error) {
	err = errors.New("no other node is known")
	for _, address := range m.otherAddresses() {
		var refusal *Refusal
		if commitIndex, err = m.requestAdd(ctx, address); err == nil || errors.As(err, &refusal) {
			break
		}
	}
	return commitIndex, err
}

func (m *memberCheck) askMember(ctx context.Context, address string) (*MemberCheckResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, memberCheckTimeout)
	defer cancel()
	req, resp := &MemberCheckRequest{Id: m.self, TimeoutMs: calls.RemainingMs(ctx), Spans: m.spans()}, &MemberCheckResponse{}
	err := m.caller.Call(ctx, address, pathMemberCheck, req, resp)
	return resp, err
}

// handleMember responds to another node that asks whether it is a member. The leader first confirms its leadership and
// applies all committed entries, and then reads the configuration. The response is inconclusive unless both nodes know
// their cluster's id, because the other node may belong to another cluster.
func (m *memberCheck) handleMember(ctx context.Context, req *MemberCheckRequest) (*MemberCheckResponse, error) {
	ctx, cancel := calls.Within(ctx, req.GetTimeoutMs())
	defer cancel()
	if !m.consensus.isLeader() || m.clusterID() == "" || calls.MayBeForeign(ctx) {
		_, address := m.consensus.leader()
		return &MemberCheckResponse{LeaderAddress: address}, nil
	}
	index, err := m.confirm(ctx)
	if err == nil {
		err = m.machine.WaitApplied(ctx, index)
	}
	if err != nil {
		m.logger.Debug("membership check rejected: leadership is not confirmed", "id", req.GetId(), "error", err)
		return &MemberCheckResponse{}, nil
	}
	_, servers := m.configuration.committed()
	if _, in := find(servers, req.GetId()); in {
		return &MemberCheckResponse{Certain: true, Member: true}, nil
	}
	// The other node is not a member, so the leader's periodic handshakes don't compare logs with it. Check here whether the other node has
	// committed entries that this leader lacks. This leader has applied every entry that was committed before the request, so the other node
	// must not be ahead.
	ours := m.spans()
	lacks := contradiction(ours, req.GetSpans())
	if last := lastOf(req.GetSpans()); lacks == 0 && last > lastOf(ours) {
		lacks = last
	}
	if lacks > 0 {
		m.logger.Error(lostChangesWarning, "id", req.GetId(), "index", lacks)
	}
	return &MemberCheckResponse{Certain: true, Lacks: lacks}, nil
}

// updateAddress checks whether this node's address has changed. If so, it asks the leader to record the new address. If that request fails,
// updateAddress returns the reason.
func (m *memberCheck) updateAddress(ctx context.Context) (reason string) {
	servers, err := m.consensus.servers()
	if err != nil {
		return ""
	}
	own, in := find(servers, m.self)
	if !in || string(own.Address) == m.advertise {
		return ""
	}
	if m.consensus.isLeader() {
		resp := m.change(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_ADD, Id: m.self, ClusterAddress: m.advertise})
		return resp.GetReason()
	}
	if _, err := m.askLeaderToAdd(ctx); err != nil {
		return err.Error()
	}
	m.logger.Info("the cluster has this node's new address", "address", m.advertise, "was", string(own.Address))
	return ""
}

// rejoinHint explains how a removed node can join again.
const rejoinHint = "this node was removed from its cluster and serves no requests; to rejoin, stop this node, " +
	`move its data aside ("floeberg cluster reset") and start it with --join; ` + raftstore.KeepHint

// end stops raft after a removal: the node serves nothing and holds no elections. The
// process stays up, so that operators can read the reason.
func (m *memberCheck) end() {
	close(m.life.removed)
	m.logger.Error(rejoinHint, "cluster", m.clusterID())
	if err := m.consensus.end(); err != nil {
		m.logger.Error("stopping raft failed", "error", err)
	}
}
