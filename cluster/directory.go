package cluster

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"
)

// member is a node that gossip has seen.
type member struct {
	*NodeMeta
	gossip string
	// absentUntil is set for a node that stops in order: until then, it is no fault if raft does not
	// reach it.
	absentUntil time.Time
}

// members returns the live nodes, this one included.
func (g *gossip) members() []member {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	out := make([]member, 0, len(g.live))
	for _, m := range g.live {
		out = append(out, m)
	}
	slices.SortFunc(out, func(a, b member) int { return cmp.Compare(a.GetId(), b.GetId()) })
	return out
}

// last returns what another node gossiped when it was last seen.
func (g *gossip) last(id string) (member, bool) {
	if g == nil {
		return member{}, false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	m, ok := g.known[id]
	return m, ok
}

const (
	// plannedStop is how long a node that was stopped in order may be away before its absence
	// counts as a fault.
	plannedStop = 10 * time.Minute
	// returnGrace is how long raft may need to reach a node that has returned.
	returnGrace = 5 * time.Second
)

// isStopped reports whether a node, given by its id or cluster address, was stopped in order and
// raft need not reach it yet.
func (g *gossip) isStopped(node string) bool {
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for id, m := range g.known {
		if id == node || m.GetClusterAddress() == node {
			return time.Now().Before(m.absentUntil)
		}
	}
	return false
}

// addresses returns the possible cluster addresses of a node: the configured one, the one that it
// gossips, and after a move the one that it gossips from its new place.
func (g *gossip) addresses(id, configured string) []string {
	out := []string{configured}
	if g == nil {
		return out
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, address := range []string{g.live[id].GetClusterAddress(), g.moved[id]} {
		if address != "" && !slices.Contains(out, address) {
			out = append(out, address)
		}
	}
	return out
}

// update copies a node's metadata from memberlist.
func (g *gossip) update(node *memberlist.Node) {
	meta := &NodeMeta{}
	if err := proto.Unmarshal(node.Meta, meta); err != nil || meta.GetId() != node.Name {
		return // its metadata has not arrived yet
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	before := g.known[node.Name]
	m := member{NodeMeta: meta, gossip: node.Address(), absentUntil: before.absentUntil}
	if meta.GetStopping() {
		m.absentUntil = time.Now().Add(plannedStop)
	} else if before.GetStopping() {
		m.absentUntil = time.Now().Add(returnGrace)
	}
	g.live[node.Name] = m
	delete(g.moved, node.Name)
	if node.Name != g.opts.ID {
		g.known[node.Name] = m
	}
}

var errMetaTooLarge = errors.New("cluster: id, addresses and version together are too long for gossip")

func (g *gossip) encodeMeta(limit int) ([]byte, error) {
	data, err := proto.Marshal(g.meta())
	if err != nil {
		return nil, fmt.Errorf("cluster: gossip metadata: %w", err)
	}
	if len(data) > limit {
		return nil, fmt.Errorf("%w: %d bytes of %d", errMetaTooLarge, len(data), limit)
	}
	return data, nil
}

// NodeMeta implements memberlist.Delegate.
func (g *gossip) NodeMeta(limit int) []byte {
	data, err := g.encodeMeta(limit)
	if err != nil {
		// It fitted at the start. Only the short hash of the cluster's id was added since.
		g.logger.Error("metadata is too large for gossip", "error", err)
		return nil
	}
	return data
}

// NotifyMsg implements memberlist.Delegate. This package sends no messages by gossip.
func (g *gossip) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate.
func (g *gossip) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate.
func (g *gossip) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate.
func (g *gossip) MergeRemoteState([]byte, bool) {}

// NotifyJoin implements memberlist.EventDelegate.
func (g *gossip) NotifyJoin(node *memberlist.Node) {
	g.update(node)
	if node.Name != g.opts.ID {
		g.logger.Info("node joined gossip", "id", node.Name, "address", node.Address())
	}
	g.changed.Changed()
}

// NotifyLeave implements memberlist.EventDelegate.
func (g *gossip) NotifyLeave(node *memberlist.Node) {
	g.mu.Lock()
	delete(g.live, node.Name)
	g.mu.Unlock()
	g.logger.Info("node left gossip", "id", node.Name, "address", node.Address())
	g.changed.Changed()
}

// NotifyUpdate implements memberlist.EventDelegate.
func (g *gossip) NotifyUpdate(node *memberlist.Node) {
	g.update(node)
	g.changed.Changed()
}

// NotifyAlive implements memberlist.AliveDelegate. It refuses nodes of another cluster,
// which may have the same network and keys.
func (g *gossip) NotifyAlive(node *memberlist.Node) error {
	if node.Name == g.opts.ID {
		return nil
	}
	return g.sameCluster(node)
}

// sameCluster returns errOtherCluster if a node belongs to another cluster.
func (g *gossip) sameCluster(node *memberlist.Node) error {
	theirs := &NodeMeta{}
	if err := proto.Unmarshal(node.Meta, theirs); err != nil {
		return fmt.Errorf("metadata of %s: %w", node.Name, err)
	}
	own := g.meta().GetClusterHash()
	if len(own) > 0 && len(theirs.GetClusterHash()) > 0 && string(own) != string(theirs.GetClusterHash()) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.foreign[node.Name] = sighting{node.Address(), time.Now()}
		return fmt.Errorf("%s: %w", node.Name, errOtherCluster)
	}
	return nil
}

// sighting is where and when a node was last seen.
type sighting struct {
	address string
	at      time.Time
}

// foreignNodes describes the nodes of other clusters that were seen since a time.
func (g *gossip) foreignNodes(since time.Time) []string {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.foreign, func(_ string, s sighting) bool { return time.Since(s.at) > foreignMemory })
	var out []string
	for id, s := range g.foreign {
		if !s.at.Before(since) {
			out = append(out, id+" at "+s.address)
		}
	}
	slices.Sort(out)
	return out
}

// foreignMemory is how long a refused node of another cluster is remembered. Gossip tries again
// within that time as long as the node lives.
const foreignMemory = time.Minute

// NotifyMerge implements memberlist.MergeDelegate. It keeps two clusters from exchanging
// their members.
func (g *gossip) NotifyMerge(nodes []*memberlist.Node) error {
	for _, node := range nodes {
		// Two clusters may have nodes of the same name.
		if err := g.sameCluster(node); err != nil {
			return err
		}
	}
	return nil
}

// NotifyConflict implements memberlist.ConflictDelegate. Memberlist keeps the old address of a node
// that has moved until it finds nobody there.
func (g *gossip) NotifyConflict(existing, other *memberlist.Node) {
	meta := &NodeMeta{}
	if existing.Name == g.opts.ID || proto.Unmarshal(other.Meta, meta) != nil {
		return // others remember where this node was
	}
	g.mu.Lock()
	g.moved[existing.Name] = meta.GetClusterAddress()
	g.mu.Unlock()
	if _, ok := g.warnings.Pass("moved " + existing.Name); ok {
		g.logger.Warn("a node is seen at two addresses: it has moved, or two nodes have the same --node-id",
			"id", existing.Name, "one", existing.Address(), "other", other.Address())
	}
}

func clusterHash(id string) []byte {
	if id == "" {
		return nil
	}
	h := sha256.Sum256([]byte(id))
	return h[:clusterHashSize]
}
