package maintenance

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const (
	// leaderWaits is how long the leader waits before it runs a new task itself, so that a follower's worker can
	// acquire the task first.
	leaderWaits = 1500 * time.Millisecond
	// workerWait is how long a task waits for a worker. A worker was free when the node took the task, but may be busy by now.
	workerWait = 30 * time.Second
	// offerLasts is how long a remote worker counts as free after it has asked for work.
	offerLasts = 3 * worker.PollEvery
	// longestSilence is the time without a message after which a remote worker counts as dead.
	longestSilence = 20 * worker.PollEvery
)

var errNoFreeWorker = errors.New("no worker of this node is free")

// Workers are the workers of one node: its own, and those on other machines that ask it for work. It is safe for concurrent use.
type Workers struct {
	local  func(context.Context, worker.Node) error
	yields func() bool

	busy     chan struct{} // a lock, held while the node's own worker runs
	offers   chan *session
	asked    atomic.Int64 // when a remote worker last found no work, in Unix nanoseconds
	sessions sync.Map     // by id
}

// NewWorkers returns the workers of a node. local runs the node's own worker, and is nil if the node has none. The function yields
// reports whether this node should let other nodes take tasks first.
func NewWorkers(local func(context.Context, worker.Node) error, yields func() bool) *Workers {
	return &Workers{local: local, yields: yields, busy: make(chan struct{}, 1), offers: make(chan *session)}
}

// takes reports whether this node should acquire a task of the given age. It implements tasks.Kind.Takes.
func (w *Workers) takes(age time.Duration) bool {
	return w.hasRemote() || w.local != nil && len(w.busy) == 0 && (age >= leaderWaits || !w.yields())
}

func (w *Workers) hasRemote() bool { return time.Since(time.Unix(0, w.asked.Load())) < offerLasts }

// work gives a run to a free worker, preferably a remote one. The parameter local handles the calls of this node's own worker. The
// parameter remote handles the calls of a remote worker, and is nil if remote workers can't do the run.
func (w *Workers) work(ctx context.Context, local, remote worker.Node) error {
	var offers chan *session
	if remote != nil {
		offers = w.offers
	} else if w.local == nil {
		return fmt.Errorf("%w: the warehouse has credentials of its own, which only a node's own worker gets; set --worker-memory-mb", worker.ErrDied)
	}
	s := &session{id: rand.Text(), messages: make(chan message), over: make(chan struct{})}
	w.sessions.Store(s.id, s)
	defer w.sessions.Delete(s.id)
	defer close(s.over)
	for _, wait := range []time.Duration{offerLasts, workerWait} {
		var busy chan struct{}
		if w.local != nil && (wait == workerWait || offers == nil || !w.hasRemote()) {
			busy = w.busy
		}
		select {
		case busy <- struct{}{}:
			defer func() { <-w.busy }()
			return w.local(ctx, local)
		case offers <- s:
			return s.serve(ctx, remote)
		case <-time.After(wait):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return errNoFreeWorker
}

// session is a run on a remote worker.
type session struct {
	id       string
	messages chan message
	over     chan struct{}
}

type message struct {
	*worker.Message
	reply chan *worker.Reply
}

// serve handles the messages of the worker until its process ends.
func (s *session) serve(ctx context.Context, node worker.Node) error {
	for {
		select {
		case m := <-s.messages:
			switch {
			case m.Ended != nil && *m.Ended == "":
				return nil
			case m.Ended != nil:
				return &worker.ExitError{Message: *m.Ended}
			case m.Call == nil:
				m.reply <- nil
				continue
			}
			reply, err := node(ctx, m.Call)
			if err != nil {
				return err
			}
			m.reply <- reply
		case <-time.After(longestSilence):
			return fmt.Errorf("%w: its machine has been silent for %s", worker.ErrDied, longestSilence)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Exchange handles a message of a remote worker.
func (w *Workers) Exchange(ctx context.Context, m *worker.Message) (*worker.Response, error) {
	if m.Session == "" {
		select {
		case s := <-w.offers:
			w.asked.Store(0)
			return &worker.Response{Session: s.id}, nil
		default:
			w.asked.Store(time.Now().UnixNano())
			return &worker.Response{}, nil
		}
	}
	over := ledger.Refuse(ledger.KindGone, "The run is over, or belongs to another node; give the worker the address of one node, not of a load balancer")
	found, _ := w.sessions.Load(m.Session)
	s, ok := found.(*session)
	if !ok {
		return nil, over
	}
	reply := make(chan *worker.Reply, 1)
	for send := s.messages; ; send = nil {
		select {
		case send <- message{m, reply}:
			if m.Ended != nil {
				return &worker.Response{}, nil
			}
		case r := <-reply:
			return &worker.Response{Session: s.id, Reply: r}, nil
		case <-s.over:
			return nil, over
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
