package catalog

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// dueEntry returns the write that stores a dropped object's entry in SpaceDroppedDue. If a hold with TableScope blocks the purge, the
// entry's value records the hold as "CODE: REASON". Recording the hold avoids another search of the store, and lets the status list
// the table.
func dueEntry(key []byte, rec *state.Dropped, hold *deletion.Hold) *command.Write {
	var reason []byte
	if hold != nil && hold.Scope() == deletion.TableScope {
		reason = []byte(string(hold.Code) + ": " + hold.Reason)
	}
	return command.PutValue(state.DroppedDueKey(rec.UntilMs, key), reason)
}

// recordedHold returns the hold in the dueEntry of a dropped object, or nil.
func recordedHold(v *state.View, o *object) (*deletion.Hold, error) {
	entry, _, err := v.Get(state.DroppedDueKey(o.dropped.UntilMs, o.key))
	switch {
	case err != nil:
		return nil, ledger.Unreadable(err)
	case len(entry.Data) == 0:
		return nil, nil
	}
	if code, reason, ok := strings.Cut(string(entry.Data), ": "); ok && !strings.Contains(code, " ") {
		return &deletion.Hold{Code: deletion.Code(code), Reason: reason}, nil
	}
	return &deletion.Hold{Code: deletion.OtherCatalog, Reason: string(entry.Data)}, nil // The entry has a reason without a code.
}

// purgeHold returns the known hold on a dropped object's purge, and the time at which the object's record expires. A hold with
// TableScope postpones the expiry by the maximum age of history; if the hold still exists then, the purge is canceled. With any other
// hold, the record stays until the hold is released.
func purgeHold(v *state.View, o *object) (hold *deletion.Hold, untilMs uint64, err error) {
	untilMs = keptUntil(v, o.dropped)
	if waits, err := claims.PurgeWaits(v, o.dropped); err != nil || !waits {
		return nil, untilMs, err
	}
	if hold, err = recordedHold(v, o); err != nil {
		return nil, 0, err
	}
	if hold == nil {
		if hold, err = upgradeHold(v, o.dropped); hold == nil && err == nil {
			hold, err = deletion.Check(v, deletion.Request{Warehouse: o.dropped.Warehouse})
		}
		if hold == nil && err == nil && o.dropped.PurgeImplied { // A pause stops each deletion that no client has requested.
			hold, err = deletion.ClusterHold(v, true)
		}
		return hold, untilMs, err
	}
	limits, _, err := HistoryLimits(v)
	return hold, v.Calendar.Gaps.End(untilMs, limits.GetMaxAgeMs()), err
}

// refuseHeld returns the error for a purge that is on hold and can't be postponed. It returns nil if hold is nil.
func refuseHeld(o *object, hold *deletion.Hold) error {
	if hold == nil {
		return nil
	}
	fix := ""
	if hold.Scope() == deletion.TableScope {
		fix = "; if none does, use floeberg table drop --purge --now --force"
	}
	return ledger.Refuse(ledger.KindUnprocessable, "Table %s was not purged: %s%s", o.path, hold.Reason, fix)
}

// droppedArgs returns the arguments with which the command line selects a dropped table.
func droppedArgs(rec *state.Dropped) string {
	return fmt.Sprintf("%s --warehouse %s --id %s", usertext.ShellWord(usertext.Dotted(rec.Path)), rec.Warehouse, idText(rec.Id))
}

// explainHold returns the reason of a hold with the command that releases it.
func explainHold(rec *state.Dropped, hold *deletion.Hold, untilMs uint64) string {
	if hold.Scope() != deletion.TableScope {
		return hold.Reason
	}
	return fmt.Sprintf("%s; to keep the files do nothing, and the purge is cancelled at %s; if nobody needs them, its owner can run floeberg table drop %s --purge --now --force",
		hold.Reason, state.Time(untilMs).UTC().Format(time.RFC3339), droppedArgs(rec))
}

const (
	// maxHeldShown limits how many tables HeldPurges names for each kind of warning. maxTasksRead limits how many tasks HeldPurges
	// reads.
	maxHeldShown, maxTasksRead = 5, 1000
	// failingAfter is the number of failed attempts after which a purge task is reported. The attempts take about a minute in total.
	failingAfter = 5
)

var (
	kindPurgesPaused = health.Register(health.Kind{
		Code: "purges-paused", Severity: health.Warning,
		Summary: "All purges are on hold until you activate the cluster",
		Runbook: "backup.md#after-a-restore",
	})
	kindPurgeHeld = health.Register(health.Kind{
		Code: "purge-held", Severity: health.Warning,
		Summary: "A purge is held, because someone else may need the files",
		Runbook: "history.md#held-purges",
	})
	kindPurgeOverdue = health.Register(health.Kind{
		Code: "purge-overdue", Severity: health.Warning,
		Summary: "A purge is due, but has not begun",
		Runbook: "troubleshooting.md#files-of-dropped-tables-remain",
	})
	kindPurgeFails = health.Register(health.Kind{
		Code: "purge-fails", Severity: health.Warning,
		Summary: "A purge keeps failing",
		Runbook: "troubleshooting.md#files-of-dropped-tables-remain",
	})
)

