package transport

import (
	"bytes"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// wire is the other side of a pipeline, controlled by the test.
type wire struct {
	mu    sync.Mutex
	sent  []*raft.AppendEntriesRequest
	calls chan *reply
	done  chan raft.AppendFuture
}

type reply struct {
	req  *raft.AppendEntriesRequest
	resp *raft.AppendEntriesResponse
}

func newWire() *wire {
	return &wire{calls: make(chan *reply, 16), done: make(chan raft.AppendFuture, 16)}
}

func (w *wire) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	w.mu.Lock()
	w.sent = append(w.sent, req)
	w.mu.Unlock()
	r := &reply{req, resp}
	w.calls <- r
	return r, nil
}

func (w *wire) Consumer() <-chan raft.AppendFuture { return w.done }
func (w *wire) Close() error                       { return nil }

func (r *reply) Error() error                          { return nil }
func (r *reply) Start() time.Time                      { return time.Time{} }
func (r *reply) Request() *raft.AppendEntriesRequest   { return r.req }
func (r *reply) Response() *raft.AppendEntriesResponse { return r.resp }

// next waits for the next request.
func (w *wire) next(t *testing.T) *reply {
	t.Helper()
	select {
	case r := <-w.calls:
		return r
	case <-time.After(await.Timeout):
		t.Fatal("nothing was sent")
		return nil
	}
}

func (w *wire) accept(r *reply) {
	r.resp.Success, r.resp.Term = true, r.req.Term
	w.done <- r
}

// stage is a test fixture: a pipeline that is connected to a fake peer (wire), and a commit index that the test sets.
type stage struct {
	*wire
	p    *pipeline
	acks *acks

	mu     sync.Mutex
	commit uint64
	term   uint64
}

