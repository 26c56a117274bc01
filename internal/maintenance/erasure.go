package maintenance

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maxRounds, maxForks and maxCaveats limit the lists in a table's erasure record. A round is one rewrite that removes deleted rows from the
// table's files. A fork is a later snapshot that may still refer to the files from before that rewrite.
const maxRounds, maxForks, maxCaveats = 32, 200, 4

const propMinSnapshots = "history.expire.min-snapshots-to-keep"

// erasure returns the table's erasure record, for the caller to modify.
func (s *scheduled) erasure() *state.Erasure {
	s.schedule.Erasure = cmp.Or(s.schedule.Erasure, &state.Erasure{})
	return s.schedule.Erasure
}

func (m *maintained) rounds() []*state.ErasureRound { return m.schedule.Erasure.GetRounds() }

func covers(b *state.SnapshotBound, s iceberg.Snapshot) bool {
	if s.SequenceNumber > 0 {
		return s.SequenceNumber <= b.GetSequenceNumber()
	}
	return s.TimestampMs <= b.GetTimestampMs()
}

// isStale reports whether a snapshot may still contain rows that were deleted before the given erasure round.
func isStale(round *state.ErasureRound, s iceberg.Snapshot) bool {
	return s.ID != round.SnapshotId && (covers(round.Stale, s) || slices.Contains(round.Forks, s.ID))
}

// isFork reports whether a snapshot that was created after an erasure round may still refer to files of a stale
// snapshot.
func isFork(round *state.ErasureRound, t *iceberg.Table, s iceberg.Snapshot) bool {
	if parent, ok := t.Snapshot(s.Parent()); ok {
		return isStale(round, parent)
	}
	if s.Parent() == round.SnapshotId || covers(round.Checked, s) || round.ExpiredMs != 0 {
		return false
	}
	// The snapshot has no known parent. Either a client has expired the parent since the last check, or the snapshot replaces the whole table.
	summary := t.SnapshotSummary(s.ID)
	replacesTable := s.ParentID == nil && s.ChangesRows() && cmp.Or(summary["added-data-files"], "0") == summary["total-data-files"]
	return !replacesTable
}

// reviewRounds updates the erasure rounds to match the table version t. It must run before each expiry, because an
// expiry destroys the ancestry of snapshots. It drops a round if main was rolled back to a snapshot from before the
// round.
func (m *maintained) reviewRounds(t *iceberg.Table) error {
	m.noticeDeletes(t)
	if len(m.rounds()) == 0 {
		return nil
	}
	snapshots, errSnapshots := reach.AllSnapshots(t)
	statistics, errStatistics := t.StatisticsOfExpired(nil)
	bound, err := worker.BoundOf(t)
	if err = cmp.Or(err, errSnapshots, errStatistics); err != nil {
		return err
	}
	main, _ := t.CurrentSnapshotID()
	m.erasure().Rounds = slices.DeleteFunc(m.rounds(), func(round *state.ErasureRound) bool {
		hasStale := len(statistics) > 0
		for _, s := range snapshots {
			stale := isStale(round, s.Snapshot)
			if !stale && s.ID != round.SnapshotId && isFork(round, t, s.Snapshot) {
				stale, round.Forks = true, append(round.Forks, s.ID)
			}
			if (stale && s.ID == main) || len(round.Forks) > maxForks {
				return true
			}
			hasStale = hasStale || stale
		}
		round.Checked, round.ExpiredMs = bound, cmp.Or(round.ExpiredMs, m.tx.NowMs())
		if hasStale {
			round.ExpiredMs = 0
		}
		return false
	})
	return nil
}

// prepareErasure sets the erasure fields in the worker's order for a run.
func (r *run) prepareErasure(m *maintained, t *iceberg.Table) {
	isDue := t.OwnsFiles() && m.rewriteDue(t) <= m.tx.NowMs()
	r.order.Rewrite = (r.input.Rewrite || isDue) && slices.Contains(r.parts, worker.Compact)
	r.order.Erases = r.order.Rewrite || len(m.rounds()) > 0
	r.order.Brief = r.order.Brief && !r.order.Rewrite
}

// doErasure carries out a worker's call about erasure.
func (r *run) doErasure(ctx context.Context, c *worker.Call, reply *worker.Reply) error {
	if !r.order.Erases || (c.Op == worker.OpRewritten && c.Round == nil) {
		return skip("the call about erasure does not fit the run")
	}
	byClones, err := r.findCloneBlocker(ctx, c.Files)
	if err != nil {
		return err
	}
	err = r.changeRecords(ctx, func(m *maintained) error {
		t, err := m.metadata()
		if err != nil {
			return err
		}
		e := m.erasure()
		if c.Op == worker.OpRewritten {
			e.Rounds, e.RewriteBlocker = append(e.Rounds[:min(len(e.Rounds), maxRounds-1)], proto.CloneOf(c.Round)), ""
			if slices.Contains(r.order.Ignore, string(worker.GuardOutsideFiles)) {
				m.schedule.OutsideFile = "" // The next search for claims sets this again if a snapshot still refers to an outside file.
				m.tx.Write(command.PutValue(state.UnsearchedKey(m.tx.Warehouse.Name, m.id), nil))
			}
		}
		if err := m.reviewRounds(t); err != nil {
			return err
		}
		// A listing of the store may find something that blocks erasure. After that, a scheduled run lists the store again only if the run starts
		// a new erasure round or removes orphans.
		lists := e.StoreBlocker == "" || r.order.Rewrite || !r.attempt.Task.Scheduled || slices.Contains(r.parts, worker.Orphans)
		switch {
		case c.Op == worker.OpErased:
			m.recordErasure(c.Round, c.Caveats, cmp.Or(byClones, c.Blocker))
		case c.Op == worker.OpRounds && lists:
			reply.Rounds, err = m.verifiableRounds(t)
		}
		if err != nil {
			return err
		}
		return m.save(m.tx.Plan, m.schedule.DueMs)
	})
	r.rewritten = r.rewritten || (err == nil && c.Op == worker.OpRewritten)
	return err
}

