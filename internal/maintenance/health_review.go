package maintenance

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// reviewPauseFactor limits the time that the leader spends on damaged tables that still get commits.
// After a review, the leader pauses for the review's duration times this factor.
const reviewPauseFactor = 4

// KeepReviewing deletes the record of each table problem that has ended. It works while this node leads, until the context ends. Any commit
// could repair a damaged table, so the leader checks such a table again after each change.
func (s *Schedule) KeepReviewing(ctx context.Context, leads func() bool, logger *slog.Logger) {
	r := &reviewer{Schedule: s, logger: logger}
	poll := func(ctx context.Context) error { return errors.Join(r.poll(ctx), r.retryHolders(ctx)) }
	background.WhileLeading(ctx, leads, logger, poll, "failed to check whether damaged tables are repaired; retrying")
}

type reviewer struct {
	*Schedule
	logger *slog.Logger
	// nextHolders is the earliest time at which the unreadable tables are read again.
	nextHolders time.Time
	// index is the log index at the last complete review. The field "next" is the earliest time for another review.
	index uint64
	next  time.Time
	// checked maps the key of a damaged table's problem record to the revision that was last checked. The value is the table's
	// revision or the record's revision, whichever was newer.
	checked map[string]uint64
	// deadlinesMs is the time of the last search for missed deadlines.
	deadlinesMs uint64
}

func (r *reviewer) poll(ctx context.Context) (failed error) {
	v, err := r.Ledger.Local()
	if err != nil {
		return err
	}
	defer v.Close()
	if err := r.reviewDeadlines(ctx, v); err != nil {
		return err
	}
	begun := time.Now()
	if v.Index == r.index || begun.Before(r.next) {
		return nil
	}
	checked, unavailable := map[string]uint64{}, map[string]bool{}
	for e, err := range state.All[state.TableProblem](v, state.SpaceRange(state.SpaceTableProblem)) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		// Skip a warehouse whose store is down. Otherwise the check of each table would wait through all retries.
		if warehouse := e.Record.Name.Warehouse; !unavailable[warehouse] {
			err = r.review(ctx, &ledger.Plan{View: v}, e, checked)
			failed, unavailable[warehouse] = cmp.Or(failed, err), errors.Is(err, storage.ErrUnavailable)
		}
	}
	r.checked, r.next = checked, time.Now().Add(min(reviewPauseFactor*time.Since(begun), time.Minute))
	if failed == nil {
		r.index = v.Index
	}
	return failed
}

func (r *reviewer) review(ctx context.Context, p *ledger.Plan, e state.Entry[*state.TableProblem], checked map[string]uint64) error {
	name := e.Record.Name
	table, err := catalog.LocateTable(p.View, name.Warehouse, state.TableIDInProblem(e.Key), name.Path)
	if err != nil {
		return err
	}
	if table != nil && table.Dropped && e.Record.Damage != "" {
		return nil // After an undrop, the record must still keep the snapshots that can repair the table.
	}
	if table == nil || table.Dropped {
		p.Require(command.KeyUnchanged(e.Key, e.Revision))
		p.Write(command.DeleteKey(e.Key))
		return applyProblems(ctx, r.Ledger, p)
	}
	if e.Record.ErasureBlocker != "" {
		return r.reviewDeadline(ctx, p, e.Key, name)
	}
	tx, err := r.Catalog.Begin(p, name.Warehouse)
	if err != nil {
		return err
	}
	if e.Record.Damage == "" {
		m := &maintained{tx: tx, StoredTable: table}
		if err := m.changeUnfinished(slices.Clone); err != nil { // This removes the parts that were switched off.
			return err
		}
		return applyProblems(ctx, r.Ledger, p)
	}
	revision := max(table.Revision, e.Revision)
	if r.checked[string(e.Key)] != revision {
		ctx, cancel := context.WithTimeout(ctx, backgroundCheckTime)
		defer cancel()
		c, err := checkFiles(ctx, tx, table, 1)
		if err == nil {
			err = c.record(ctx, r.Ledger)
		}
		if err != nil {
			return err
		}
	}
	checked[string(e.Key)] = revision
	return nil
}