func newStage(t *testing.T) *stage {
	t.Helper()
	s := &stage{wire: newWire(), acks: newAcks(), term: 3}
	tr := &Transport{acks: s.acks, pipelines: make(map[*pipeline]struct{}), opts: Options{Load: unchanged, Committed: func(term uint64) (uint64, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.commit, term == s.term
	}}}
	s.p = newPipeline(s.wire, "peer", nil, tr)
	t.Cleanup(func() {
		if err := s.p.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func (s *stage) committed(index uint64) {
	s.mu.Lock()
	s.commit = index
	s.mu.Unlock()
	s.p.wake()
}

func (s *stage) send(t *testing.T, req *raft.AppendEntriesRequest) *reply {
	t.Helper()
	if _, err := s.p.AppendEntries(req, new(raft.AppendEntriesResponse)); err != nil {
		t.Fatal(err)
	}
	return s.next(t)
}

func (s *stage) received(t *testing.T) raft.AppendFuture {
	t.Helper()
	select {
	case f := <-s.p.Consumer():
		return f
	case <-time.After(await.Timeout):
		t.Fatal("raft got no answer")
		return nil
	}
}

func entries(term uint64, indexes ...uint64) []*raft.Log {
	var out []*raft.Log
	for _, i := range indexes {
		out = append(out, &raft.Log{Index: i, Term: term, Data: []byte("data")})
	}
	return out
}

func (s *stage) quiet(t *testing.T, what string) {
	t.Helper()
	// Send a marker request, as raft would. If the marker is the first request to arrive, the pipeline has sent nothing before it.
	r := s.send(t, &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 99, PrevLogTerm: 3, LeaderCommitIndex: 99})
	if r.req.PrevLogEntry != 99 {
		t.Errorf("%s: sent %+v", what, r.req)
	}
}

// The log store passes large entries to Raft without their data. The transport loads the data, and splits the request
// into parts.
func TestLargeRequestIsSentInParts(t *testing.T) {
	t.Parallel()
	log := openStore(t, t.TempDir()).Log()
	whole := entries(3, 1, 2, 3, 4, 5)
	for _, i := range []int{1, 2, 3} {
		whole[i].Data = bytes.Repeat([]byte{byte(i)}, 3<<20)
	}
	if err := log.StoreLogs(whole); err != nil {
		t.Fatal(err)
	}
	req := &raft.AppendEntriesRequest{Term: 3, LeaderCommitIndex: 1}
	for i := range whole {
		entry := new(raft.Log)
		if err := log.GetLog(uint64(i+1), entry); err != nil || len(entry.Data) >= 64<<10 {
			t.Fatalf("entry %d for raft has %d bytes, %v", i+1, len(entry.Data), err)
		}
		req.Entries = append(req.Entries, entry)
	}

	s := newStage(t)
	s.p.transport.opts.Load = log.Load
	first := s.send(t, req)
	second := s.next(t)
	s.accept(first)
	s.accept(second)
	if got := s.received(t); got.Request() != second.req {
		t.Errorf("raft got the response to %+v", got.Request())
	}
	if n := len(first.req.Entries); n != 3 || second.req.PrevLogEntry != 3 || second.req.PrevLogTerm != 3 {
		t.Errorf("%d entries, then those after %d", n, second.req.PrevLogEntry)
	}
	for i, got := range append(first.req.Entries, second.req.Entries...) {
		if got.Index != whole[i].Index || !bytes.Equal(got.Data, whole[i].Data) {
			t.Errorf("entry %d was sent as %d with %d bytes", i+1, got.Index, len(got.Data))
		}
	}
	s.committed(5)
	if got := s.next(t).req; got.PrevLogEntry != 5 || got.LeaderCommitIndex != 5 {
		t.Errorf("announced %d after entry %d", got.LeaderCommitIndex, got.PrevLogEntry)
	}
}

func TestAnnouncedCommits(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	header := raft.RPCHeader{ID: []byte("leader"), Addr: []byte("address")}
	own := s.send(t, &raft.AppendEntriesRequest{
		RPCHeader: header, Term: 3, PrevLogEntry: 4, PrevLogTerm: 2, Entries: entries(3, 5, 6), LeaderCommitIndex: 4,
	})
	before := s.acks.mark()
	s.accept(own)
	if got := s.received(t); got.Request() != own.req {
		t.Fatalf("raft got the answer to %+v", got.Request())
	}
	s.committed(6)
	said := s.next(t)
	if got := said.req; got.PrevLogEntry != 6 || got.PrevLogTerm != 3 || got.LeaderCommitIndex != 6 ||
		got.Term != 3 || len(got.Entries) != 0 || string(got.ID) != "leader" || string(got.Addr) != "address" {
		t.Errorf("announced %+v", got)
	}
	s.accept(said)

	// Raft must not get the response to the announcement. So the next response that raft gets must belong to the request below.
	own = s.send(t, &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 6, PrevLogTerm: 3, Entries: entries(3, 7), LeaderCommitIndex: 6})
	s.accept(own)
	if got := s.received(t); got.Request() != own.req {
		t.Errorf("raft got the answer to %+v", got.Request())
	}
	// A response to a commit announcement acknowledges the leader like any other response.
	if !s.acks.since("peer", 3, before) {
		t.Error("the consent was not noted")
	}
}

func TestAnnouncementsWaitForRequests(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	first := s.send(t, &raft.AppendEntriesRequest{Term: 3, Entries: entries(3, 1), LeaderCommitIndex: 0})
	s.committed(1) // committed by the other followers
	second := s.send(t, &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 1, PrevLogTerm: 3, Entries: entries(3, 2)})
	if len(second.req.Entries) != 1 {
		t.Fatalf("an announcement left while a request was under way: %+v", second.req)
	}
	s.accept(first)
	s.received(t)
	s.accept(second)
	s.received(t)
	said := s.next(t)
	if said.req.LeaderCommitIndex != 1 || said.req.PrevLogEntry != 2 {
		t.Errorf("announced %+v", said.req)
	}
}

func TestSafeAnnouncements(t *testing.T) {
	t.Parallel()
	t.Run("before raft has sent anything", func(t *testing.T) {
		t.Parallel()
		s := newStage(t)
		s.committed(9)
		s.quiet(t, "an announcement without a position")
	})
	t.Run("in another term", func(t *testing.T) {
		t.Parallel()
		s := newStage(t)
		s.accept(s.send(t, &raft.AppendEntriesRequest{Term: 3, Entries: entries(3, 1)}))
		s.received(t)
		s.mu.Lock()
		s.term = 4
		s.mu.Unlock()
		s.committed(1)
		s.quiet(t, "the commit index of another term")
	})
	t.Run("what the follower knows", func(t *testing.T) {
		t.Parallel()
		s := newStage(t)
		s.accept(s.send(t, &raft.AppendEntriesRequest{Term: 3, Entries: entries(3, 1, 2), LeaderCommitIndex: 2}))
		s.received(t)
		s.committed(2)
		s.quiet(t, "old news")
	})
	t.Run("what the follower was not sent", func(t *testing.T) {
		t.Parallel()
		s := newStage(t)
		s.accept(s.send(t, &raft.AppendEntriesRequest{Term: 3, Entries: entries(3, 1, 2), LeaderCommitIndex: 0}))
		s.received(t)
		s.committed(50) // committed by a quorum without this follower
		if said := s.next(t); said.req.LeaderCommitIndex != 2 {
			t.Errorf("announced commit index %d to a follower that has 2 entries", said.req.LeaderCommitIndex)
		}
	})
}
