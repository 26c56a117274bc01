package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/base/background"
)

// leaderLog writes entries to the log while this node leads.
type leaderLog struct {
	self string
	// enqueueTimeout bounds the wait for raft to enqueue an entry.
	enqueueTimeout time.Duration
	raft           interface {
		Apply(data []byte, timeout time.Duration) raft.ApplyFuture
		Barrier(timeout time.Duration) raft.Future
		LeaderCh() <-chan bool
	}
	consensus interface {
		isLeader() bool
		leads() bool
		term() uint64
		openedTerm() uint64
		markOpen(term uint64)
		servers() ([]raft.Server, error)
		await(raft.Future) error
	}
	machine    versioned
	clock      *clock
	succession *succession
	proposed   func(took time.Duration) // see Events
	logger     *slog.Logger

	// entries and transactions count the log entries and the transactions that this node has written as leader.
	entries, transactions atomic.Uint64
}

// reopenPause is how long a new leader waits after a failed attempt to open its term, that is, to write the term's first entry.
const reopenPause = 20 * time.Millisecond

// openTerms opens each term in which this node leads. To open a term, the leader determines the cluster time and writes a first
// entry. If the cluster is new, the leader then creates the cluster's id.
func (l *leaderLog) openTerms(ctx context.Context, findTime func(context.Context, []raft.Server) error, createID func(context.Context)) {
	var creating sync.WaitGroup
	defer creating.Wait()
	for {
		for l.consensus.isLeader() && l.consensus.openedTerm() != l.consensus.term() {
			servers, err := l.consensus.servers()
			if err == nil {
				err = findTime(ctx, servers)
			}
			if err != nil {
				l.logger.Debug("finding the time failed", "error", err)
			} else if l.open() {
				creating.Go(func() {
					defer background.Recover(l.logger, nil)
					createID(ctx)
				})
				break
			}
			select {
			case <-time.After(reopenPause):
			case <-ctx.Done():
				return
			}
		}
		select {
		case <-l.raft.LeaderCh():
		case <-ctx.Done():
			return
		}
	}
}

// open writes the first command of the new term, and reports whether it succeeded. A Raft barrier can't replace this command: a
// barrier never reaches the state machine, so readers could not wait for its index to be applied.
func (l *leaderLog) open() bool {
	term := l.consensus.term()
	if err := l.write(&command.Command{Kind: &command.Command_OpenTerm{OpenTerm: &command.OpenTerm{LeaderId: l.self}}}); err != nil {
		l.logger.Debug("opening the term failed", "term", term, "error", err)
		return false
	}
	// The node may have lost leadership and won it again during the write. In that case the entry may belong to the old term or to the new one.
	if l.consensus.term() != term {
		return false
	}
	l.succession.successor() // the state is current now, so check whether it records a successor cluster
	l.consensus.markOpen(term)
	l.logger.Info("this node leads", "term", term)
	return true
}

// awaitApplied waits until this node has applied the entries of earlier leaders.
func (l *leaderLog) awaitApplied() error { return l.consensus.await(l.raft.Barrier(l.enqueueTimeout)) }

// write puts one internal command into the log.
func (l *leaderLog) write(c *command.Command) error {
	c.TimeMs = l.clock.stamp()
	entry := &command.Entry{Commands: []*command.Command{c}, OffsetMs: l.clock.calendar().OffsetMs}
	if set := c.GetTransaction().GetSetTime(); set != nil {
		entry.OffsetMs = set.GetOffsetMs()
	}
	data, err := command.Encode(entry, commandVersion(l.machine))
	if err != nil {
		return err
	}
	return l.consensus.await(l.raft.Apply(data, l.enqueueTimeout))
}

// apply writes a batch of proposals to the log as one entry. A transaction that
// restores a backup gets an entry of its own.
func (l *leaderLog) apply(batch []*proposal) {
	if !l.consensus.leads() {
		finishAll(batch, ProposalResult_STATUS_NOT_PROPOSED)
		return
	}
	stamp := l.clock.stamp()
	batch = slices.DeleteFunc(batch, func(p *proposal) bool {
		if l.succession.check(p.tx) != nil {
			p.done <- resultWith(ProposalResult_STATUS_NOT_PROPOSED)
			return true
		}
		late := p.tx.GetDeadlineMs() < stamp && !p.again
		if late {
			p.done <- resultWith(ProposalResult_STATUS_LATE)
		}
		return late
	})
	for len(batch) > 1 {
		i := slices.IndexFunc(batch, func(p *proposal) bool { return p.tx.GetRestore() != nil })
		if i < 0 {
			break
		}
		l.propose([]*proposal{batch[i]}, stamp)
		batch = slices.Delete(batch, i, i+1)
	}
	if len(batch) > 0 {
		l.propose(batch, stamp)
	}
}

// propose writes one entry and gives each proposal its result.
func (l *leaderLog) propose(batch []*proposal, stamp uint64) {
	entry := &command.Entry{Commands: make([]*command.Command, len(batch)), OffsetMs: l.clock.calendar().OffsetMs}
	for i, p := range batch {
		entry.Commands[i] = &command.Command{TimeMs: stamp, Kind: &command.Command_Transaction{Transaction: p.tx}}
	}
	data, err := command.Encode(entry, commandVersion(l.machine))
	if err != nil {
		// Each transaction was validated before, so this is a bug.
		l.logger.Error("encoding a log entry failed", "error", err)
		finishAll(batch, ProposalResult_STATUS_INVALID)
		return
	}
	start := time.Now()
	future := l.raft.Apply(data, l.enqueueTimeout)
	err = l.consensus.await(future)
	l.proposed(time.Since(start))
	l.entries.Add(1)
	l.transactions.Add(uint64(len(batch)))
	for _, p := range batch {
		p.span.Add("raft", start)
	}
	if err != nil {
		l.logger.Debug("log entry not committed", "error", err)
		finishAll(batch, proposalStatusOf(err))
		return
	}
	results, ok := future.Response().([]command.Result)
	if !ok || len(results) != len(batch) {
		// The state machine has stopped while it applied the entry.
		l.logger.Error("the state machine returned no result; the outcome is unknown", "response", future.Response())
		finishAll(batch, ProposalResult_STATUS_UNKNOWN)
		return
	}
	for i, p := range batch {
		r := results[i]
		if isAboutNodes(p.tx) {
			l.succession.successor() // this transaction may have recorded a successor cluster
		}
		if p.requestID != "" {
			l.logger.Debug("transaction decided", "request_id", p.requestID, "outcome", r.Outcome, "index", r.Index)
		}
		p.done <- &ProposalResult{
			Status: ProposalResult_STATUS_DECIDED, Outcome: uint32(r.Outcome), Failed: int64(r.Failed),
			Revision: r.Revision, Index: r.Index,
		}
	}
}

// proposalStatusOf returns the status of an entry for which raft's Apply returned an error. Only the three errors below
// guarantee that the entry was never appended. After any other, such as lost leadership, the outcome is unknown.
func proposalStatusOf(err error) ProposalResult_Status {
	for _, definite := range []error{raft.ErrNotLeader, raft.ErrLeadershipTransferInProgress, raft.ErrEnqueueTimeout} {
		if errors.Is(err, definite) {
			return ProposalResult_STATUS_NOT_PROPOSED
		}
	}
	return ProposalResult_STATUS_UNKNOWN
}

func finishAll(batch []*proposal, f ProposalResult_Status) {
	for _, p := range batch {
		p.done <- resultWith(f)
	}
}
