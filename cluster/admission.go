package cluster

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"

	"github.com/floeberg/floeberg/cluster/port"
)

var (
	errOtherNode   = errors.New("the stream is for another node")
	errNotAdmitted = errors.New("this node has no state and was not added yet")
	errOldCopy     = errors.New("this node was started from an old copy of its data directory")
)

// oldCopyHint is the not-ready reason of a node that was started from an old copy of its data directory.
const oldCopyHint = "this node was started from an old copy of its data directory, and takes no part until a quorum of the other voters " +
	`has a leader: "floeberg cluster status" names the next step`

// admission decides whether this node takes part in Raft. The cluster port consults it for incoming streams, even
// before raft and gossip have started.
type admission struct {
	self      string
	clusterID func() string
	// expect is how many nodes bootstrap the cluster; 0 if this node does not bootstrap.
	expect uint32
	// others returns the addresses to join; none before gossip has started.
	others func() []string
	// admitted is set if this node has Raft state on disk, or has been allowed to take part with an empty log.
	admitted atomic.Bool
	// oldCopy is set if this node was started from an old copy of its data directory, and so has forgotten entries or votes. It stays set while
	// the cluster may still count the node as a voter.
	oldCopy atomic.Bool
	// readmitted is set once a leader has made this node a nonvoter, during the life of this process. A nonvoter counts toward no
	// quorum, so its forgotten entries and votes no longer matter.
	readmitted   atomic.Bool
	changing     sync.Mutex // guards changes of oldCopy and readmitted
	minVoteIndex minVoteIndex
}

// markOldCopy sets oldCopy, which stops this node from taking part in Raft until readmit is called. It reports whether the flag has
// changed. It does nothing once readmit has been called. It also does nothing if the node was never admitted, because such a node
// already waits for a leader to add it.
func (a *admission) markOldCopy() bool {
	a.changing.Lock()
	defer a.changing.Unlock()
	return a.admitted.Load() && !a.readmitted.Load() && !a.oldCopy.Swap(true)
}

// readmit lets this node take part in Raft again, after a leader has made the node a nonvoter. Pass the commit index of that leader.
func (a *admission) readmit(commitIndex uint64, clusterID string) error {
	if err := a.minVoteIndex.set(commitIndex, clusterID); err != nil {
		return err
	}
	a.changing.Lock()
	defer a.changing.Unlock()
	a.readmitted.Store(true)
	a.oldCopy.Store(false)
	a.admitted.Store(true)
	return nil
}

// takesPart returns an error if this node must not send Raft messages now.
func (a *admission) takesPart() error {
	if a.oldCopy.Load() {
		return errOldCopy
	}
	return nil
}

// guard wraps a listener. While this node must not take part in Raft, writes to the listener's streams fail.
func (a *admission) guard(streams net.Listener) net.Listener {
	return &checkedListener{Listener: streams, check: a.takesPart}
}

// alone reports whether this node bootstraps a single-node cluster: it expects no other node and has no addresses to
// join.
func (a *admission) alone() bool { return a.expect == 1 && len(a.others()) == 0 }

// accepts returns an error if this node must refuse an incoming stream. hash and node come from the stream's header:
// the hash of the sender's cluster id, and the id of the node that the sender wants to reach.
func (a *admission) accepts(hash []byte, node string) error {
	own := port.ClusterHash(a.clusterID())
	known := hash != nil
	switch {
	case node != a.self:
		return fmt.Errorf("%w: %q", errOtherNode, node)
	case own != nil && known && string(hash) != string(own):
		return port.ErrOtherCluster
	case own == nil && known && a.alone():
		// The sender belongs to an existing cluster. This node is bootstrapping a separate cluster, which has no id yet.
		return port.ErrOtherCluster
	case !a.admitted.Load():
		return errNotAdmitted
	}
	return a.takesPart()
}
