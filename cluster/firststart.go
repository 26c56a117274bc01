package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/floeberg/floeberg/cluster/gossip"
)

// gossipKeyNote names a note (a small value in the node's store) that holds the id of the configured gossip key. The note is updated at each
// start until the node joins a cluster.
const gossipKeyNote = "configured-gossip-key"

// followGossipKey deletes the keyring file if this node is in no cluster yet and its configured key has changed since the last
// start. It detects the change through gossipKeyNote, and not by looking for the configured key in the keyring. After a reset, the
// keyring may lack the configured key because the keys were rotated, and the node still needs the rotated keys.
func (n *Node) followGossipKey() error {
	if len(n.opts.GossipKey) == 0 || n.consensus.inCluster() {
		return nil
	}
	id := gossip.KeyID(n.opts.GossipKey)
	before, err := n.store.Note(gossipKeyNote)
	if err != nil || string(before) == id {
		return err
	}
	if len(before) > 0 {
		if err := os.Remove(n.opts.KeyringFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cluster: replacing the gossip key: %w", err)
		}
	}
	return n.store.SetNote(gossipKeyNote, []byte(id))
}

// startedAlone returns a warning if BootstrapExpect is 2 or more, but this node is the only member of its cluster.
func (n *Node) startedAlone() string {
	servers, err := n.consensus.servers()
	if err != nil || len(servers) != 1 || n.opts.BootstrapExpect < 2 || n.joining.wasRecovered() {
		return ""
	}
	return fmt.Sprintf("--bootstrap-expect is %d, but this node is a cluster of its own and joins no other: if it was started before it was configured "+
		"and has no tables, stop it, move its data directory away, and start it again", n.opts.BootstrapExpect)
}