// PausedPurges is a health.Check for a restored cluster that nobody has activated. It does not report a cluster
// that was restored as a drill, because such a cluster is never activated.
func (h *History) PausedPurges(context.Context) ([]health.Problem, error) {
	v, err := h.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	held, err := v.HoldsPurges()
	if err != nil || !held {
		return nil, err
	}
	drill, err := v.IsDrill()
	if err != nil || drill {
		return nil, err
	}
	return kindPurgesPaused.Problems("all purges are on hold since a restore, recovery or revert: " +
		"if this cluster is production and not a copy, run floeberg cluster activate"), nil
}

// HeldPurges is a health.Check for purges that are on hold, overdue or failing. Only the leader knows why a purge is overdue.
func (h *History) HeldPurges(context.Context) ([]health.Problem, error) {
	v, err := h.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	drill, err := v.IsDrill()
	if err != nil || drill { // a drill purges nothing
		return nil, err
	}
	late, errLate := h.latePurges(v)
	failing, errFailing := failingPurges(v)
	return append(late, kindPurgeFails.Problems(failing...)...), errors.Join(errLate, errFailing)
}

func (h *History) latePurges(v *state.View) (problems []health.Problem, _ error) {
	var unreadable error
	now := state.Time(max(h.ledger.NowIn(v), v.TimeMs))
	notDue := state.DroppedDueKey(uint64(now.UnixMilli())+1, nil)
	err := v.Scan(state.SpaceRange(state.SpaceDroppedDue), func(key []byte, entry state.Value) bool {
		if len(entry.Data) == 0 && bytes.Compare(key, notDue) >= 0 {
			return true
		}
		o, err := findDropped(v, state.DroppedKeyIn(key))
		if o == nil {
			unreadable = cmp.Or(unreadable, err)
			return true
		}
		subject := fmt.Sprintf("the purge of table %q in warehouse %s", o.path, o.dropped.Warehouse)
		switch d, err := describeDropped(v, o); {
		case err != nil:
			unreadable = err
		case !d.Purge:
		case d.Hold != "":
			problems = append(problems, kindPurgeHeld.Problemf("%s is on hold: %s", subject, d.Hold))
		case now.Sub(d.Until) > searchTimeout:
			if reason := h.whyOverdue(v, o.dropped, now.Sub(d.Until)); reason != "" {
				problems = append(problems, kindPurgeOverdue.Problemf("%s is overdue: %s", subject, ledger.Brief(strings.ReplaceAll(reason, "\n", "; "))))
			}
		}
		return len(problems) <= maxHeldShown
	})
	if len(problems) > maxHeldShown {
		problems[maxHeldShown].Message = "more purges are on hold or overdue; floeberg table list --dropped shows them"
	}
	return problems, errors.Join(err, unreadable)
}

// whyOverdue returns why a late purge has not begun. It returns "" if the purge is only waiting for backups to expire, which is
// normal.
func (h *History) whyOverdue(v *state.View, rec *state.Dropped, late time.Duration) string {
	if needed, _ := h.backupsNeed(v, rec); needed {
		return h.whyBackupsRemain(late)
	}
	if failed := h.endFailure.Load(); failed != nil && *failed != nil {
		return "the leader's last attempt at the due purges failed: " + (*failed).Error()
	}
	if waited, _ := waitsForBackups(v, rec); waited { // The last such backup has just been deleted.
		return ""
	}
	return "the leader has not begun it; if that lasts, see the leader's log"
}

// inheritedProblem returns the problem that has ended the previous task of a purge, or "".
func inheritedProblem(task *state.Task) string {
	if task.GetFailures() > 0 {
		return ""
	}
	return task.GetLastError()
}

// failingPurges returns a warning for each purge task that keeps failing, or that has inherited a problem from an earlier task. It omits the
// purges that an unreadable table holds, because the status names that table.
func failingPurges(v *state.View) (warnings []string, _ error) {
	read := 0
	err := v.Scan(state.TasksDue(state.TaskKindPurge), func(key []byte, _ state.Value) bool {
		_, _, id, _ := state.TaskDue(key)
		task, _, _, _ := v.Task(id)
		hasProblem := inheritedProblem(task) != "" && !WaitsForUnreadableTable(task)
		if task.GetFailures() >= failingAfter || hasProblem {
			warnings = append(warnings, fmt.Sprintf("the purge of table %q in warehouse %s keeps failing (task %s): %s",
				Identifier{Namespace: task.Namespace, Name: task.Name}.Path(), task.Warehouse, idText(id), task.LastError))
		}
		read++
		return len(warnings) <= maxHeldShown && read < maxTasksRead
	})
	if len(warnings) > maxHeldShown {
		warnings[maxHeldShown] = "more purges keep failing; floeberg task list --status waiting shows them"
	}
	return warnings, err
}
