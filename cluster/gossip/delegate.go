package gossip

import (
	"fmt"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"
)

// delegate has the callbacks of memberlist.
type delegate struct{ gossip *Gossip }

// NodeMeta implements memberlist.Delegate.
func (d delegate) NodeMeta(limit int) []byte {
	data, err := d.gossip.encodeMeta(limit)
	if err != nil {
		// This is unexpected: the metadata fitted at startup, and only the short hash of the cluster's id was added since.
		d.gossip.logger.Error("metadata is too large for gossip", "error", err)
		return nil
	}
	return data
}

// NotifyMsg implements memberlist.Delegate. This package sends no messages by gossip.
func (d delegate) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate.
func (d delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate.
func (d delegate) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate.
func (d delegate) MergeRemoteState([]byte, bool) {}

// NotifyJoin implements memberlist.EventDelegate.
func (d delegate) NotifyJoin(node *memberlist.Node) {
	d.gossip.update(node)
	if node.Name != d.gossip.opts.ID {
		d.gossip.logger.Info("node joined gossip", "id", node.Name, "address", node.Address())
	}
	d.gossip.changed.Changed()
}

// NotifyLeave implements memberlist.EventDelegate.
func (d delegate) NotifyLeave(node *memberlist.Node) {
	d.gossip.mu.Lock()
	delete(d.gossip.live, node.Name)
	d.gossip.mu.Unlock()
	d.gossip.logger.Info("node left gossip", "id", node.Name, "address", node.Address())
	d.gossip.changed.Changed()
}

// NotifyUpdate implements memberlist.EventDelegate.
func (d delegate) NotifyUpdate(node *memberlist.Node) {
	d.gossip.update(node)
	d.gossip.changed.Changed()
}

// NotifyAlive implements memberlist.AliveDelegate. It refuses nodes of another cluster,
// which may have the same network and keys.
func (d delegate) NotifyAlive(node *memberlist.Node) error {
	if node.Name == d.gossip.opts.ID {
		return nil
	}
	return d.gossip.sameCluster(node)
}

// NotifyMerge implements memberlist.MergeDelegate. It prevents two clusters from merging their member lists.
func (d delegate) NotifyMerge(nodes []*memberlist.Node) error {
	for _, node := range nodes {
		// Check even a node with this node's name, because another cluster may use the same names.
		if err := d.gossip.sameCluster(node); err != nil {
			return err
		}
	}
	return nil
}

// NotifyConflict implements memberlist.ConflictDelegate. If a node has moved, memberlist keeps the node's old address until that address stops
// responding. NotifyConflict therefore records the new cluster address.
func (d delegate) NotifyConflict(existing, other *memberlist.Node) {
	if existing.Name == d.gossip.opts.ID {
		d.gossip.configError.Store(&configError{fmt.Sprintf("another node has the same --node-id %s: give each new node its own id, "+
			"with a certificate for it and an empty data directory", other.Name), time.Now()})
	}
	meta := &NodeMeta{}
	if existing.Name == d.gossip.opts.ID || proto.Unmarshal(other.Meta, meta) != nil {
		return // other nodes still gossip this node's previous address
	}
	d.gossip.mu.Lock()
	d.gossip.moved[existing.Name] = meta.GetClusterAddress()
	d.gossip.mu.Unlock()
	if _, ok := d.gossip.warnings.Pass("moved " + existing.Name); ok {
		d.gossip.logger.Warn("a node is seen at two addresses: it has moved, or two nodes have the same --node-id",
			"id", existing.Name, "one", existing.Address(), "other", other.Address())
	}
}
