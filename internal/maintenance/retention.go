package maintenance

import (
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const dayMs = int64(24 * time.Hour / time.Millisecond)

// retention is a table's row retention rule, evaluated at the present time.
type retention struct {
	rule  iceberg.Retention
	order *worker.Retention
	// nextMs is when the cutoff advances.
	nextMs uint64
}

// retention evaluates the table's row retention rule at the present time. It returns a refusal if the table has no valid rule.
func (m *maintained) retention(t *iceberg.Table) (*retention, error) {
	rule, err := t.Retention()
	if err != nil {
		return nil, skipAs(worker.CodeRule, ledger.MessageOf(metadata.Refusal(err)))
	}
	if rule.Days == 0 {
		return nil, skip("the table has no property %s", iceberg.PropRetainRows)
	}
	ageMs := rule.Days * dayMs
	if kind := rule.Column.Type.Kind; kind != types.KindTimestamptz && kind != types.KindTimestamptzNs {
		ageMs += dayMs / 2 // Local time can be 12 hours behind UTC.
	}
	// Time that a clock jump has skipped never counts toward a row's age, even if the cluster was down during that time.
	//
	// If the nodes' clocks are behind the cluster's time, the clocks may be right. So compute one cutoff from the clocks and one from the
	// cluster's time, and use the earlier cutoff.
	now, gaps := m.tx.NowMs(), slices.Clone(m.tx.View.Calendar.Gaps)
	for i := range gaps {
		gaps[i].Off = false
	}
	oldestMs := min(int64(gaps.Before(now, uint64(ageMs))), int64(m.tx.ClocksMs())-ageMs)
	cutoffMs := time.UnixMilli(oldestMs).Truncate(24 * time.Hour).UnixMilli()
	last := m.schedule.Retention
	if last.GetDays() != rule.Days || last.GetFieldId() != int64(rule.Column.ID) {
		last = &state.RowRetention{Days: rule.Days, FieldId: int64(rule.Column.ID)}
	}
	order := &worker.Retention{CutoffDay: cutoffMs / dayMs, Last: last, Registered: deletion.WasRegistered(m.Record, t)}
	return &retention{rule, order, now + uint64(cutoffMs+dayMs-oldestMs)}, nil
}

// retentionDue returns when row retention is due next. Each cutoff day gets only one run, so rows that arrive late cause at most one
// commit a day.
func (m *maintained) retentionDue(t *iceberg.Table) uint64 {
	if r, err := m.retention(t); err == nil && r.order.Last.CutoffDay != nil && *r.order.Last.CutoffDay == r.order.CutoffDay {
		return r.nextMs
	}
	return m.tx.NowMs()
}

// requireRule stops the maintenance part Retain if the table's retention rule no longer matches the worker's order. This is the
// case if the rule now uses another column, or gives an earlier cutoff.
func (r *run) requireRule(m *maintained, t *iceberg.Table) error {
	if len(r.order.Parts) == 0 || r.order.Parts[0] != worker.Retain {
		return nil
	}
	now, err := m.retention(t)
	if err != nil {
		return err
	}
	if was := r.order.Retention; was == nil || was.CutoffDay > now.order.CutoffDay || was.Last.FieldId != now.order.Last.FieldId {
		return skip("the rule or the cluster's time has changed during the run")
	}
	return nil
}

// finishRetention records the rule that the run has followed.
func (r *run) finishRetention(m *maintained) {
	result, order := retainResult(r.results), r.order.Retention
	if result == nil || order == nil {
		return
	}
	if m.schedule.Retention = order.Last; result.Outcome == worker.Done {
		order.Last.CutoffDay = &order.CutoffDay
		order.Last.Confirmed = order.Last.Confirmed || slices.Contains(r.order.Ignore, string(worker.GuardExpiredRows))
	}
}

func retainResult(results []*state.JobResult) *state.JobResult {
	if i := slices.IndexFunc(results, func(r *state.JobResult) bool { return r.Job == string(worker.Retain) }); i >= 0 {
		return results[i]
	}
	return nil
}
