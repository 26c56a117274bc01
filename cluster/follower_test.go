package cluster

import (
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// pipeStreams connects a transport with itself.
type pipeStreams struct{ *lane }

func (p pipeStreams) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	here, there := net.Pipe()
	if !p.offer(there) {
		return nil, net.ErrClosed
	}
	return here, nil
}

// follower is Raft on a store. The test is its leader.
type follower struct {
	t      *testing.T
	store  *store
	raft   *raft.Raft
	leader *transport
}

// newFollower starts a follower with entries of the terms 1, 1, 2, 2 and 2. It has no journal, so each write is a transaction.
func newFollower(t *testing.T, s *store) *follower {
	t.Helper()
	f := &follower{t: t, store: s}
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger = "follower", hclog.NewNullLogger()
	conf.HeartbeatTimeout, conf.ElectionTimeout = time.Hour, time.Hour
	network := raft.NewNetworkTransport(pipeStreams{newLane(nodeAddr("follower"))}, 1, time.Minute, io.Discard)
	f.leader = &transport{
		NetworkTransport: network, acks: newAcks(), pipelines: make(map[*pipeline]struct{}),
		leading: leading{committed: func(uint64) (uint64, bool) { return 0, false }},
	}
	var err error
	if f.raft, err = raft.NewRaft(conf, &raft.MockFSM{}, &logs{s}, &stable{s}, s.snapshots, network); err != nil {
		t.Fatal(err)
	}
	applied := f.raft.AppliedIndex
	s.applied.Store(&applied)
	if !f.send(0, 1, 1, 2, 2, 2) {
		t.Fatal("the first entries were refused")
	}
	return f
}

// appendRequest has the entries of a leader's log that come after an index. The log is given by the terms of its entries.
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

// send sends an appendRequest.
func (f *follower) send(after int, terms ...uint64) (accepted bool) {
	f.t.Helper()
	return f.call(appendRequest(after, terms...))
}

func (f *follower) call(req *raft.AppendEntriesRequest) (accepted bool) {
	f.t.Helper()
	var resp raft.AppendEntriesResponse
	if err := f.leader.AppendEntries("follower", "follower", req, &resp); err != nil {
		f.t.Fatal(err)
	}
	return resp.Success
}

// expectAfterRestart stops the follower and compares the terms of the entries on its disk.
func (f *follower) expectAfterRestart(terms ...uint64) {
	f.t.Helper()
	if err := f.raft.Shutdown().Error(); err != nil {
		f.t.Error(err)
	}
	f.leader.CloseStreams()
	after := crashed(f.t, f.store)
	var got []uint64
	err := after.backwards(func(entry *raft.Log) (bool, error) {
		got = slices.Insert(got, 0, entry.Term)
		return false, nil
	})
	if err != nil || !slices.Equal(got, terms) {
		f.t.Errorf("the log has the terms %v instead of %v: %v", got, terms, err)
	}
	for _, s := range []*store{after, f.store} {
		if err := s.close(); err != nil {
			f.t.Error(err)
		}
	}
}

func (f *follower) callInPipeline(req *raft.AppendEntriesRequest) (accepted bool) {
	f.t.Helper()
	p, err := f.leader.AppendEntriesPipeline("follower", "follower")
	if err != nil {
		f.t.Fatal(err)
	}
	defer p.Close()
	if _, err := p.AppendEntries(req, new(raft.AppendEntriesResponse)); err != nil {
		f.t.Fatal(err)
	}
	return (<-p.Consumer()).Response().Success
}

// After many refusals, a leader sends entries from long before the place where the logs differ. The follower must not
// take its own entries behind those for committed.
func TestFollowerCommitsOnlyComparedEntries(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(*follower, *raft.AppendEntriesRequest) bool{
		"call": (*follower).call, "pipeline": (*follower).callInPipeline,
	} {
		f := newFollower(t, newTestStore(t))
		log := []uint64{1, 1, 3, 3, 3, 3}
		req := appendRequest(1, log[:2]...)
		req.LeaderCommitIndex = uint64(len(log))
		if !call(f, req) || f.raft.CommitIndex() != 2 {
			t.Errorf("%s: the logs are equal up to entry 2, and the follower has committed entry %d", name, f.raft.CommitIndex())
		}
		req = appendRequest(2, log...)
		req.LeaderCommitIndex = uint64(len(log))
		if !call(f, req) || f.raft.CommitIndex() != 6 {
			t.Errorf("%s: the follower has all 6 entries, and has committed entry %d", name, f.raft.CommitIndex())
		}
		f.expectAfterRestart(log...)
	}
}

// A snapshot says nothing about the follower's own entries before it. If they stayed in its log, it would later send
// them to new nodes, and archive them, although they may never have been committed.
func TestFollowerDropsEntriesBeforeAGap(t *testing.T) {
	t.Parallel()
	f := newFollower(t, newTestStore(t))
	log := []uint64{1, 1, 3, 3, 3, 3, 3, 3, 3, 4}
	const index, emptyState = 8, "\x90"
	req := &raft.InstallSnapshotRequest{
		RPCHeader: appendRequest(0).RPCHeader, SnapshotVersion: raft.SnapshotVersionMax, Term: 9,
		LastLogIndex: index, LastLogTerm: log[index-1], Size: int64(len(emptyState)),
		Configuration: raft.EncodeConfiguration(raft.Configuration{}),
	}
	var resp raft.InstallSnapshotResponse
	if err := f.leader.NetworkTransport.InstallSnapshot("follower", "follower", req, &resp, strings.NewReader(emptyState)); err != nil || !resp.Success {
		t.Fatalf("the snapshot was refused: %v", err)
	}
	if !f.send(index, log...) {
		t.Error("the entries after the snapshot were refused")
	}
	if first, _, err := (&logs{f.store}).bounds(); err != nil || first != index+1 {
		t.Fatalf("the log begins with entry %d instead of %d: %v", first, index+1, err)
	}
	f.expectAfterRestart(log[index:]...)
}
