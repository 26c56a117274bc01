package cluster

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/floeberg/floeberg/cluster/port"
)

var (
	errOtherNode   = errors.New("the stream is for another node")
	errNotAdmitted = errors.New("this node has no state and was not added yet")
)

// admission decides whether this node takes part in Raft. The port asks it before raft and gossip have started.
type admission struct {
	self      string
	clusterID func() string
	// expect is how many nodes bootstrap the cluster; 0 if this node does not bootstrap.
	expect uint32
	// others returns the addresses to join; none before gossip has started.
	others func() []string
	// admitted is set if this node has a state, or may begin without one.
	admitted atomic.Bool
}

// alone reports whether this node bootstraps a cluster of its own without asking: it
// expects no other node and has no addresses to join.
func (a *admission) alone() bool { return a.expect == 1 && len(a.others()) == 0 }

// accepts returns an error if this node must not accept a stream with the header.
func (a *admission) accepts(hash []byte, node string) error {
	own := port.ClusterHash(a.clusterID())
	known := hash != nil
	switch {
	case node != a.self:
		return fmt.Errorf("%w: %q", errOtherNode, node)
	case own != nil && known && string(hash) != string(own):
		return port.ErrOtherCluster
	case own == nil && known && a.alone():
		// This node bootstraps a cluster of its own, which has no id yet.
		return port.ErrOtherCluster
	case !a.admitted.Load():
		return errNotAdmitted
	}
	return nil
}
