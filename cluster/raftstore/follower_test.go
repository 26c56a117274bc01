package raftstore

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// follower is a Raft instance on a store. The test acts as its leader.
type follower struct {
	t      *testing.T
	store  *Store
	raft   *raft.Raft
	leader *raft.InmemTransport
}

// newFollower starts a follower with five entries, which have the terms 1, 1, 2, 2 and 2. The store has no journal, so each write goes
// directly to the database in a transaction.
func newFollower(t *testing.T, s *Store) *follower {
	t.Helper()
	f := &follower{t: t, store: s}
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger = "follower", hclog.NewNullLogger()
	conf.HeartbeatTimeout, conf.ElectionTimeout = time.Hour, time.Hour
	_, network := raft.NewInmemTransportWithTimeout("follower", await.Timeout)
	network.Connect("follower", network)
	f.leader = network
	var err error
	if f.raft, err = raft.NewRaft(conf, &raft.MockFSM{}, s.Log(), &stable{s}, s.snapshots, network); err != nil {
		t.Fatal(err)
	}
	applied := f.raft.AppliedIndex
	s.applied.Store(&applied)
	if !f.send(0, 1, 1, 2, 2, 2) {
		t.Fatal("the first entries were refused")
	}
	return f
}

// send sends an appendRequest.
func (f *follower) send(after int, terms ...uint64) (accepted bool) {
	f.t.Helper()
	var resp raft.AppendEntriesResponse
	if err := f.leader.AppendEntries("follower", "follower", appendRequest(after, terms...), &resp); err != nil {
		f.t.Fatal(err)
	}
	return resp.Success
}

// expectAfterRestart stops the follower, and checks that the entries on its disk have the given terms.
func (f *follower) expectAfterRestart(terms ...uint64) {
	f.t.Helper()
	if err := f.raft.Shutdown().Error(); err != nil {
		f.t.Error(err)
	}
	after := crashed(f.t, f.store)
	var got []uint64
	err := after.Log().Backwards(func(entry *raft.Log) (bool, error) {
		got = slices.Insert(got, 0, entry.Term)
		return false, nil
	})
	if err != nil || !slices.Equal(got, terms) {
		f.t.Errorf("the log has the terms %v instead of %v: %v", got, terms, err)
	}
	for _, s := range []*Store{after, f.store} {
		if err := s.Close(); err != nil {
			f.t.Error(err)
		}
	}
}

// A follower that installs a snapshot beyond the end of its log drops its earlier entries. The snapshot does not validate these entries, and
// they may never have been committed. If the follower kept them, it would later send them to new nodes and archive them.
func TestFollowerDropsEntriesBeforeAGap(t *testing.T) {
	t.Parallel()
	f := newFollower(t, newTestStore(t))
	log := []uint64{1, 1, 3, 3, 3, 3, 3, 3, 3, 4}
	const index = 8
	req := &raft.InstallSnapshotRequest{
		RPCHeader: appendRequest(0).RPCHeader, SnapshotVersion: raft.SnapshotVersionMax, Term: 9,
		LastLogIndex: index, LastLogTerm: log[index-1], Size: int64(len(emptyState)),
		Configuration: raft.EncodeConfiguration(raft.Configuration{}),
	}
	var resp raft.InstallSnapshotResponse
	if err := f.leader.InstallSnapshot("follower", "follower", req, &resp, strings.NewReader(emptyState)); err != nil || !resp.Success {
		t.Fatalf("the snapshot was refused: %v", err)
	}
	if !f.send(index, log...) {
		t.Error("the entries after the snapshot were refused")
	}
	if first, _, err := f.store.Log().Bounds(); err != nil || first != index+1 {
		t.Fatalf("the log begins with entry %d instead of %d: %v", first, index+1, err)
	}
	f.expectAfterRestart(log[index:]...)
}

// A leader may overwrite a follower's uncommitted entries. If the leader tries to overwrite a committed entry, the follower's
// log stays unchanged.
func TestFollowerKeepsCommittedEntries(t *testing.T) {
	t.Parallel()
	s := newTestStore(t)
	lost := make(chan error, 1)
	s.opts.Lost = func(err error) { lost <- err }
	f := newFollower(t, s)
	commit := appendRequest(3, 1, 1, 2)
	commit.LeaderCommitIndex = 3
	if err := f.leader.AppendEntries("follower", "follower", commit, &raft.AppendEntriesResponse{}); err != nil {
		t.Fatal(err)
	}
	if !f.send(3, 1, 1, 2, 3) || len(lost) > 0 {
		t.Fatal("an entry that is not committed was not replaced")
	}
	if f.send(2, 1, 1, 4) || len(lost) == 0 || !errors.Is(<-lost, ErrLostChanges) {
		t.Error("a committed entry was replaced, or the loss was not reported")
	}
	f.expectAfterRestart(1, 1, 2, 3)
}

func TestFollowerRefusesASnapshotOfAnotherHistory(t *testing.T) {
	t.Parallel()
	s := newTestStore(t)
	lost := make(chan error, 1)
	s.opts.Lost = func(err error) { lost <- err }
	f := newFollower(t, s)
	commit := appendRequest(3, 1, 1, 2)
	commit.LeaderCommitIndex = 3
	if err := f.leader.AppendEntries("follower", "follower", commit, &raft.AppendEntriesResponse{}); err != nil {
		t.Fatal(err)
	}
	req := &raft.InstallSnapshotRequest{
		RPCHeader: commit.RPCHeader, SnapshotVersion: 1, Term: commit.Term, LastLogIndex: 10, LastLogTerm: 1,
		Configuration: raft.EncodeConfiguration(raft.Configuration{}), Size: int64(len(emptyState)),
	}
	err := f.leader.InstallSnapshot("follower", "follower", req, &raft.InstallSnapshotResponse{}, strings.NewReader(emptyState))
	if err == nil || len(lost) == 0 || !errors.Is(<-lost, ErrLostChanges) {
		t.Errorf("the snapshot replaced a committed entry, or the loss was not reported: %v", err)
	}
}

// emptyState is the snapshot of a follower's state machine that has applied no entries.
const emptyState = "\x90"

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
