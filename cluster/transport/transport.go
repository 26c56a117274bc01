// Package transport carries Raft's messages between nodes. It extends the transport of the raft library. The section "Replication" of
// ../DESIGN.md has the reasons for the extensions.
package transport

import (
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const (
	// Timeout bounds one Raft call. It is longer than any healthy sync. It is also short enough to close a connection soon after a
	// partition has broken it on one side only.
	Timeout = 3 * time.Second
	// connPool is the number of idle connections to a peer.
	connPool = 3
	// maxInFlight is how many requests a pipeline has in progress: one is prepared while another one awaits its
	// response. Higher values were measured to be slower.
	maxInFlight = 2
)

// Transport is raft's network transport with four additions: it records which peers accept this node as leader (see acks), it
// announces commits (see pipeline), it waits for peers that are down (see awaitReturn), and it can give up leadership (see
// withdrawal). Transport must have the method RequestPreVote, because otherwise raft turns pre-vote off.
type Transport struct {
	*raft.NetworkTransport
	acks     *acks
	opts     Options
	mainLoop chan<- raft.RPC
	// handingOver is set during a leadership transfer. While it is set, awaitReturn does not wait for a peer that is down.
	handingOver atomic.Bool
	withdrawal  withdrawal

	mu        sync.Mutex
	pipelines map[*pipeline]struct{}
	// ends holds, for each peer, the log position after the last request that the peer accepted outside a pipeline. The peer's
	// next pipeline starts from that position, so that the pipeline can announce even the first commit of a term.
	ends map[raft.ServerID]*raft.AppendEntriesRequest
}

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// Options configure a transport. All fields are required. The transport is created before raft, so it queries raft through callbacks.
type Options struct {
	// Streams provides the connections. Its Dial method receives addresses of the form id@address; see SplitAddress.
	Streams raft.StreamLayer
	// Closed is a channel that is closed when Streams shuts down.
	Closed <-chan struct{}
	// Load fills in entry data that the log store has omitted. To limit memory, it may return only a prefix of the
	// entries.
	Load   func(entries []*raft.Log, applied uint64) ([]*raft.Log, error)
	Logger hclog.Logger
	// Committed returns the commit index; ok is false if this node does not lead in the term.
	Committed func(term uint64) (index uint64, ok bool)
	// Follows reports whether this node is a follower in the term.
	Follows func(term uint64) bool
	// CandidateFollows reports whether this node is in the candidate state although it knows a leader.
	CandidateFollows func() bool
	// Servers returns the configuration.
	Servers func() []raft.Server
}

// New returns a transport that accepts streams.
func New(opts Options) (*Transport, error) {
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:          opts.Streams,
		MaxPool:         connPool,
		MaxRPCsInFlight: maxInFlight,
		Timeout:         Timeout,
		Logger:          opts.Logger,
	})
	mainLoop, err := sendingEnd(network, network.Consumer())
	if err != nil {
		return nil, errors.Join(err, network.Close())
	}
	return &Transport{
		NetworkTransport: network, opts: opts, mainLoop: mainLoop, acks: newAcks(),
		pipelines: make(map[*pipeline]struct{}), ends: make(map[raft.ServerID]*raft.AppendEntriesRequest),
	}, nil
}

// sendingEnd uses reflection to get the channel that feeds requests to raft's main loop. The library exposes only its
// receiving end. The alternative, a second channel, would need a goroutine that relays every request.
func sendingEnd(network any, receiving <-chan raft.RPC) (chan<- raft.RPC, error) {
	field := reflect.ValueOf(network).Elem().FieldByName("consumeCh")
	if field.IsValid() && field.Type() == reflect.TypeFor[chan raft.RPC]() {
		if requests := *(*chan raft.RPC)(field.Addr().UnsafePointer()); requests == receiving {
			return requests, nil
		}
	}
	return nil, errors.New("this binary was built with an unsupported version of hashicorp/raft: NetworkTransport.consumeCh is not its channel of requests")
}

// withID puts a node's id before its address, so that the streams know which node they dial.
func withID(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(string(id) + "@" + string(address))
}

// SplitAddress returns the id and the address of the node that a transport dials.
func SplitAddress(to raft.ServerAddress) (id, address string) {
	at := strings.LastIndexByte(string(to), '@')
	return string(to[:max(at, 0)]), string(to[at+1:])
}

// LastContact returns when a peer last accepted a request of the term; zero if never.
func (t *Transport) LastContact(peer raft.ServerID, term uint64) time.Time {
	return t.acks.lastContact(peer, term)
}

