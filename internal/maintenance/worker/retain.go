package worker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// maxCutoffStep is the number of days by which the cutoff may advance between two runs without a confirmation.
const maxCutoffStep = 7

// Retention holds the parameters of the part Retain. Days count from 1970.
type Retention struct {
	// CutoffDay is the first day whose rows are retained.
	CutoffDay int64 `json:"CutoffDay"`
	// Last is the stored record of the retention rule and its earlier runs.
	Last *state.RowRetention `json:"Last"`
	// Registered is true if the retention rule may have come from a registered metadata file, instead of being set by the table's owner.
	Registered bool `json:"Registered"`
	// Scheduled is true for a scheduled run. Unlike a manual run, a scheduled run skips row retention while another branch points
	// at the head of main, because a job may be about to write to that branch.
	Scheduled bool `json:"Scheduled"`
}

// Date formats a day that is counted from 1970.
func Date(day int64) string { return time.Unix(day*24*60*60, 0).UTC().Format(time.DateOnly) }

// confirmationReason returns why a removal of rows needs a confirmation, or "" if none is needed. There are three reasons:
//   - The table was registered, and its rule has not been confirmed yet.
//   - The cutoff has advanced by more than maxCutoffStep days since the last run.
//   - The removal would delete most of the table's rows.
//
// With a short retention period, every expiring partition can hold most of the rows. So one confirmation also covers the partitions that
// expire later under the same rule.
func (r *Retention) confirmationReason(e rewrite.ExpiredCounts) string {
	switch last := r.Last; {
	case r.Registered && !last.Confirmed:
		return "the table was registered or imported, so the rule may be outdated"
	case e.Files == 0:
	case last.CutoffDay != nil && r.CutoffDay-*last.CutoffDay > maxCutoffStep:
		return fmt.Sprintf("the cutoff has advanced by %d days since the last run, so the cluster's time may be wrong", r.CutoffDay-*last.CutoffDay)
	case !last.Confirmed && e.Rows > e.AllRows/2, e.RowsBefore(last.GetCutoffDay()) > e.AllRows/2:
		return "that is most of the table"
	}
	return ""
}

// describe summarizes the expired files. It omits partition values, because a mask may hide these values from the users who can
// read a run's result.
func (r *Retention) describe(verb string, e rewrite.ExpiredCounts) string {
	if e.Files == 0 {
		return "no partition ends before " + Date(r.CutoffDay)
	}
	rows := wording.Counted(e.AllRows, "row")
	if e.HasDeletes {
		rows += " (counting deleted ones)"
	}
	return fmt.Sprintf("%s %s before %s, with %d of %s", verb, wording.Counted(e.Partitions, "partition"), Date(r.CutoffDay), e.Rows, rows)
}

func describeUndecided(e rewrite.ExpiredCounts) (clauses []string) {
	for _, reason := range slices.Sorted(maps.Keys(e.Undecided)) {
		clauses = append(clauses, fmt.Sprintf("kept for lack of proof: %s %s", wording.Counted(e.Undecided[reason], "file"), reason))
	}
	return clauses
}

// retain removes the partitions of main that end before the cutoff.
func (w *worker) retain(ctx context.Context, result *state.JobResult) error {
	w.step(ctx, "retain: removing old partitions")
	var found *rewrite.Expired
	var branches []string
	_, err := w.commit(ctx, func(t *iceberg.Table) (_ *rewrite.Change, err error) {
		if found, err = rewrite.FindExpired(ctx, w.store, t, int(w.Retention.Last.FieldId), w.Retention.CutoffDay); err != nil || found.Files == 0 {
			return nil, err
		}
		if reason := w.Retention.confirmationReason(found.ExpiredCounts); reason != "" && !w.ignores(GuardExpiredRows) {
			clauses := append(describeUndecided(found.ExpiredCounts), w.Retention.describe("would remove", found.ExpiredCounts), reason)
			err = skipErrorf(string(GuardExpiredRows), "%s; to confirm, run floeberg table maintain NAME --only retain --ignore %s", strings.Join(clauses, "; "), GuardExpiredRows)
		}
		if w.Retention.Scheduled {
			err = cmp.Or(err, w.RequireNoBranchAtMain(t, "row retention"))
		}
		if err == nil {
			err = w.RequireNoBranchAhead(t)
		}
		if err != nil || w.DryRun {
			return nil, err
		}
		branches = t.BranchesAtMain()
		return found.Remove(ctx, metadataFolder(t))
	})
	if err != nil {
		return err
	}
	addCounts(result, found.Count, rewrite.Count{})
	removed := w.Retention.describe(w.did("removed", "remove"), found.ExpiredCounts)
	result.Message = strings.Join(append([]string{removed}, describeUndecided(found.ExpiredCounts)...), "; ")
	if len(branches) > 0 {
		report(result, "the branch %.200q keeps the rows, so main can't be fast-forwarded to it until you create it again", branches[0])
	}
	return nil
}

// RetentionPreview is the expected result of a run with a new rule.
type RetentionPreview struct {
	rewrite.ExpiredCounts
	// Summary describes the result in human-readable clauses.
	Summary           []string `json:"Summary"`
	NeedsConfirmation bool     `json:"NeedsConfirmation"`
}

func (w *worker) previewRetention(ctx context.Context, t *iceberg.Table) (*Preview, error) {
	expired, err := rewrite.FindExpired(ctx, w.store, t, int(w.Retention.Last.FieldId), w.Retention.CutoffDay)
	if err != nil {
		return nil, err
	}
	found := expired.ExpiredCounts
	summary := []string{w.Retention.describe("maintenance will remove", found)}
	if found.Files > 0 {
		summary = append(summary, fmt.Sprintf("these partitions are from %s to %s", Date(found.FirstDay), Date(found.LastDay)))
	}
	reason := w.Retention.confirmationReason(found)
	if reason != "" {
		summary = append(summary, "the removal will need a second confirmation: "+reason)
	}
	return &Preview{Retention: &RetentionPreview{found, append(summary, describeUndecided(found)...), reason != ""}}, nil
}
