package cluster

import "fmt"

// CheckPromoted returns ErrNotReady while this node waits to be promoted to voter. It returns nil for a voter, and for a node that is
// configured as a nonvoter or was demoted by an operator. While Node.Ready returns an error, the result may be outdated. This check must not
// become part of Node.Ready, because the autopilot promotes only ready nodes.
func (n *Node) CheckPromoted() error {
	if n.opts.Nonvoter {
		return nil
	}
	_, servers := n.configuration.committed()
	self, isMember := find(servers, n.opts.ID)
	if isMember && isVoter(self) && n.Votes() {
		return nil
	}
	record, _, err := n.autopilot.record(n.opts.ID)
	if err != nil {
		return fmt.Errorf("%w: the state can't be read", ErrNotReady)
	}
	if record.GetHeld() {
		return nil
	}
	return fmt.Errorf("%w: this node has no vote yet; stop no other node until it has", ErrNotReady)
}
