package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/ops/archive"
	"github.com/floeberg/floeberg/ops/backup"
)

// Place is a directory with backups in an object store.
type Place struct {
	// Store holds the backups below the prefix Root.
	Store interface {
		backup.Store
		archive.Store
	}
	Root string
	// Keys decrypt encrypted backups; nil if there are none.
	Keys *backup.Keys
	// Close is called when the restore has ended. Optional.
	Close func() error
}

func (p *Place) close() error {
	if p.Close == nil {
		return nil
	}
	return p.Close()
}

// plan identifies the snapshot and the archived log that a restore will read.
type plan struct {
	place   *Place
	backups *backup.Repository
	archive *archive.Archive
	// candidates are the snapshot that the request selects, and the older ones of its line, the newest first. Reading one updates its Err.
	candidates []backup.Entry
	// snapshot is the candidate that is read now. At first it is the newest one with a manifest.
	snapshot *backup.Manifest
	// passedOver are the damaged candidates in whose place the snapshot is read.
	passedOver []backup.Entry
	// fallback is set if write has failed because of damage, and an earlier state can be restored.
	fallback *state.RestoreFallback
	// line lists the snapshots that are in the same series of backups (see backup.Revert) as the starting snapshot, the newest first. It is set
	// only for a point-in-time restore.
	line    []*backup.Manifest
	request Request
	// olderRecoveries are clusters that were restored or recovered from the source cluster, but ended before the source
	// cluster did.
	olderRecoveries []string
	// activated are the clusters that were activated as the source cluster's replacement. copies are the clusters that were
	// restored from the source cluster but not activated.
	activated, copies []string
}

// newPlan finds the snapshot to begin with. It refuses impossible requests now, because the restore itself runs in the background.
//
// If the request names no cluster, newPlan looks for the restore point in the backups of this cluster and its predecessors. If several
// clusters have that point, the request must name one of them. If the store has backups of unrelated clusters, the request must also name a
// cluster. Otherwise a new cluster could restore an unrelated cluster's state by accident, and write to the unrelated cluster's tables.
func newPlan(ctx context.Context, place *Place, own *state.Cluster, r Request) (*plan, error) {
	found, err := backup.Clusters(ctx, place.Store, place.Root)
	switch {
	case err != nil:
		return nil, err
	case len(found) == 0 || r.ClusterID != "" && !slices.Contains(found, r.ClusterID):
		return nil, fmt.Errorf("%w: %s has none of cluster %s, only of %q", backup.ErrNoSnapshot, place.Root, cmp.Or(r.ClusterID, own.GetId()), found)
	case r.ClusterID != "":
		p, err := planFrom(ctx, place, r.ClusterID, r)
		if err != nil {
			return nil, err
		}
		return p, p.checkNoSuccessor(ctx, found)
	}
	// Sort this cluster first, then its predecessors from newest to oldest, then unrelated clusters.
	history := append([]string{own.GetId()}, own.GetPredecessors()...)
	slices.SortFunc(found, func(a, b string) int {
		return cmp.Compare(uint(slices.Index(history, a)), uint(slices.Index(history, b)))
	})
	clear := slices.Contains(history, found[len(found)-1])
	var fits *plan
	var choices []string
	var missing error
	for _, id := range found {
		p, failed := planFrom(ctx, place, id, r)
		if errors.Is(failed, ErrOutOfRange) || errors.Is(failed, backup.ErrNoSnapshot) && !errors.Is(failed, backup.ErrDamaged) {
			if missing != nil {
				failed = fmt.Errorf("%w; %w", missing, failed)
			}
			missing = failed
			continue
		}
		clear = clear && len(choices) == 0
		fits, err = p, failed
		about := fmt.Sprint(failed)
		if failed == nil {
			about = p.snapshot.Summary()
		}
		choices = append(choices, choice(id, about))
		if clear && r.ToIndex == 0 && r.ToTime.IsZero() {
			break // no point was requested, and the most recent cluster has the newest state
		}
	}
	switch {
	case len(choices) == 0:
		return nil, missing
	case clear:
		return fits, err
	}
	return nil, fmt.Errorf("%w: this cluster is %s; name the one to restore: %s", ErrForeign, own.GetId(), strings.Join(choices, " or "))
}

// planFrom plans a restore from the backups of one cluster, and selects the starting snapshot. The parameter source holds the id of that
// cluster.
func planFrom(ctx context.Context, place *Place, source string, r Request) (_ *plan, err error) {
	p := &plan{place: place, request: r}
	if p.backups, err = backup.Open(backup.Options{
		Store: place.Store, Root: place.Root, ClusterID: source, Keys: place.Keys, FullSpeed: true,
	}); err != nil {
		return nil, err
	}
	if err := p.choose(ctx); err != nil {
		return nil, err
	}
	if p.snapshot.Encryption != nil && !place.Keys.CanDecrypt() {
		return nil, fmt.Errorf("%w: backup %s is encrypted for %s, and this node has no private key to decrypt it: add one to its --backup-key file",
			backup.ErrKey, p.snapshot.ID, strings.Join(p.snapshot.Encryption.Recipients, ", "))
	}
	return p, nil
}

