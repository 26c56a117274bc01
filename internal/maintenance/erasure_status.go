package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
)

// Erasure reports up to which time a table's deleted rows have been physically removed from the store.
type Erasure struct {
	// Within is the erasure deadline, or 0 if there is none. Overdue is true if the deadline was missed.
	Within  time.Duration
	Overdue bool
	// Through is the time before which all deletes are erased. It is zero if no erasure has been verified.
	Through time.Time
	// BlockedBy is the reason why erasure can't proceed, or "" if erasure only needs more time.
	BlockedBy string
	// Clones are the clones for which erasure waits. BlockedBy does not name them; see NameClones.
	Clones []*catalog.Claimant
	// Caveats describe the data to which the fields Through and Within don't apply. A caveat never contains a file name.
	Caveats []string
}

// Erasure returns the erasure status of a table, without reading any file. It returns nil if the table has no deadline
// and has never had a rewrite.
func (s *Schedule) Erasure(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (status *Erasure, err error) {
	err = readIn(ctx, s.Ledger, s.Catalog, read, warehouse, func(tx *catalog.Tx) (err error) {
		m := &maintained{tx: tx}
		if m.StoredTable, err = tx.Table(id); err != nil {
			return err
		}
		if m.scheduled, err = readScheduled(tx.View, m.Record.Id); err != nil {
			return err
		}
		outline, err := metadata.ReadOutline(tx.View, m.id, nil)
		if err != nil {
			return err
		}
		if within, err := tx.NearestProperty(id.Namespace, outline, inherit.EraseWithin, ""); err != nil || (!iceberg.IsDeadline(within) && m.schedule.Erasure == nil) {
			return err
		}
		if status, err = m.erasureStatus(); err != nil {
			return err
		}
		earlier, err := s.droppedCaveats(tx, id.Namespace)
		status.Caveats = append(earlier, status.Caveats...)
		return err
	})
	return status, err
}

func (m *maintained) erasureStatus() (*Erasure, error) {
	t, err := m.metadata()
	if err != nil {
		return nil, err
	}
	e := m.schedule.Erasure
	deadline, invalid := m.erasureDeadline(t)
	status := &Erasure{Within: time.Duration(deadline.WithinMs) * time.Millisecond, Through: state.Time(e.GetThroughMs())}
	status.Overdue = isOverdue(e, deadline.WithinMs, m.tx.NowMs())
	status.Caveats = m.erasureCaveats(status)
	parts, err := m.tx.ScheduledParts(m.Name.Namespace, t)
	if err != nil {
		return nil, err
	}
	status.BlockedBy, err = m.erasureBlocker(t, status)
	if status.Within > 0 && !inherit.HasPart(parts, string(worker.Orphans)) {
		status.BlockedBy = strings.TrimPrefix(status.BlockedBy+"; "+inherit.OrphansOff, "; ")
	}
	if len(status.Clones) > 0 {
		status.BlockedBy = strings.TrimPrefix(status.BlockedBy+"; "+waitsForClone, "; ")
	}
	if err != nil || invalid == nil {
		return status, err
	}
	reason := ledger.MessageOf(invalid)
	settings, _, err := m.tx.View.MaintenanceSettings()
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if deadline.WithinMs != 0 && settings.DeleteDelayMs == nil {
		reason += ", which now follows floeberg history update --max-age"
	}
	status.BlockedBy = strings.TrimSuffix(reason+"; "+status.BlockedBy, "; ")
	return status, nil
}

func (m *maintained) erasureCaveats(status *Erasure) []string {
	caveats := slices.Concat(m.restoredCaveats(), m.schedule.Erasure.GetCaveats())
	if m.Record.Origin != state.TableOrigin_TABLE_ORIGIN_CREATED {
		caveats = append(caveats, "files that the table may have had elsewhere before it was registered are not checked")
	}
	if delay := time.Duration(m.tx.Warehouse.PurgeDelayMs) * time.Millisecond; status.Within > 0 && delay > status.Within {
		caveats = append(caveats, "after a drop, the warehouse's purge delay of "+timetext.FormatDuration(delay)+" keeps the files beyond the deadline")
	}
	if status.Within > 0 && status.Within < failedCommitDeadline {
		caveats = append(caveats, "files of a failed commit can outlast the erasure deadline of "+timetext.FormatDuration(status.Within)+
			": set at least "+timetext.FormatDuration(failedCommitDeadline))
	}
	return caveats
}

// failedCommitDeadline is the shortest deadline that also covers the files of a failed commit, with the default settings. A job can copy deleted
// rows until the older snapshots have expired, which takes about 11 days. Its orphan files then stay for up to 17 days.
const failedCommitDeadline = 30 * timetext.Day

// restoredCaveats returns a caveat for each span of time whose deletes were taken back. It rounds the spans outward, to seconds.
func (m *maintained) restoredCaveats() (caveats []string) {
	add := func(by string, fromMs, toMs uint64) {
		text := func(ms uint64) string { return state.Time(ms).UTC().Format(time.RFC3339) }
		caveats = append(caveats, by+" has taken back the deletes from "+text(fromMs)+" to "+text(toMs+999)+", so repeat them")
	}
	restore, _, _, err := m.tx.View.Restore()
	if err != nil {
		caveats = append(caveats, "the record of the last restore can't be read")
	}
	if isRestored := restore.GetTimeMs() != 0 && m.Record.CreatedMs <= restore.GetTimeMs(); isRestored {
		add("a restore", restore.TimeMs, restore.StartedMs)
	}
	for _, span := range m.Record.RestoredDeletes {
		add("an undo, an undrop or a rollback", span.FromMs, span.ToMs)
	}
	return caveats
}

func isOverdue(e *state.Erasure, withinMs, nowMs uint64) bool {
	return withinMs != 0 && e.GetSinceMs() != 0 && max(e.SinceMs, e.ThroughMs)+withinMs < nowMs
}

// erasureDeadline returns the table's erasure deadline. If the deadline can't be met, it returns both the deadline and
// an error.
func (m *maintained) erasureDeadline(t *iceberg.Table) (inherit.Deadline, error) {
	return inherit.Chain{Table: t}.Deadline(m.tx.View)
}

// rewriteDue returns when the next round of erasure begins.
func (m *maintained) rewriteDue(t *iceberg.Table) uint64 {
	deadline, _ := m.erasureDeadline(t) // The error is reported in the table's status instead.
	if deadline.WithinMs == 0 {
		return notDue
	}
	lastMs := m.schedule.Erasure.GetThroughMs()
	for _, round := range m.rounds() {
		lastMs = round.ThroughMs
	}
	return lastMs + deadline.PeriodMs
}

// beyondReach checks whether deleted values may remain in files that maintenance never deletes. If so, it returns the reason. Otherwise it
// returns "".
func (m *maintained) beyondReach(t *iceberg.Table) string {
	switch limit, _ := t.Property("write.summary.partition-limit"); {
	case !t.OwnsFiles():
		return "the property gc.enabled is not true, so no file is deleted"
	case m.schedule.OutsideFile != "":
		return fmt.Sprintf("the table has used files outside of its own directories, such as %s; once it needs none, delete them and run table maintain --rewrite --ignore %s",
			m.schedule.OutsideFile, worker.GuardOutsideFiles)
	case limit != "" && limit != "0":
		return "the property write.summary.partition-limit puts partition values into metadata files"
	}
	return ""
}

func (m *maintained) erasureBlocker(t *iceberg.Table, status *Erasure) (string, error) {
	unused, err := readUnused(m.tx.View, m.id)
	if err != nil {
		return "", err
	}
	var off, inStore string
	inStore, status.Clones, err = m.storeBlocker()
	if err != nil {
		return "", err
	}
	parts, _ := m.scheduledParts() // An invalid value switches all parts off.
	if status.Within > 0 && (!slices.Contains(parts, worker.Compact) || !slices.Contains(parts, worker.Expire)) {
		off = "the property " + catalog.PropMaintenance + " switches compact or expire off"
	}
	e := m.schedule.Erasure
	exemption, _ := refusalOf(m.refusal(t, true))
	reason := cmp.Or(unused.paused, exemption, m.beyondReach(t), off, e.GetRewriteBlocker(), inStore)
	if reason != "" || len(status.Clones) > 0 || len(m.rounds()) == 0 {
		return cmp.Or(reason, unrewritable(t)), nil
	}
	if !slices.Contains(parts, worker.Expire) {
		off = "expiry is not scheduled; run table maintain again after the snapshot retention, and after the delete delay"
	}
	return cmp.Or(m.roundBlocker(t, unused, status.Overdue), off, unrewritable(t)), nil
}

// unrewritable returns the reason why a worker can't rewrite any data file of the table, or "" if it can. This blocker comes last, because
// erasure still advances while engines leave no delete files and no dropped columns.
func unrewritable(t *iceberg.Table) string {
	err := rewrite.CheckCompactable(t)
	if err == nil {
		return ""
	}
	return "an engine must rewrite the files that have deleted rows or dropped columns, because floeberg can't: " + tasks.Shorten(err.Error(), maxMessageBytes)
}

// roundBlocker returns the reason why the files from before the oldest erasure round can't be deleted, or "" if nothing blocks their deletion.
func (m *maintained) roundBlocker(t *iceberg.Table, unused *unusedFiles, overdue bool) string {
	round, refs := m.rounds()[0], t.Refs()
	for _, name := range slices.Sorted(maps.Keys(refs)) {
		if s, ok := t.Snapshot(refs[name].SnapshotID); ok && name != iceberg.MainBranch && isStale(round, s) {
			return fmt.Sprintf("the %s %.200q keeps an older snapshot; drop it if nobody needs it", refs[name].Type, name)
		}
	}
	now := m.tx.NowMs()
	expiry, err := t.Expiry(int64(now), unused.gaps.End)
	heldSnapshots := round.ExpiredMs == 0 && err == nil && expiry.Held > 0
	for _, r := range m.schedule.Results {
		if r.Job == string(worker.Expire) && (r.Outcome != worker.Done || heldSnapshots || r.Code == worker.CodeBackups) {
			return "expiry is incomplete: " + r.Message
		}
	}
	if keepsForever := err == nil && expiry.NextMs == math.MaxInt64 && !expiry.HasWork(); round.ExpiredMs == 0 && (overdue || keepsForever) {
		return "older snapshots have not expired; check the properties history.expire.* and the retention of the branches"
	}
	return ""
}

// reviewDeadlines records the tables that have missed their deadline. The leader does this itself, because a table's maintenance run
// may never start.
func (r *reviewer) reviewDeadlines(ctx context.Context, v *state.View) (failed error) {
	settings, err := readSettings(v)
	now := r.Ledger.NowMs()
	if err != nil || now-r.deadlinesMs < min(settings.intervalMs, uint64(time.Hour.Milliseconds())) {
		return err
	}
	r.deadlinesMs = now
	for e, err := range state.All[state.TableMaintenance](v, state.MaintainedTables()) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if rec := e.Record; isOverdue(rec.Erasure, rec.Erasure.GetWithinMs(), now) {
			key := state.TableProblemKey(state.ProblemErasure, state.TableIDIn(e.Key))
			// An error in one table must not hide the missed deadlines of the others.
			err := r.reviewDeadline(ctx, &ledger.Plan{View: v}, key, rec.Name)
			failed = cmp.Or(failed, err)
		}
	}
	return failed
}

