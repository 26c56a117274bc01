package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/gossip"
)

// clusterNode is a node that a new node sees and that belongs to a cluster.
type clusterNode struct {
	member gossip.Member
	hello  *HelloResponse
}

// join asks a cluster to add this node, and returns the reason why it still has to wait.
func (j *joining) join(ctx context.Context, seen []clusterNode) (waiting string) {
	var ids []string
	for _, s := range seen {
		if s.hello.GetOnlyFounded() {
			// The cluster never had a leader, so no vote or entry of it can be forgotten.
			j.admitted.Store(true)
			return fmt.Sprintf("%s has bootstrapped a cluster that has no leader yet", s.member.GetId())
		}
		if id := s.hello.GetClusterId(); id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	switch {
	case len(ids) == 0:
		return fmt.Sprintf("%s belongs to a cluster that has no leader yet", seen[0].member.GetId())
	case len(ids) > 1:
		return fmt.Sprintf("nodes of several clusters are seen (%s), so it is unclear which one to join: "+
			"name only nodes of one with --join, and give each cluster a gossip key of its own", strings.Join(ids, ", "))
	}
	reasons := make([]string, 0, len(seen))
	for _, s := range seen {
		err := j.requestAdd(ctx, s.member.GetClusterAddress())
		if err == nil {
			j.admitted.Store(true) // as a nonvoter, so it does not matter what it may have forgotten
			return fmt.Sprintf("cluster %s has added this node, which waits for the log", ids[0])
		}
		reasons = append(reasons, err.Error())
		var refusal *Refusal
		if errors.As(err, &refusal) {
			break // the leader refused, and would refuse again
		}
	}
	return fmt.Sprintf("cluster %s does not let it in: %s", ids[0], strings.Join(slices.Compact(reasons), "; "))
}

// addTimeout bounds one request to be added.
const addTimeout = 10 * time.Second

// requestAdd asks the node at an address to have the leader add this node, or take over
// its new address.
func (p *peers) requestAdd(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, addTimeout)
	defer cancel()
	req := &MembershipRequest{
		Kind: MembershipRequest_KIND_ADD, Id: p.opts.ID, ClusterAddress: p.advertise, TimeoutMs: calls.RemainingMs(ctx),
	}
	resp := &MembershipResponse{}
	if err := p.caller.Call(ctx, address, pathMembership, req, resp); err != nil {
		return err
	}
	switch resp.GetOutcome() {
	case MembershipResponse_OUTCOME_DONE:
		return nil
	case MembershipResponse_OUTCOME_REFUSED:
		return &Refusal{resp.GetReason()}
	}
	return errors.New(resp.GetReason())
}

// Join has this running node join the cluster that it finds at gossip addresses, and
// returns when the node is a member. It is no error if it is one already. A node that
// has the state of another cluster is refused, because it would lose its data.
func (m *Membership) Join(ctx context.Context, addresses []string) error {
	if m.gossip == nil {
		return refuse("this node has no gossip address, so it can't find others: set --gossip-listen")
	}
	if m.isRemoved() {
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
				strings.Join(addresses, ", "), m.ClusterID(), foreignDataHint)
		}
		return refuse("%v", err)
	}
	ctx, cancel := m.withDeadline(ctx)
	defer cancel()
	for {
		changed := m.configuration.changed.Next()
		if m.isMember() {
			return nil
		}
		pause := bootstrapPoll
		if m.pause(ctx, changed, &pause) != nil {
			return fmt.Errorf("%w: not yet a member: %s", ErrUnavailable, m.joining.why())
		}
	}
}