// SetHandingOver marks the beginning and the end of a transfer of leadership.
func (t *Transport) SetHandingOver(is bool) { t.handingOver.Store(is) }

// AppendEntries implements raft.Transport, and also carries heartbeats. It may shorten args.Entries to a prefix; raft
// then continues after the last entry of that prefix.
func (t *Transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (err error) {
	if args.Entries, err = t.opts.Load(args.Entries, 0); err != nil {
		return err
	}
	limitCommit(args)
	err = t.appendEntries(id, target, args, resp)
	if err == nil || isHeartbeat(args) || !t.awaitReturn(id, args.Term) {
		return err
	}
	return t.appendEntries(id, target, args, resp)
}

// limitCommit caps a request's commit index at the request's last entry, because the follower's log is known to match
// only up to there. Without the cap, the follower could commit later entries that remain from a former leader.
func limitCommit(args *raft.AppendEntriesRequest) {
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, args.PrevLogEntry+uint64(len(args.Entries)))
}

// SetHeartbeatHandler implements raft.Transport. Raft handles heartbeats outside its main loop, so that they don't wait for the
// disk. But a heartbeat that changes the term races with the main loop. It could overwrite a newer term, in which this node has
// already voted. So heartbeats that change the term or the role are routed through the main loop.
func (t *Transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if args, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && t.opts.Follows(args.Term) {
			handle(rpc)
			return
		}
		t.toMainLoop(rpc)
	})
}

// toMainLoop gives a request to raft as if it came from the network.
func (t *Transport) toMainLoop(rpc raft.RPC) {
	select {
	case t.mainLoop <- rpc:
	case <-t.opts.Closed:
	case <-time.After(Timeout):
		rpc.Respond(nil, raft.ErrEnqueueTimeout)
	}
}

// TimeoutNow implements raft.Transport.
func (t *Transport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.NetworkTransport.TimeoutNow(id, withID(id, target), args, resp)
}

// InstallSnapshot implements raft.Transport.
func (t *Transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if t.withdrawal.hasResigned(args.Term) {
		return errWithdrawn
	}
	err := t.NetworkTransport.InstallSnapshot(id, withID(id, target), args, resp, data)
	if err != nil {
		// The snapshot data can't be read twice, so leave the retry to raft. Delay that retry until the peer is back.
		t.awaitReturn(id, args.Term)
	}
	return err
}

// isHeartbeat reports whether a request is a heartbeat, by the same rule that the receiving transport uses.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0
}

// returnPoll is how often awaitReturn checks for a heartbeat.
const returnPoll = 20 * time.Millisecond

// awaitReturn waits until a peer responds to a heartbeat again. It returns false if this node stops leading in the given term before that.
//
// Waiting here avoids raft's replication backoff, which grows to ten seconds and can't be interrupted. A restarted peer would
// receive no entries during that backoff. Heartbeats find the peer sooner, because they back off for at most half a heartbeat
// timeout. The caller retries its request just once: if a peer accepts heartbeats but fails other requests, raft's backoff is
// appropriate.
func (t *Transport) awaitReturn(id raft.ServerID, term uint64) bool {
	since := t.acks.mark()
	ticker := time.NewTicker(returnPoll)
	defer ticker.Stop()
	for {
		if t.handingOver.Load() || t.withdrawal.hasResigned(term) {
			return false
		}
		if _, leads := t.opts.Committed(term); !leads || !slices.ContainsFunc(t.opts.Servers(), func(s raft.Server) bool { return s.ID == id }) {
			return false
		}
		if t.acks.since(id, term, since) {
			return true
		}
		<-ticker.C
	}
}

func (t *Transport) appendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if t.withdrawal.hasResigned(args.Term) {
		return errWithdrawn
	}
	sent := t.acks.mark()
	if err := t.NetworkTransport.AppendEntries(id, withID(id, target), args, resp); err != nil {
		return err
	}
	if !resp.Success || resp.Term != args.Term {
		return nil
	}
	t.acks.accepted(id, args.Term, sent)
	if !isHeartbeat(args) {
		t.mu.Lock()
		t.ends[id] = endOf(args)
		t.mu.Unlock()
	}
	return nil
}

// AppendEntriesPipeline implements raft.Transport.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, withID(id, target))
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	p := newPipeline(inner, id, t.ends[id], t)
	delete(t.ends, id)
	t.pipelines[p] = struct{}{}
	p.wake()
	return p, nil
}

// Announce makes the pipelines send the commit index to all followers. It never blocks.
func (t *Transport) Announce() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for p := range t.pipelines {
		p.wake()
	}
}

func (t *Transport) forget(p *pipeline) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.pipelines, p)
}