// verifiableRounds returns the erasure rounds that are ready for verification. A round is ready when all its stale snapshots have expired and
// the files of those snapshots are deleted.
func (m *maintained) verifiableRounds(t *iceberg.Table) ([]*state.ErasureRound, error) {
	unused, err := readUnused(m.tx.View, m.id)
	if err != nil || m.beyondReach(t) != "" {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(m.rounds()), func(round *state.ErasureRound) bool {
		return round.ExpiredMs == 0 || unused.waitsFor(round)
	}), nil
}

// waitsFor reports whether files that may belong to a stale snapshot of the round are still waiting to be deleted.
func (u *unusedFiles) waitsFor(round *state.ErasureRound) bool {
	return slices.ContainsFunc(u.expired, func(e *state.ExpiredFiles) bool {
		return e.ExpiredMs <= round.ExpiredMs && len(e.ManifestLists)+len(e.Manifests)+len(e.Statistics) > 0
	})
}

// recordErasure records the result of a listing of the store. It always stores the parameter blocker. If the parameter verified is not nil,
// recordErasure also records that all deletes up to that round are erased. It omits this step if a stale snapshot was restored during the
// listing.
func (m *maintained) recordErasure(verified *state.ErasureRound, caveats []string, blocker string) {
	e := m.erasure()
	e.StoreBlocker = tasks.Shorten(blocker, maxMessageBytes)
	for i, round := range slices.Backward(e.Rounds) {
		if verified != nil && round.ThroughMs == verified.ThroughMs && round.ExpiredMs == verified.ExpiredMs {
			e.ThroughMs, e.Rounds = max(e.ThroughMs, round.ThroughMs), e.Rounds[i+1:]
			e.Caveats = nil
			for _, caveat := range caveats[:min(len(caveats), maxCaveats)] {
				e.Caveats = append(e.Caveats, tasks.Shorten(caveat, maxMessageBytes))
			}
			return
		}
	}
}

// setDeadline records the erasure deadline withinMs, or 0 for none. It reports whether the deadline has changed.
func (s *scheduled) setDeadline(withinMs, nowMs uint64) bool {
	if s.schedule.Erasure.GetWithinMs() == withinMs {
		return false
	}
	e := s.erasure()
	e.SinceMs, e.WithinMs = cmp.Or(e.SinceMs, nowMs), withinMs
	if withinMs == 0 {
		e.SinceMs = 0
	}
	return true
}

// noticeDeadline records a table's erasure deadline, and reports whether the deadline has changed. The scheduler calls it as soon as the table
// is marked as changed, because the table's run may never start. noticeDeadline ignores errors, because the run and the table's status report
// them.
func (s *scheduler) noticeDeadline(p *ledger.Plan, table *scheduled, name *state.KnownName) bool {
	tx, errBegin := s.Catalog.Begin(p, name.Warehouse)
	t, err := metadata.ReadOutline(p.View, table.id, nil)
	if cmp.Or(errBegin, err) != nil {
		return false
	}
	within, err := tx.NearestProperty(catalog.Path(name.Path).Identifier().Namespace, t, inherit.EraseWithin, "")
	deadline, _ := inherit.Chain{Table: t, Warehouse: map[string]string{inherit.EraseWithin: within}}.Deadline(p.View)
	return err == nil && table.setDeadline(deadline.WithinMs, s.Ledger.NowMs())
}

// withoutReaderHold stops keeping snapshots for streaming readers while an erasure round waits for snapshots to expire. It then returns t with
// propMinSnapshots set to 1, unless the table sets that property itself. A property is used so that workers compute the same expiry as the
// node.
func (m *maintained) withoutReaderHold(t *iceberg.Table) *iceberg.Table {
	waits := m.scheduled != nil && slices.ContainsFunc(m.rounds(), func(round *state.ErasureRound) bool { return round.ExpiredMs == 0 })
	if _, isSet := t.Property(propMinSnapshots); isSet || !waits {
		return t
	}
	return t.WithProperties(map[string]string{propMinSnapshots: "1"})
}

// finishErasure records the table's erasure deadline and when it took effect. If the run's rewrite did not start an
// erasure round, it also records the reason.
func (r *run) finishErasure(m *maintained) {
	if t, err := m.metadata(); err == nil {
		deadline, _ := m.erasureDeadline(t) // The error is reported in the table's status instead.
		m.setDeadline(deadline.WithinMs, m.tx.NowMs())
	}
	for _, result := range r.results {
		if result.Job == string(worker.Compact) && r.order.Rewrite && !r.rewritten && !r.postponed && !r.interrupted {
			m.erasure().RewriteBlocker = "the last rewrite was incomplete: " + result.Message
		}
	}
}
