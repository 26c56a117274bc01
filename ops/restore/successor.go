package restore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/ops/backup"
)

// checkNoSuccessor refuses to restore the source cluster's newest state if that cluster has a successor, because the state lacks
// the successor's changes. A successor is one of the given clusters that was recovered from the source cluster, or was activated as
// its replacement.
//
// There are two exceptions. If a successor ended before the requested state, it counts as a rehearsal and does not block the
// restore, although checkNotSuperseded may refuse the restore later. If the request names a backup, an index or a time, it is not
// checked, because it deliberately asks for a past state.
func (p *plan) checkNoSuccessor(ctx context.Context, clusters []string) error {
	if q := p.request; q.Snapshot != "" || q.ToIndex > 0 || !q.ToTime.IsZero() {
		return nil
	}
	source := p.backups.ClusterID()
	activated, err := backup.Successors(ctx, p.place.Store, p.place.Root, source)
	if err != nil {
		return err
	}
	p.activated = activated
	var choices []string
	for _, id := range clusters {
		if id == source {
			continue
		}
		other, err := backup.Open(backup.Options{Store: p.place.Store, Root: p.place.Root, ClusterID: id})
		if err != nil {
			return err
		}
		l, err := other.List(ctx)
		if err != nil {
			return err
		}
		if len(l.Snapshots) == 0 {
			continue
		}
		newest := l.Snapshots[0]
		successor := slices.Contains(newest.Predecessors, source) || slices.Contains(activated, id)
		switch {
		case successor && p.outlasts(ctx, id):
			p.olderRecoveries = append(p.olderRecoveries, id)
		case successor:
			choices = append(choices, choice(id, newest.Summary()))
		case newest.RestoredFrom == source:
			p.copies = append(p.copies, id)
		}
	}
	return p.offerSuccessors(choices)
}

// checkNotSuperseded refuses a restored state whose cluster was replaced by a successor. There are two cases:
//   - The old machines came back after a recovery, and found the successor. Their state only seems newer than the successor's.
//   - A successor was activated, and "cluster keep" has not dismissed it.
func (p *plan) checkNotSuperseded(restored *state.Cluster) error {
	var choices []string
	for _, id := range p.activated {
		if !slices.Contains(restored.GetDismissedSuccessors(), id) {
			choices = append(choices, choice(id, "activated as its replacement; its backups may be in another store"))
		}
	}
	for _, id := range p.olderRecoveries {
		if restored.GetSuccessor() != nil && !slices.Contains(p.activated, id) {
			choices = append(choices, choice(id, "recovered from it"))
		}
	}
	return p.offerSuccessors(choices)
}

// offerSuccessors returns an error that asks the operator to pick one of the clusters in choices. It returns nil if choices is empty.
func (p *plan) offerSuccessors(choices []string) error {
	if len(choices) == 0 {
		return nil
	}
	return fmt.Errorf("%w: cluster %s lacks the changes of its successor; use %s; if that was only a rehearsal, repeat the command with the backup %s (of %s) as its argument",
		ErrForeign, p.backups.ClusterID(), strings.Join(choices, " or "), p.snapshot.ID, format(p.snapshot.Time))
}

// outlasts reports whether the requested state is known to be later than all backups and archived log entries of another cluster.
func (p *plan) outlasts(ctx context.Context, clusterID string) bool {
	other, err := planFrom(ctx, p.place, clusterID, Request{ToEnd: true})
	if err != nil {
		return false
	}
	theirs, err := other.endTime(ctx)
	if err != nil {
		return false
	}
	ours, err := p.endTime(ctx)
	return err == nil && ours.After(theirs)
}

// endTime returns the time of the last change that a plan for the newest state restores.
func (p *plan) endTime(ctx context.Context) (time.Time, error) {
	if !p.request.ToEnd {
		return p.snapshot.Time, nil
	}
	segments, err := p.archive.List(ctx)
	if err != nil {
		return time.Time{}, err
	}
	c := &coverage{plan: p, segments: segments}
	return c.lastTime(ctx, p.snapshot, c.lastFrom(p.snapshot))
}

// choice formats a cluster as one of the options that an error offers. The CLI turns the option into a command.
func choice(clusterID, about string) string {
	return fmt.Sprintf("--cluster-id=%s (%s)", clusterID, about)
}
