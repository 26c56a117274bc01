package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/base/background"
)

// A term stream is a connection on which one node asks another one for its term, and a leader also for a
// read index. Every read needs such a question, so questions and answers are a few bytes of fixed size:
// HTTP/2 needs eight times the CPU for them.
const (
	questionBytes = 8
	answerBytes   = 24
)

// termAnswer is the answer to a question on a term stream.
type termAnswer struct {
	term uint64
	// index is 0 if the question was only for the term, or if the node can't prove that it leads.
	index uint64
	nowMs uint64 // replicated time, if there is an index
}

// termStream asks other nodes, one question at a time, and keeps the connection to the last one.
type termStream struct {
	streams *raftStreams
	conn    net.Conn
	to      string // id@address
}

// ask sends this node's term to another node, to get a read index if that is the leader. If the term is 0,
// it only asks for the other node's term.
func (s *termStream) ask(ctx context.Context, id, address string, term uint64) (a termAnswer, err error) {
	if to := id + "@" + address; s.conn == nil || s.to != to {
		s.close()
		header := port.TermHeader(s.streams.ClusterID(), id, s.streams.opts.ID)
		if s.conn, err = s.streams.open(ctx, header, id, address); err != nil {
			return a, err
		}
		s.to = to
	}
	conn := s.conn
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // fails only if it is closed
	var buf [answerBytes]byte
	binary.BigEndian.PutUint64(buf[:], term)
	if _, err = conn.Write(buf[:questionBytes]); err == nil {
		_, err = io.ReadFull(conn, buf[:])
	}
	if !stop() || err != nil {
		s.close() // a late answer must not become the answer to the next question
	}
	if err != nil {
		return a, fmt.Errorf("question to %s: %w", s.to, err)
	}
	a.term, a.index, a.nowMs = binary.BigEndian.Uint64(buf[:]), binary.BigEndian.Uint64(buf[8:]), binary.BigEndian.Uint64(buf[16:])
	return a, nil
}

func (s *termStream) close() {
	if s.conn != nil {
		_ = s.conn.Close() // an error changes nothing
		s.conn = nil
	}
}

// knowTermStreams reports whether all members run programs with term streams.
func (r *reads) knowTermStreams() bool { return r.commandVersion() >= command.TermStreamsVersion }

// answerTermStreams answers the questions of other nodes until the port is closed.
func (r *reads) answerTermStreams(streams net.Listener) {
	var answering sync.WaitGroup
	defer answering.Wait()
	for {
		conn, err := streams.Accept()
		if err != nil {
			return
		}
		answering.Go(func() {
			defer func() { _ = conn.Close() }() // an error changes nothing
			defer background.Recover(r.logger, nil)
			r.answerTermStream(conn)
		})
	}
}

func (r *reads) answerTermStream(conn net.Conn) {
	asker, err := port.ReadName(conn)
	for buf := make([]byte, answerBytes); err == nil; {
		if _, err = io.ReadFull(conn, buf[:questionBytes]); err != nil {
			return
		}
		a := r.answerTerm(r.ctx, asker, binary.BigEndian.Uint64(buf))
		binary.BigEndian.PutUint64(buf, a.term)
		binary.BigEndian.PutUint64(buf[8:], a.index)
		binary.BigEndian.PutUint64(buf[16:], a.nowMs)
		_, err = conn.Write(buf)
	}
}

// answerTerm answers a node whose term was the given one when it asked; 0 if it needs no read index.
func (r *reads) answerTerm(ctx context.Context, asker string, term uint64) termAnswer {
	a := termAnswer{term: r.raft.CurrentTerm()}
	if term == 0 {
		return a
	}
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	index, err := r.leaderIndex(ctx, term, asker)
	if err != nil {
		r.logger.Debug("read index not confirmed", "error", err)
		return a
	}
	a.index, a.nowMs = index, r.clock.known()
	return a
}

// voters are the other voters that a leader asks for their terms. Only one goroutine uses them.
type voters struct {
	*reads
	known map[raft.Server]*voter
}

type voter struct {
	*rounds  // ask for its term
	answered time.Time
}

// nextVoterAfter is how long an answer may take before a leader asks one more voter.
const nextVoterAfter = 5 * time.Millisecond

// confirm asks as many voters for their term as a quorum needs, and another one for each that is late or
// refuses. It returns nil once a quorum, this node included, has the term.
func (v *voters) confirm(ctx context.Context, term uint64, servers []raft.Server) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	need, waiting, underWay := missing(servers, v.opts.ID), v.others(servers), 0
	answers := make(chan *voter, len(servers)) // nil if a voter does not have the term
	askNext := func() {
		if len(waiting) == 0 {
			return
		}
		next := waiting[0]
		waiting = waiting[1:]
		underWay++
		go func() {
			if got, err := next.join(ctx); err != nil || got != term {
				next = nil
			}
			answers <- next
		}()
	}
	for range need {
		askNext()
	}
	late := time.NewTicker(nextVoterAfter)
	defer late.Stop()
	for need > 0 {
		select {
		case voter := <-answers:
			underWay--
			if voter == nil {
				askNext()
			} else {
				need--
				voter.answered = time.Now()
			}
			if underWay < need {
				return errNotLeader
			}
		case <-late.C:
			askNext()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// others returns the other voters. The first ones have answered last, so they are likely to answer again.
func (v *voters) others(servers []raft.Server) []*voter {
	var out []*voter
	for _, s := range servers {
		if !isVoter(s) || string(s.ID) == v.opts.ID {
			continue
		}
		if v.known[s] == nil {
			v.known[s] = &voter{rounds: newRounds(roundTimeout, v.termOf(s))}
		}
		out = append(out, v.known[s])
	}
	slices.SortStableFunc(out, func(a, b *voter) int { return b.answered.Compare(a.answered) })
	return out
}

// termOf returns a function that asks a voter for its term.
func (v *voters) termOf(s raft.Server) func(context.Context) (uint64, error) {
	stream := &termStream{streams: v.toLeader.streams}
	return func(ctx context.Context) (uint64, error) {
		if !v.knowTermStreams() {
			status, err := v.status(ctx, string(s.ID), string(s.Address))
			return status.GetTerm(), err
		}
		answer, err := stream.ask(ctx, string(s.ID), string(s.Address), 0)
		return answer.term, err
	}
}

func (v *voters) close() {
	for _, voter := range v.known {
		voter.close()
	}
}
