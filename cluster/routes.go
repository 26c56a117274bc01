package cluster

import (
	"context"

	"github.com/floeberg/floeberg/cluster/calls"
)

// The node-to-node calls. Old and new binaries share these paths.
const (
	pathMemberCheck = "/cluster/v1/belonging"
	pathHandshake   = "/cluster/v1/handshake"
	pathHello       = "/cluster/v1/hello"
	pathKeyring     = "/cluster/v1/keyring"
	pathMembership  = "/cluster/v1/membership"
	pathOverview    = "/cluster/v1/overview"
	pathPropose     = "/cluster/v1/propose"
	pathService     = "/cluster/v1/service"
	pathStatus      = "/cluster/v1/status"
	pathVerify      = "/cluster/v1/verify"
	pathCondemn     = "/cluster/v1/condemn"
)

// serveCalls begins to serve the calls of other nodes.
func (n *Node) serveCalls() *calls.Server {
	s := calls.NewServer(n.ClusterID, n.opts.Logger, n.opts.Tracer)
	s.CalledBy = n.succession.calledBy
	calls.Handle(s, pathMemberCheck, n.memberCheck.handleMember)
	calls.Handle(s, pathHandshake, n.handshakes.handleHandshake)
	calls.Handle(s, pathHello, n.joining.handleHello)
	calls.Handle(s, pathKeyring, n.handleKeyring)
	calls.Handle(s, pathPropose, n.proposals.handlePropose)
	calls.Handle(s, pathMembership, n.handleMembership)
	calls.Handle(s, pathOverview, n.handleOverview)
	calls.Handle(s, pathStatus, n.handleStatus)
	calls.Handle(s, pathService, n.handleService)
	calls.Handle(s, pathVerify, n.handleVerify)
	calls.Handle(s, pathCondemn, n.handleStop)
	s.Start(n.port.Calls())
	return s
}

// Reachable reports whether a node responds at a cluster address, with or without TLS. An accepted connection is not enough. Firewalls and
// gateways accept connections on behalf of dead hosts, and may even complete a TLS handshake.
func Reachable(ctx context.Context, address string) bool { return calls.Reachable(ctx, address) }
