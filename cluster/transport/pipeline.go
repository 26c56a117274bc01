package transport

import (
	"sync"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/wake"
)

// pipeline is raft's pipeline to one follower. It also announces commits.
//
// Raft sends the commit index to a follower with its next request, or CommitTimeout later
// if there is none, and reads on the follower wait for it. So when the commit index moves
// and no request is under way, the pipeline sends one of its own, the announcement: no
// entries, the last position that was sent as the previous one, and the commit index. Raft
// does not get the response.
//
// An announcement is safe because raft's own next request would have the same content:
//   - The previous entry is the last one sent on this pipeline, so the follower accepts
//     the request only if its log equals the leader's up to there.
//   - The commit index is at most that entry: later entries in the follower's log might
//     come from another leader.
//   - The commit index was read while this node led in the request's term: the term is
//     compared after the reading, and terms only grow.
//   - One lock keeps the order of requests: an announcement never overtakes its entries.
type pipeline struct {
	inner     raft.AppendPipeline
	peer      raft.ServerID
	transport *Transport

	// out has room for all responses, because raft stops reading at the first refusal.
	out    chan raft.AppendFuture
	kick   chan struct{}
	closed chan struct{}
	once   sync.Once

	// sending has a value while a request is sent. Take it before mu. It is no mutex, because a
	// request can wait for a timeout, and virtual time stands still while a goroutine waits for a mutex.
	sending chan struct{}

	mu        sync.Mutex
	underWay  []flight
	last      *raft.AppendEntriesRequest // header and term of the last request
	prev      position                   // last entry that was sent
	announced uint64                     // highest commit index that was sent
}

type position struct{ index, term uint64 }

// flight is a request without a response yet. Responses arrive in the order of requests.
type flight struct {
	sent uint64
	own  bool // an announcement, or not the last part of raft's request
}

// outRoom is more than a pipeline can have under way.
const outRoom = 64

func newPipeline(inner raft.AppendPipeline, peer raft.ServerID, t *Transport) *pipeline {
	p := &pipeline{
		inner: inner, peer: peer, transport: t,
		out:     make(chan raft.AppendFuture, outRoom),
		kick:    make(chan struct{}, 1),
		sending: make(chan struct{}, 1),
		closed:  make(chan struct{}),
	}
	go p.relay()
	go p.announceLoop()
	return p
}

// AppendEntries implements raft.AppendPipeline. It splits a request with much data. Raft only gets
// the last response: the follower accepts that part only if it has accepted the ones before.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	for part := *args; ; {
		entries, err := p.transport.opts.Load(part.Entries, 0)
		if err != nil {
			return nil, err
		}
		rest := part.Entries[len(entries):]
		part.Entries = entries
		if len(rest) == 0 {
			return p.send(&part, resp, false)
		}
		sent := part
		if _, err := p.send(&sent, new(raft.AppendEntriesResponse), true); err != nil {
			return nil, err
		}
		last := entries[len(entries)-1]
		part.PrevLogEntry, part.PrevLogTerm, part.Entries = last.Index, last.Term, rest
	}
}

// send sends one request. The caller holds p.sending.
func (p *pipeline) send(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, own bool) (raft.AppendFuture, error) {
	if p.transport.withdrawal.hasResigned(args.Term) {
		return nil, errWithdrawn
	}
	limitCommit(args)
	p.mu.Lock()
	p.underWay = append(p.underWay, flight{sent: p.transport.acks.mark(), own: own})
	p.mu.Unlock()
	future, err := p.inner.AppendEntries(args, resp)
	if err != nil {
		// The stream may have ended in the middle of a request, so send no announcements.
		p.mu.Lock()
		p.last = nil
		p.mu.Unlock()
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.announced = max(p.announced, args.LeaderCommitIndex)
	p.prev = position{args.PrevLogEntry, args.PrevLogTerm}
	if n := len(args.Entries); n > 0 {
		p.prev = position{args.Entries[n-1].Index, args.Entries[n-1].Term}
	}
	p.last = &raft.AppendEntriesRequest{RPCHeader: args.RPCHeader, Term: args.Term}
	return future, nil
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.out }

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.once.Do(func() {
		close(p.closed)
		p.transport.forget(p)
	})
	return p.inner.Close()
}

// relay passes responses on to raft, except those to announcements.
func (p *pipeline) relay() {
	for {
		var future raft.AppendFuture
		select {
		case future = <-p.inner.Consumer():
		case <-p.closed:
			return
		}
		failed := future.Error() != nil
		req, resp := future.Request(), future.Response()
		p.mu.Lock()
		was := p.underWay[0]
		p.underWay = p.underWay[1:]
		idle := len(p.underWay) == 0
		p.mu.Unlock()
		if !failed && resp.Success && resp.Term == req.Term {
			p.transport.acks.accepted(p.peer, req.Term, was.sent)
		}
		if was.own {
			continue // after a refusal, raft's own next request is refused too
		}
		select {
		case p.out <- future:
		case <-p.closed:
			return
		}
		if idle {
			p.wake() // entries may have been committed meanwhile
		}
	}
}

func (p *pipeline) wake() { wake.One(p.kick) }

func (p *pipeline) announceLoop() {
	for {
		select {
		case <-p.kick:
			p.announce()
		case <-p.closed:
			return
		}
	}
}

// announce sends the commit index if the follower does not have it yet and no other request
// is under way. Otherwise relay wakes the loop again after the last response.
func (p *pipeline) announce() {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	p.mu.Lock()
	last, prev, announced, busy := p.last, p.prev, p.announced, len(p.underWay) > 0
	p.mu.Unlock()
	if last == nil || busy {
		return
	}
	commit, ok := p.transport.opts.Committed(last.Term)
	commit = min(commit, prev.index)
	if !ok || commit <= announced {
		return
	}
	req := *last
	req.PrevLogEntry, req.PrevLogTerm, req.LeaderCommitIndex = prev.index, prev.term, commit
	// Raft's own next request gets the same error, and raft closes the pipeline then.
	_, _ = p.send(&req, new(raft.AppendEntriesResponse), true)
}
