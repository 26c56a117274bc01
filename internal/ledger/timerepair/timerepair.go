// Package timerepair corrects stored timestamps that lie in the future because clocks were wrong.
package timerepair

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Part repairs one kind of record, and returns how many it has changed. It can be repeated, also on several nodes at once.
type Part func(context.Context) (int, error)

// Repair repairs all records. It is safe for concurrent use.
type Repair struct {
	Ledger *ledger.Ledger
	Tables Part
	Others []Part
	Logger *slog.Logger
}

// Result counts the repaired records.
type Result struct{ Tables, Others int }

// Now repairs all records. If it fails partway, the leader finishes the repair in the background.
func (r *Repair) Now(ctx context.Context) (Result, error) {
	if _, err := r.Ledger.Apply(ctx, &command.Transaction{Writes: []*command.Write{command.PutValue(state.TimeRepairKey(), nil)}}); err != nil {
		return Result{}, err
	}
	if !r.clocksAgree() {
		return Result{}, ledger.Refuse(ledger.KindUnavailable, "The clocks have leaped again, so nothing was repaired; check them, and try again")
	}
	return r.pass(ctx)
}

// clocksAgree reports whether the nodes' clocks match replicated time.
func (r *Repair) clocksAgree() bool {
	now := r.Ledger.NowMs()
	return r.Ledger.ClocksMs(now) == now
}

func (r *Repair) pass(ctx context.Context) (done Result, failed error) {
	done.Tables, failed = r.Tables(ctx)
	for _, part := range r.Others {
		n, err := part(ctx)
		done.Others, failed = done.Others+n, errors.Join(failed, err)
	}
	if done != (Result{}) {
		r.Logger.WarnContext(ctx, "times in the future were moved back", "tables", done.Tables, "other_records", done.Others)
	}
	return done, failed
}

// secondPassAfter is long enough for any change that was planned with the wrong time to finish.
const secondPassAfter = 2 * time.Minute

// KeepRunning performs the requested repairs while this node leads, until the context ends. For each request it repairs all records twice. The
// second pass catches the changes that were still in progress during the first pass.
func (r *Repair) KeepRunning(ctx context.Context, leads func() bool) {
	var passed uint64 // the revision of the request at the last pass
	var second time.Time
	background.WhileLeading(ctx, leads, r.Logger, func(ctx context.Context) error {
		v, err := r.Ledger.Local()
		if err != nil {
			return err
		}
		request, ok, err := v.Get(state.TimeRepairKey())
		v.Close()
		if err != nil || !ok || !r.clocksAgree() || request.Revision == passed && time.Now().Before(second) {
			return err
		}
		if _, err := r.pass(ctx); err != nil {
			return err
		}
		if request.Revision != passed {
			passed, second = request.Revision, time.Now().Add(secondPassAfter)
			return nil
		}
		_, err = r.Ledger.Apply(ctx, &command.Transaction{
			Preconditions: []*command.Precondition{command.KeyUnchanged(state.TimeRepairKey(), passed)},
			Writes:        []*command.Write{command.DeleteKey(state.TimeRepairKey())},
		})
		return err
	}, "failed to move times back that are in the future; retrying")
}
