package gossip

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"
)

// Member is a node that gossip has seen.
type Member struct {
	*NodeMeta
	// Address is its gossip address.
	Address string
	// absentUntil is set for a node that is new or shuts down gracefully. Until that time, raft is not expected to reach the node.
	absentUntil time.Time
}

// Members returns the live nodes, this one included.
func (g *Gossip) Members() []Member {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	out := make([]Member, 0, len(g.live))
	for _, m := range g.live {
		out = append(out, m)
	}
	slices.SortFunc(out, func(a, b Member) int { return cmp.Compare(a.GetId(), b.GetId()) })
	return out
}

// Last returns the metadata that another node gossiped when it was last seen.
func (g *Gossip) Last(id string) (Member, bool) {
	if g == nil {
		return Member{}, false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	m, ok := g.known[id]
	return m, ok
}

const (
	// plannedStop is how long a node that was stopped gracefully may be away before its absence counts as a failure.
	plannedStop = 10 * time.Minute
	// returnGrace is how long raft may need to reach a node that has returned, or a new one.
	returnGrace = 5 * time.Second
)

// MayBeAbsent reports whether raft is expected to fail to reach a node, because the node is new or was stopped
// gracefully. node is an id or a cluster address.
func (g *Gossip) MayBeAbsent(node string) bool {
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

// Addresses returns the possible cluster addresses of a node: the configured address and the gossiped one. If the node has
// moved, the result also has the address that it announces from its new location.
func (g *Gossip) Addresses(id, configured string) []string {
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
func (g *Gossip) update(node *memberlist.Node) {
	meta := &NodeMeta{}
	if err := proto.Unmarshal(node.Meta, meta); err != nil || meta.GetId() != node.Name {
		return // its metadata has not arrived yet
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	before := g.known[node.Name]
	m := Member{NodeMeta: meta, Address: node.Address(), absentUntil: before.absentUntil}
	if meta.GetStopping() {
		m.absentUntil = time.Now().Add(plannedStop)
	} else if before.GetStopping() || len(meta.GetClusterHash()) == 0 {
		// A new node refuses Raft connections until the leader has confirmed that the node was added.
		m.absentUntil = time.Now().Add(returnGrace)
	}
	g.live[node.Name] = m
	delete(g.moved, node.Name)
	if node.Name != g.opts.ID {
		g.known[node.Name] = m
	}
}

var errMetaTooLarge = errors.New("cluster: id, addresses and version together are too long for gossip")

func (g *Gossip) encodeMeta(limit int) ([]byte, error) {
	data, err := proto.Marshal(g.opts.Meta())
	if err != nil {
		return nil, fmt.Errorf("cluster: gossip metadata: %w", err)
	}
	if len(data) > limit {
		return nil, fmt.Errorf("%w: %d bytes of %d", errMetaTooLarge, len(data), limit)
	}
	return data, nil
}

// sameCluster returns ErrOtherCluster if a node belongs to another cluster.
func (g *Gossip) sameCluster(node *memberlist.Node) error {
	theirs := &NodeMeta{}
	if err := proto.Unmarshal(node.Meta, theirs); err != nil {
		return fmt.Errorf("metadata of %s: %w", node.Name, err)
	}
	own := g.opts.Meta().GetClusterHash()
	if len(own) > 0 && len(theirs.GetClusterHash()) > 0 && string(own) != string(theirs.GetClusterHash()) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.foreign[node.Name] = lastSeen{node.Address(), theirs.GetClusterAddress(), time.Now()}
		return fmt.Errorf("%s: %w", node.Name, ErrOtherCluster)
	}
	return nil
}

// lastSeen is where and when a node was last seen.
type lastSeen struct {
	address, clusterAddress string
	at                      time.Time
}

// ForeignNodes describes the nodes that belong to other clusters and were seen at or after the given time.
func (g *Gossip) ForeignNodes(since time.Time) []string {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.foreign, func(_ string, s lastSeen) bool { return time.Since(s.at) > foreignMemory })
	var out []string
	for id, s := range g.foreign {
		if !s.at.Before(since) {
			out = append(out, id+" at "+s.address)
		}
	}
	slices.Sort(out)
	return out
}

// ForeignAddresses returns the cluster addresses of the nodes that ForeignNodes describes, by id.
func (g *Gossip) ForeignAddresses() map[string]string {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	out := make(map[string]string)
	for id, s := range g.foreign {
		if time.Since(s.at) <= foreignMemory {
			out[id] = s.clusterAddress
		}
	}
	return out
}

// foreignMemory is how long this node remembers a node of another cluster after refusing it. If the refused node still runs, it tries again
// within that time and is remembered anew.
const foreignMemory = time.Minute
