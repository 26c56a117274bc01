package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
)

// statusPoller asks members for their status. If this node leads, each request also carries this node's commit index and time.
type statusPoller struct {
	consensus interface {
		leads() bool
		commitIndex() uint64
	}
	clock  *clock
	caller *calls.Caller
	// ownStatus handles a status request that is addressed to this node itself.
	ownStatus func(context.Context, *StatusRequest) (*StatusResponse, error)
}

// memberTimeout bounds a status request to a member. A member that takes longer is considered down.
const memberTimeout = time.Second

// memberStatus is a member's status, or the error of the request for it.
type memberStatus struct {
	server raft.Server
	status *StatusResponse
	err    error
	clock  reading // the member's clock
}

// statuses asks members for their status, all at the same time. This node may be
// among them.
func (s *statusPoller) statuses(ctx context.Context, servers []raft.Server) []memberStatus {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	majorityMs := s.clock.announce()
	return fromEach(servers, func(server raft.Server) memberStatus {
		status, err := s.statusWith(ctx, string(server.ID), string(server.Address), majorityMs)
		return memberStatus{server, status, err, reading{status.GetClockMs(), time.Now()}}
	})
}

// status asks a member for its status. It fails if another node responds at the address.
func (s *statusPoller) status(ctx context.Context, id, address string) (*StatusResponse, error) {
	return s.statusWith(ctx, id, address, 0)
}

// statusWith is like status, but also sends majorityMs, the time that a majority of the voters' clocks has reached.
// Only a leader sends this time; 0 omits it.
func (s *statusPoller) statusWith(ctx context.Context, id, address string, majorityMs uint64) (*StatusResponse, error) {
	req := &StatusRequest{}
	if s.consensus.leads() {
		req.LeaderCommit, req.NowMs, req.MajorityMs = s.consensus.commitIndex(), s.clock.known(), majorityMs
		req.LeapMs = s.clock.leap()
	}
	resp, err := calls.Ask(ctx, s.caller, id, address, pathStatus, s.ownStatus, req, &StatusResponse{})
	if err != nil {
		return nil, err
	}
	if resp.GetId() != id {
		return nil, fmt.Errorf("the node at %s is %q", address, resp.GetId())
	}
	return resp, nil
}

// unhealthy checks a member's status, and returns why the member is not fit to vote; "" if the member is fit. A fit member has heard from its
// leader lately and is not far behind.
func unhealthy(s *StatusResponse, clusterID string) string {
	switch {
	case s.GetClusterId() != clusterID:
		return "it has not learned the cluster's id yet"
	case s.GetDiskProblem() != "":
		return s.GetDiskProblem()
	case s.GetNotReady() != "":
		return s.GetNotReady()
	}
	return ""
}
