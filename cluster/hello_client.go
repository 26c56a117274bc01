package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/cluster/calls"
)

// helloClient sends hello and join requests to other nodes. It works before raft runs, and before the node is a member.
type helloClient struct {
	self string
	// advertise is where others reach this node's cluster port.
	advertise string
	clusterID func() string
	caller    *calls.Caller
}

// hello asks a node whether it belongs to a cluster. If founders are given, it also asks the node to agree to bootstrap
// a cluster with them. It fails if a node with another id responds at the address.
func (c *helloClient) hello(ctx context.Context, id, address string, founders ...*Founder) (*HelloResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	resp := &HelloResponse{}
	err := c.caller.Call(ctx, address, pathHello, &HelloRequest{Id: c.self, ClusterId: c.clusterID(), Founding: founders}, resp)
	if err == nil && resp.GetId() != id {
		err = fmt.Errorf("the node at %s is %q, not %q", address, resp.GetId(), id)
	}
	return resp, err
}

// locate tries the addresses in order, and returns the first one at which the node responds. It divides the time until the
// deadline into equal shares: one for each address, and one for the caller.
func (c *helloClient) locate(ctx context.Context, id string, addresses []string) (address string, err error) {
	deadline, _ := ctx.Deadline()
	share := time.Until(deadline) / time.Duration(len(addresses)+1)
	for _, address = range addresses {
		ctx, cancel := context.WithTimeout(ctx, share)
		_, err = c.hello(ctx, id, address)
		cancel()
		if err == nil {
			break
		}
	}
	return address, err
}

// addTimeout bounds one request to be added.
const addTimeout = 10 * time.Second

// requestAdd asks the leader, through the node at address, to add this node or to record this node's new address.
func (c *helloClient) requestAdd(ctx context.Context, address string) (commitIndex uint64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, addTimeout)
	defer cancel()
	req := &MembershipRequest{
		Kind: MembershipRequest_KIND_ADD, Id: c.self, ClusterAddress: c.advertise, TimeoutMs: calls.RemainingMs(ctx),
	}
	resp := &MembershipResponse{}
	if err := c.caller.Call(ctx, address, pathMembership, req, resp); err != nil {
		return 0, err
	}
	switch resp.GetOutcome() {
	case MembershipResponse_OUTCOME_DONE:
		return resp.GetCommitIndex(), nil
	case MembershipResponse_OUTCOME_REFUSED:
		return 0, &Refusal{resp.GetReason()}
	}
	return 0, errors.New(resp.GetReason())
}
