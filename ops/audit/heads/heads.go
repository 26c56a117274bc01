// Package heads stores the last position of each node's audit log in the replicated state. A verification then notices if records
// were cut off the end of a log.
package heads

import (
	"context"
	"encoding/hex"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

const (
	// A position is published after publishRecords records, or after publishInterval if
	// there are fewer.
	publishRecords  = 1000
	publishInterval = time.Minute
	pollInterval    = time.Second
	publishTimeout  = 10 * time.Second
	// lastTimeout limits how long Close tries to publish the final position. It is short, because all nodes may be stopping.
	lastTimeout = time.Second
	// maxRuns limits the number of processes whose positions are stored for one sink.
	maxRuns = 256
)

// Options configure a Publisher. All are required.
type Options struct {
	Log    *audit.Log
	Ledger *ledger.Ledger
	// Node is this node's id.
	Node string
	// HasLeader reports whether the cluster has a leader.
	HasLeader func() bool
	Logger    *slog.Logger
}

// Publisher stores the position of this node's audit log.
type Publisher struct {
	Options
	cancel context.CancelFunc
	ended  sync.WaitGroup

	published map[string]audit.Mark // by sink
	at        time.Time             // when they were published
}

// Start starts a Publisher. Close it once.
func Start(opts Options) *Publisher {
	p := &Publisher{Options: opts, published: make(map[string]audit.Mark)}
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	p.ended.Go(func() { background.Run(ctx, p.Logger, p.run) })
	return p
}

// Close closes the audit log and publishes the position of its last record.
func (p *Publisher) Close(ctx context.Context) error {
	p.cancel()
	p.ended.Wait()
	err := p.Log.Close(ctx)
	p.publish(ctx, lastTimeout, p.Log.Marks())
	return err
}

func (p *Publisher) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.After(pollInterval):
			if marks := p.Log.Marks(); p.due(marks, now) {
				p.publish(ctx, publishTimeout, marks)
			}
		}
	}
}

// due reports whether it is time to publish. The first position of a process is
// published at once.
func (p *Publisher) due(marks []audit.Mark, now time.Time) bool {
	changed := false
	for _, m := range marks {
		last, known := p.published[m.Sink]
		if !known || m.Kept != last.Kept || m.Seq >= last.Seq+publishRecords {
			return true
		}
		changed = changed || m.Seq != last.Seq
	}
	return changed && now.Sub(p.at) >= publishInterval
}

func (p *Publisher) publish(ctx context.Context, timeout time.Duration, marks []audit.Mark) {
	marks = slices.DeleteFunc(marks, func(m audit.Mark) bool { return p.published[m.Sink] == m })
	if len(marks) == 0 || !p.HasLeader() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, err := p.Ledger.Transact(ctx, ledger.Change{}, func(_ context.Context, plan *ledger.Plan) error {
		for _, m := range marks {
			rec, revision, _, err := plan.View.AuditHeads(p.Node, m.Sink)
			if err != nil {
				return err
			}
			rec.Node, rec.Sink = p.Node, m.Sink
			setMark(rec, m, p.Ledger.NowMs())
			key := state.AuditHeadsKey(p.Node, m.Sink)
			plan.Require(command.KeyUnchanged(key, revision))
			if err := plan.Put(key, rec); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		p.Logger.DebugContext(ctx, "failed to store the audit log's position in the cluster; retrying", "error", err)
		return
	}
	for _, m := range marks {
		p.published[m.Sink] = m
	}
	p.at = time.Now()
}

// setMark adds or updates the position m in rec, which holds the stored positions of one sink. It drops the positions of lines that the log no
// longer keeps. It keeps at most maxRuns positions.
func setMark(rec *state.AuditHeads, m audit.Mark, nowMs uint64) {
	run := &state.AuditRun{Id: m.Run, First: m.First, Seq: m.Seq, Hash: m.Hash[:], TimeMs: nowMs}
	if i := slices.IndexFunc(rec.Runs, func(r *state.AuditRun) bool { return r.Id == m.Run }); i >= 0 {
		rec.Runs[i] = run
	} else {
		rec.Runs = append(rec.Runs, run)
	}
	if m.Kept > 0 {
		rec.Kept = m.Kept
	}
	if began := uint64(max(0, m.Began.UnixMilli())); began > 0 && began != rec.BeganMs {
		rec.BeganMs = began
		for _, r := range rec.Runs {
			r.Emptied = r.Id != m.Run
		}
	}
	rec.Runs = slices.DeleteFunc(rec.Runs, func(r *state.AuditRun) bool { return r.Seq < rec.Kept })
	rec.Runs = rec.Runs[max(0, len(rec.Runs)-maxRuns):]
}

// Read returns the stored positions of all nodes' audit logs.
func Read(ctx context.Context, l *ledger.Ledger, read ledger.Read) ([]audit.Head, error) {
	v, err := l.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	all, err := v.AllAuditHeads()
	if err != nil {
		return nil, err
	}
	out := make([]audit.Head, 0, len(all))
	for _, rec := range all {
		head := audit.Head{Node: rec.GetNode(), Sink: rec.GetSink(), Kept: rec.GetKept(), Runs: []audit.RunHead{}}
		if ms := rec.GetBeganMs(); ms > 0 {
			began := time.UnixMilli(int64(ms)).UTC()
			head.Began = &began
		}
		for _, r := range rec.GetRuns() {
			head.Runs = append(head.Runs, audit.RunHead{
				Run: r.GetId(), First: r.GetFirst(), Seq: r.GetSeq(), Hash: hex.EncodeToString(r.GetHash()),
				Time: time.UnixMilli(int64(r.GetTimeMs())).UTC(), Emptied: r.GetEmptied(),
			})
		}
		out = append(out, head)
	}
	return out, nil
}
