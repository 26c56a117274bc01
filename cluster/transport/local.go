package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// localHeader is the header of a request to this node's own raft. It names no sender.
var localHeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}

// ForgetLeader makes this node a follower without a leader, so that it can vote for other candidates. The node learns the leader
// again from the leader's next message. ForgetLeader has no effect if this node is already in a later term. Raft handles requests
// in order, so when ForgetLeader returns, raft has also written the entries that arrived earlier.
func (t *Transport) ForgetLeader(term uint64) {
	t.callSelf(&raft.AppendEntriesRequest{RPCHeader: localHeader, Term: term})
}

// Campaign starts an election without a pre-vote, as a transfer of leadership does.
func (t *Transport) Campaign() {
	t.callSelf(&raft.TimeoutNowRequest{RPCHeader: localHeader})
}

// callSelf sends a request to this node's own raft. It waits until raft has handled the request, but no longer than Timeout.
func (t *Transport) callSelf(request any) {
	handled := make(chan raft.RPCResponse, 1)
	t.toMainLoop(raft.RPC{Command: request, RespChan: handled})
	select {
	case <-handled:
	case <-t.opts.Closed:
	case <-time.After(Timeout):
	}
}
