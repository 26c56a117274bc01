package transport

import (
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// pipeStreams connect a transport with itself.
type pipeStreams struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (p *pipeStreams) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	here, there := net.Pipe()
	p.conns <- there
	return here, nil
}

func (p *pipeStreams) Accept() (net.Conn, error) {
	select {
	case conn := <-p.conns:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipeStreams) Close() error   { close(p.closed); return nil }
func (p *pipeStreams) Addr() net.Addr { return &net.UnixAddr{Name: "follower"} }

// unchanged is an Options.Load function for entries that already have their data.
func unchanged(entries []*raft.Log, _ uint64) ([]*raft.Log, error) { return entries, nil }

// connected returns a transport that receives its own requests.
func connected(t *testing.T, opts Options) *Transport {
	t.Helper()
	streams := &pipeStreams{make(chan net.Conn), make(chan struct{})}
	opts.Streams, opts.Closed, opts.Load, opts.Logger = streams, streams.closed, unchanged, hclog.NewNullLogger()
	tr, err := New(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		tr.CloseStreams()
		_ = tr.Close()
	})
	return tr
}

func openStore(t *testing.T, dir string) *raftstore.Store {
	t.Helper()
	store, err := raftstore.Open(raftstore.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	return store
}

// sendingEnd reads a private field of the raft library. If a new version of the library changes that field, a node refuses to start. This test
// detects such a change.
func TestSendingEnd(t *testing.T) {
	t.Parallel()
	tr := connected(t, Options{})
	go func() { tr.mainLoop <- raft.RPC{Command: "hello"} }()
	if rpc := <-tr.Consumer(); rpc.Command != "hello" {
		t.Errorf("raft's main loop gets %v", rpc)
	}
	requests := make(chan raft.RPC)
	for name, changed := range map[string]any{
		"another name":    &struct{ requests chan raft.RPC }{requests},
		"another type":    &struct{ consumeCh chan *raft.RPC }{make(chan *raft.RPC)},
		"another channel": &struct{ consumeCh chan raft.RPC }{make(chan raft.RPC)},
	} {
		if _, err := sendingEnd(changed, requests); err == nil || !strings.Contains(err.Error(), "unsupported version of hashicorp/raft") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// appendRequest returns a request that carries the end of a leader's log. The parameter "terms" lists the term of each entry in the whole log.
// The parameter "after" is the index of the last entry that the request omits.
func appendRequest(after int, terms ...uint64) *raft.AppendEntriesRequest {
	req := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte("leader")},
		Term:      9, PrevLogEntry: uint64(after),
	}
	for i, term := range terms {
		if i < after {
			req.PrevLogTerm = term
		} else {
			req.Entries = append(req.Entries, &raft.Log{Index: uint64(i + 1), Term: term, Data: []byte("data")})
		}
	}
	return req
}

func call(tr *Transport, req *raft.AppendEntriesRequest) (accepted bool, err error) {
	var resp raft.AppendEntriesResponse
	err = tr.AppendEntries("follower", "follower", req, &resp)
	return resp.Success, err
}

func callInPipeline(tr *Transport, req *raft.AppendEntriesRequest) (accepted bool, err error) {
	p, err := tr.AppendEntriesPipeline("follower", "follower")
	if err != nil {
		return false, err
	}
	defer p.Close()
	if _, err := p.AppendEntries(req, new(raft.AppendEntriesResponse)); err != nil {
		return false, err
	}
	return (<-p.Consumer()).Response().Success, nil
}

// After many refusals, a leader goes far back in its log. Its next request may then end before the index at which the two logs differ. The
// follower must not commit any entry beyond the end of that request.
func TestFollowerCommitsOnlyComparedEntries(t *testing.T) {
	t.Parallel()
	for name, send := range map[string]func(*Transport, *raft.AppendEntriesRequest) (bool, error){"call": call, "pipeline": callInPipeline} {
		dir := t.TempDir()
		store := openStore(t, dir)
		leader := connected(t, Options{Committed: func(uint64) (uint64, bool) { return 0, false }})
		conf := raft.DefaultConfig()
		conf.LocalID, conf.Logger = "follower", hclog.NewNullLogger()
		conf.HeartbeatTimeout, conf.ElectionTimeout = time.Hour, time.Hour
		follower, err := store.Start(conf, &raft.MockFSM{}, leader.NetworkTransport)
		if err != nil {
			t.Fatal(err)
		}
		if ok, err := call(leader, appendRequest(0, 1, 1, 2, 2, 2)); !ok {
			t.Fatalf("the first entries were refused: %v", err)
		}
		log := []uint64{1, 1, 3, 3, 3, 3}
		req := appendRequest(1, log[:2]...)
		req.LeaderCommitIndex = uint64(len(log))
		if ok, err := send(leader, req); !ok || follower.CommitIndex() != 2 {
			t.Errorf("%s: the logs are equal up to entry 2, and the follower has committed entry %d: %v", name, follower.CommitIndex(), err)
		}
		req = appendRequest(2, log...)
		req.LeaderCommitIndex = uint64(len(log))
		if ok, err := send(leader, req); !ok || follower.CommitIndex() != 6 {
			t.Errorf("%s: the follower has all 6 entries, and has committed entry %d: %v", name, follower.CommitIndex(), err)
		}
		if err := follower.Shutdown().Error(); err != nil {
			t.Error(err)
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		var got []uint64
		err = openStore(t, dir).Log().Backwards(func(entry *raft.Log) (bool, error) {
			got = slices.Insert(got, 0, entry.Term)
			return false, nil
		})
		if err != nil || !slices.Equal(got, log) {
			t.Errorf("%s: the log has the terms %v instead of %v: %v", name, got, log, err)
		}
	}
}

// If the transport lacks the method RequestPreVote, raft turns pre-vote off and only logs a warning.
func TestTransportInterfaces(t *testing.T) {
	t.Parallel()
	var tr any = &Transport{}
	if _, ok := tr.(raft.WithPreVote); !ok {
		t.Error("pre-vote is hidden")
	}
	if _, ok := tr.(raft.WithClose); !ok {
		t.Error("Close is hidden")
	}
}

// If a heartbeat changes this node's term or role, the heartbeat must go through raft's main loop.
func TestHeartbeatsThatChangeTheTerm(t *testing.T) {
	t.Parallel()
	tr := connected(t, Options{Follows: func(term uint64) bool { return term == 3 }})
	const beside, mainLoop = 1, 2
	tr.SetHeartbeatHandler(func(rpc raft.RPC) { rpc.Respond(&raft.AppendEntriesResponse{LastLog: beside}, nil) })
	go func() {
		select {
		case rpc := <-tr.Consumer():
			rpc.Respond(&raft.AppendEntriesResponse{LastLog: mainLoop}, nil)
		case <-t.Context().Done():
		}
	}()
	leader := tr.NetworkTransport
	for term, want := range map[uint64]uint64{3: beside, 4: mainLoop} {
		req, resp := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("leader")}, Term: term}, &raft.AppendEntriesResponse{}
		if err := leader.AppendEntries("n1", tr.LocalAddr(), req, resp); err != nil || resp.LastLog != want {
			t.Errorf("a heartbeat of term %d was handled by %d (%v), want %d", term, resp.LastLog, err, want)
		}
	}
}