// reviewDeadline writes or deletes the problem record that says that a table has missed its erasure deadline.
func (r *reviewer) reviewDeadline(ctx context.Context, p *ledger.Plan, key []byte, name *state.KnownName) (err error) {
	id, m := state.TableIDInProblem(key), &maintained{}
	if m.StoredTable, err = catalog.LocateTable(p.View, name.Warehouse, id, name.Path); err != nil || m.StoredTable == nil || m.Dropped {
		return err
	}
	if m.tx, err = r.Catalog.Begin(p, name.Warehouse); err != nil {
		return err
	}
	if m.scheduled, err = readScheduled(p.View, id); err != nil {
		return err
	}
	status, errStatus := m.erasureStatus()
	old, revision, err := p.View.TableProblem(state.ProblemErasure, id)
	if err = cmp.Or(err, errStatus); err != nil {
		return err
	}
	p.Require(command.KeyUnchanged(key, revision))
	switch reason := cmp.Or(status.BlockedBy, "maintenance is behind; see floeberg maintenance status") + NameClones(status.Clones); {
	case status.Overdue && reason != old.ErasureBlocker:
		if err := p.Put(key, &state.TableProblem{Name: name, ErasureBlocker: reason}); err != nil {
			return err
		}
	case !status.Overdue && revision != 0:
		p.Write(command.DeleteKey(key))
	}
	return applyProblems(ctx, r.Ledger, p)
}
