package cluster

import (
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/wake"
)

// configuration is the last committed configuration that this node knows, with the index of its log entry. A membership
// change passes that index to raft, which refuses the change if there is a newer configuration. The index is tracked here
// because raft's GetConfiguration always returns index 0, and passing 0 disables the check.
type configuration struct {
	mu      sync.Mutex
	index   uint64
	servers []raft.Server
	changed *wake.Signal
}

func newConfiguration() *configuration { return &configuration{changed: wake.NewSignal()} }

// update stores a committed configuration, unless a newer one is already known.
func (c *configuration) update(index uint64, servers []raft.Server) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if index <= c.index {
		return
	}
	c.index, c.servers = index, slices.Clone(servers)
	c.changed.Changed()
}

// applyEntries calls update for each configuration in the given committed log entries.
func (c *configuration) applyEntries(logs []*raft.Log) {
	for _, l := range logs {
		if l.Type == raft.LogConfiguration {
			c.update(l.Index, raft.DecodeConfiguration(l.Data).Servers)
		}
	}
}

// committed returns the last committed configuration and its log index. The index is 0 if no configuration is known.
func (c *configuration) committed() (index uint64, servers []raft.Server) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index, slices.Clone(c.servers)
}

// find returns a member by id.
func find(servers []raft.Server, id string) (raft.Server, bool) {
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return string(s.ID) == id })
	if i < 0 {
		return raft.Server{}, false
	}
	return servers[i], true
}

func isVoter(s raft.Server) bool { return s.Suffrage == raft.Voter }

// votersOf returns the ids of the voters.
func votersOf(servers []raft.Server) []string {
	var out []string
	for _, s := range servers {
		if isVoter(s) {
			out = append(out, string(s.ID))
		}
	}
	return out
}
