package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/wake"
)

// pipeline is raft's pipeline to one follower. It also announces commits.
//
// Reads on a follower wait for the commit index. Raft sends the commit index only with its next request, or after CommitTimeout if
// it has nothing else to send. So when the commit index advances and no request is under way, the pipeline sends a request of its
// own, the announcement. An announcement has no entries. It carries the commit index, and names the last entry that was sent as its
// previous entry. Raft does not get the response.
//
// An announcement is safe because raft's own next request would have the same content:
//   - The previous entry is the last one sent to the follower. So the follower accepts the announcement only if its log equals the
//     leader's log up to that entry.
//   - The commit index is capped at the previous entry, because later entries in the follower's log might come from another leader.
//   - The commit index was read while this node led in the request's term: the term is checked after the index is read, and terms
//     only grow.
//   - One lock keeps the requests in order, so an announcement never overtakes the entries that it refers to.
type pipeline struct {
	inner     raft.AppendPipeline
	peer      raft.ServerID
	transport *Transport

	// out has room for the responses to all requests in flight, because raft stops reading from the channel after the first refusal.
	out    chan raft.AppendFuture
	kick   chan struct{}
	closed chan struct{}
	once   sync.Once

	// sending is a lock that is held while a request is sent. Acquire it before mu. It is a channel because its holder may
	// wait for a timeout, and the virtual time in tests does not advance while a goroutine waits for a mutex.
	sending chan struct{}

	mu       sync.Mutex
	underWay []flight
	// last is an empty request at the log position where the last sent request ended; see endOf. It is nil if there was no such request, and
	// after an error.
	last *raft.AppendEntriesRequest
	// confirmed is when the follower last accepted a request; zero after a refusal or an error.
	confirmed time.Time
}

// endOf returns an empty request that continues at the log position where args ends.
func endOf(args *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	end := *args
	if n := len(args.Entries); n > 0 {
		end.PrevLogEntry, end.PrevLogTerm = args.Entries[n-1].Index, args.Entries[n-1].Term
	}
	end.Entries = nil
	return &end
}

// flight is a request without a response yet. Responses arrive in the order of requests.
type flight struct {
	sent uint64
	own  bool // an announcement, or not the last part of raft's request
}

// outRoom is the capacity of pipeline.out. It exceeds the number of requests that a pipeline can have in flight.
const outRoom = 64

// repeatInterval is how often an idle pipeline repeats its last request, to find a broken stream.
const repeatInterval = time.Second / 2

// newPipeline returns a pipeline to a peer. The parameter last marks the log position at which the previous request to the peer ended, and may
// be nil.
func newPipeline(inner raft.AppendPipeline, peer raft.ServerID, last *raft.AppendEntriesRequest, t *Transport) *pipeline {
	p := &pipeline{
		inner: inner, peer: peer, last: last, transport: t,
		out:     make(chan raft.AppendFuture, outRoom),
		kick:    make(chan struct{}, 1),
		sending: make(chan struct{}, 1),
		closed:  make(chan struct{}),
	}
	go p.relay()
	go p.announceLoop()
	return p
}

// AppendEntries implements raft.AppendPipeline. It splits a large request into parts. Raft gets only the response to the last part.
// This response is enough, because the follower accepts the last part only if it has accepted the earlier ones.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	if p.isRedundant(args) {
		return nil, nil //nolint:nilnil // raft takes all futures from Consumer
	}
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

// isRedundant reports whether a request only repeats the previous one. Raft sends such a request after each CommitTimeout.
func (p *pipeline) isRedundant(args *raft.AppendEntriesRequest) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	// Never skip a request while others are in flight. During a leadership transfer, raft repeats its request in a tight loop until
	// the requests in flight have a response. If the repeats were skipped instead of sent, nothing would slow that loop down.
	idle := len(p.underWay) == 0 && time.Since(p.confirmed) < repeatInterval
	if !idle || p.last == nil || len(args.Entries) > 0 {
		return false
	}
	return args.LeaderCommitIndex <= p.last.LeaderCommitIndex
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
	p.last = endOf(args)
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

// relay passes the follower's responses on to raft. It drops the responses to announcements, and to all but the last part of a split request.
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
		accepted := !failed && resp.Success && resp.Term == req.Term
		p.mu.Lock()
		p.confirmed = time.Time{}
		if accepted {
			p.confirmed = time.Now()
		}
		was := p.underWay[0]
		p.underWay = p.underWay[1:]
		idle := len(p.underWay) == 0
		p.mu.Unlock()
		if accepted {
			p.transport.acks.accepted(p.peer, req.Term, was.sent)
		}
		if idle {
			p.wake() // entries may have been committed meanwhile
		}
		if was.own {
			continue // after a refusal, raft's own next request is refused too
		}
		select {
		case p.out <- future:
		case <-p.closed:
			return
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

// announce sends the commit index if the follower does not have it yet and no other request is under way. If requests are under
// way, relay triggers another attempt after the last response.
func (p *pipeline) announce() {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	p.mu.Lock()
	last, busy := p.last, len(p.underWay) > 0
	p.mu.Unlock()
	if last == nil || busy {
		return
	}
	commit, ok := p.transport.opts.Committed(last.Term)
	commit = min(commit, last.PrevLogEntry)
	if !ok || commit <= last.LeaderCommitIndex {
		return
	}
	req := *last
	req.LeaderCommitIndex = commit
	// Ignore an error here. Raft's own next request gets the same error, and raft then closes the pipeline.
	_, _ = p.send(&req, new(raft.AppendEntriesResponse), true)
}