func TestReplicationWaitsForHeartbeats(t *testing.T) {
	t.Parallel()
	var leads, member atomic.Bool
	newTransport := func() *Transport {
		return &Transport{
			acks: newAcks(),
			opts: Options{
				Committed: func(uint64) (uint64, bool) { return 0, leads.Load() },
				Servers: func() []raft.Server {
					if member.Load() {
						return []raft.Server{{ID: "peer"}}
					}
					return nil
				},
			},
		}
	}
	leads.Store(true)
	member.Store(true)
	tr := newTransport()
	before := tr.acks.mark()
	back := make(chan bool, 1)
	go func() { back <- tr.awaitReturn("peer", 3) }()
	await.True(t, "the wait to begin", func() bool { return tr.acks.count.Load() != before })
	tr.acks.accepted("peer", 3, before) // sent before the peer went
	tr.acks.accepted("other", 3, tr.acks.mark())
	select {
	case <-back:
		t.Fatal("it did not wait")
	case <-time.After(3 * returnPoll):
	}
	tr.acks.accepted("peer", 3, tr.acks.mark())
	if !<-back {
		t.Error("the peer is back and was not found")
	}
	for name, change := range map[string]func(){
		"yields":              func() { tr.handingOver.Store(true) },
		"leads no more":       func() { tr.handingOver.Store(false); leads.Store(false) },
		"the peer is no more": func() { leads.Store(true); tr.handingOver.Store(false); member.Store(false) },
	} {
		change()
		if tr.awaitReturn("peer", 3) {
			t.Errorf("%s: it waited", name)
		}
		leads.Store(true)
		member.Store(true)
		tr.handingOver.Store(false)
	}
}