// choose selects the snapshot to start from, and the log archive of the same series of backups (see backup.Revert). It uses an
// abandoned series only if the request names a snapshot of that series.
func (p *plan) choose(ctx context.Context) error {
	l, err := p.backups.List(ctx)
	if err != nil {
		return err
	}
	line, hint := l.Line, l.AbandonedHint()
	if p.request.namesID() {
		named, err := p.backups.Find(ctx, p.request.Snapshot)
		if err != nil {
			return err
		}
		line, hint = named.Line, ""
	}
	entries := l.Entries(line)
	for _, e := range entries {
		if e.Manifest == nil {
			hint += "; " + e.Err.Error()
		}
	}
	if err := p.checkLine(l, entries); err != nil {
		return err
	}
	p.candidates = p.request.candidates(entries)
	p.snapshot = firstManifest(p.candidates)
	p.archive, err = p.backups.Archive(line)
	switch {
	case err != nil:
		return err
	case p.snapshot == nil && p.request.namesID():
		return fmt.Errorf("%w: %s was just deleted or written", backup.ErrNoSnapshot, p.request.Snapshot)
	case !p.request.pointInTime():
		return nil
	}
	segments, err := p.archive.List(ctx)
	if err != nil {
		return err
	}
	p.line = l.OfLine(line)
	c := &coverage{plan: p, snapshots: p.line, segments: segments, hint: hint}
	return c.check(ctx)
}

// checkLine returns an error if the restore can't choose a snapshot among the entries of a line by itself.
func (p *plan) checkLine(l *backup.Listing, entries []backup.Entry) error {
	if p.request.namesID() {
		return nil
	}
	newest := firstManifest(entries)
	if newest == nil {
		err := fmt.Errorf("%w: cluster %s has no complete one in %s%s", backup.ErrNoSnapshot, p.backups.ClusterID(), p.place.Root, l.AbandonedHint())
		for _, e := range entries {
			err = errors.Join(err, e.Err)
		}
		return err
	}
	// An older binary does not know about series of backups, and may have added the newest backup to an abandoned series. In that
	// case the operator must name the backup.
	if i := slices.IndexFunc(l.Snapshots, func(m *backup.Manifest) bool {
		return m.Abandoned && m.Term > newest.Term && m.CreatedAt.After(newest.CreatedAt)
	}); i >= 0 {
		return fmt.Errorf("%w: backup %s is of an abandoned line, but later than backup %s; name the one to restore%s",
			ErrOutOfRange, l.Snapshots[i].ID, newest.ID, p.request.keepArchiveHint())
	}
	return nil
}

// lastArchived returns the last entry in the log archive that belongs to the snapshot, also behind a gap. It returns 0 if the archive is empty.
func (p *plan) lastArchived(ctx context.Context) (uint64, error) {
	log, err := p.backups.Archive(p.snapshot.Line)
	if err != nil {
		return 0, err
	}
	segments, err := log.List(ctx)
	if err != nil {
		return 0, err
	}
	var last uint64
	for _, s := range segments {
		last = max(last, s.Last)
	}
	return last, nil
}

// coverage determines which points in time or log indexes can be restored from the snapshots and the archived log.
type coverage struct {
	plan      *plan
	snapshots []*backup.Manifest // newest first
	segments  []archive.Segment
	hint      string // note about abandoned backup lines, appended to error messages
}

// lastFrom returns the last log entry that a replay from a snapshot can reach without a gap.
func (c *coverage) lastFrom(m *backup.Manifest) uint64 {
	last := m.Index
	for _, s := range c.segments {
		if s.First <= last+1 {
			last = max(last, s.Last)
		}
	}
	return last
}

// check verifies that the requested point can be restored. If it can't, the error lists the points that can.
func (c *coverage) check(ctx context.Context) error {
	q, m := c.plan.request, c.plan.snapshot
	if m == nil {
		return c.refuse(ctx, "it is before the oldest backup")
	}
	if q.ToEnd {
		return nil
	}
	end := c.lastFrom(m)
	var at time.Time
	if q.ToIndex == 0 {
		var err error
		if at, err = c.lastTime(ctx, m, end); err != nil {
			return err
		}
	}
	switch {
	case q.ToIndex > 0 && q.ToIndex < m.Index, q.ToIndex == 0 && q.ToTime.Before(m.Time):
		return c.refuse(ctx, fmt.Sprintf("it is before backup %s, which has index %d and is of %s", m.ID, m.Index, format(m.Time)))
	case q.ToIndex > end, q.ToTime.After(at):
		return c.refuse(ctx, "it is after the last entry that is archived without a gap")
	}
	return nil
}

// lastTime returns the latest replicated time that the backups record for the log entries from the snapshot m up to the index end.
func (c *coverage) lastTime(ctx context.Context, m *backup.Manifest, end uint64) (time.Time, error) {
	latest := m.Time
	for _, s := range slices.Backward(c.segments) {
		if s.First > end || s.Last <= m.Index {
			continue
		}
		h, _, err := c.plan.archive.Read(ctx, s)
		if errors.Is(err, archive.ErrDamaged) {
			continue // the restore reports the damage if it needs this segment
		}
		if err != nil {
			return latest, err
		}
		if at := time.UnixMilli(int64(h.ToMs)).UTC(); h.ToMs > 0 && at.After(latest) {
			return at, nil
		}
	}
	return latest, nil
}

func (c *coverage) refuse(ctx context.Context, why string) error {
	point := fmt.Sprintf("index %d", c.plan.request.ToIndex)
	if !c.plan.request.ToTime.IsZero() {
		point = "time " + format(c.plan.request.ToTime)
	}
	var ranges []string
	end := uint64(0)
	for _, m := range slices.Backward(c.snapshots) {
		if m.Index <= end {
			continue // the previous range already covers this snapshot
		}
		end = c.lastFrom(m)
		at, err := c.lastTime(ctx, m, end)
		if err != nil {
			return err
		}
		ranges = append(ranges, fmt.Sprintf("index %d (%s) to %d (%s)", m.Index, format(m.Time), end, format(at)))
	}
	return fmt.Errorf("%w: %s: %s; of cluster %s there is %s%s", ErrOutOfRange, point, why, c.plan.backups.ClusterID(), strings.Join(ranges, ", and "), c.hint)
}

// format formats a time so that it can be used in a request.
func format(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }
