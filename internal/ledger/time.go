package ledger

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// NowMs returns the replicated time in milliseconds since the Unix epoch.
func (l *Ledger) NowMs() uint64 { return l.log.Calendar().Time(l.log.SteadyMs()) }

// NowIn returns the current replicated time, computed with a view's calendar. To decide whether a delay is over, combine the result
// with v.Calendar.Gaps. Both must come from the same view, because the calendar may change concurrently.
func (l *Ledger) NowIn(v *state.View) uint64 { return v.Calendar.Time(l.log.SteadyMs()) }

// SteadyMs returns the current steady time, on which the expiry of values is based.
func (l *Ledger) SteadyMs() uint64 { return l.log.SteadyMs() }

// Calendar returns the mapping between steady time and replicated time in this node's state.
func (l *Ledger) Calendar() calendar.Calendar { return l.log.Calendar() }

// ClocksMs returns the time of the nodes' clocks if they have jumped away from replicated time. Otherwise it returns
// nowMs, the replicated time.
func (l *Ledger) ClocksMs(nowMs uint64) uint64 { return cmp.Or(l.log.LeapMs(), nowMs) }

// futureMargin is how far the clocks of nodes and clients may be ahead of replicated time.
const futureMargin = time.Minute

// InFuture reports whether ms is later than nowMs by more than futureMargin. Such a time must come from a wrong clock.
func InFuture(ms, nowMs uint64) bool { return ms > nowMs+uint64(futureMargin.Milliseconds()) }

// repairReads and repairWrites limit one batch of RepairTimes. A batch ends when it has read repairReads records or has planned repairWrites
// writes.
const repairReads, repairWrites = 10_000, 500

// RepairTimes calls repair for each record in a range, and applies the planned writes in batches. It redoes a batch if
// a record to repair has changed concurrently. It returns the number of repaired records.
func RepairTimes[R any, P state.Record[R]](ctx context.Context, l *Ledger, keys state.KeyRange, repair func(p *Plan, e state.Entry[P], nowMs uint64) error) (repaired int, err error) {
	for keys.Start != nil {
		v, err := l.View(ctx, Read{})
		if err != nil {
			return repaired, err
		}
		p, rest, read, planned := &Plan{View: v}, []byte(nil), 0, 0
		for e, failed := range state.All[R, P](v, keys) {
			before := len(p.Writes)
			if read++; failed != nil || read > repairReads || before >= repairWrites {
				rest, err = e.Key, failed
				break
			}
			if err = repair(p, e, l.NowIn(v)); err != nil {
				break
			}
			if len(p.Writes) > before {
				p.Require(command.KeyUnchanged(e.Key, e.Revision))
				planned++
			}
		}
		v.Close()
		if err != nil {
			return repaired, Unreadable(err)
		}
		if planned > 0 {
			switch revision, err := l.Apply(ctx, &command.Transaction{Preconditions: p.Preconditions, Writes: p.Writes}); {
			case err != nil:
				return repaired, err
			case revision == 0:
				continue
			}
		}
		keys.Start, repaired = rest, repaired+planned
	}
	return repaired, nil
}
