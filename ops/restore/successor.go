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

// checkNoSuccessor refuses the newest state of a cluster if one of clusters was recovered from it, because that
// state lacks all changes since the recovery. A recovery that ended before that state counts as a rehearsal, unless
// checkNotSuperseded finds otherwise. A request that names a backup, an index or a time means the past.
func (p *plan) checkNoSuccessor(ctx context.Context, clusters []string) error {
	if q := p.request; q.Snapshot != "" || q.ToIndex > 0 || !q.ToTime.IsZero() {
		return nil
	}
	source := p.backups.ClusterID()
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
		switch {
		case len(l.Snapshots) == 0 || !slices.Contains(l.Snapshots[0].Predecessors, source):
		case p.outlasts(ctx, id):
			p.olderRecoveries = append(p.olderRecoveries, id)
		default:
			choices = append(choices, choice(id, l.Snapshots[0].Summary()))
		}
	}
	return p.offerSuccessors(choices)
}

// checkNotSuperseded refuses a state that outlasted a recovery only because its machines came back and met their successor.
func (p *plan) checkNotSuperseded(restored *state.Cluster) error {
	if restored.GetSuccessor() == nil {
		return nil
	}
	var choices []string
	for _, id := range p.olderRecoveries {
		choices = append(choices, choice(id, "recovered from it"))
	}
	return p.offerSuccessors(choices)
}

// offerSuccessors returns the refusal that names the choices, or nil if there are none.
func (p *plan) offerSuccessors(choices []string) error {
	if len(choices) == 0 {
		return nil
	}
	return fmt.Errorf("%w: cluster %s lacks the changes since its recovery; use %s; if that recovery was only a rehearsal, repeat the command with the backup %s (of %s) as its argument",
		ErrForeign, p.backups.ClusterID(), strings.Join(choices, " or "), p.snapshot.ID, format(p.snapshot.Time))
}

// outlasts reports whether the requested state is known to be later than everything that the store has of another cluster.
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

// choice offers a cluster in an error. The command line makes a command of it.
func choice(clusterID, about string) string {
	return fmt.Sprintf("--cluster-id=%s (%s)", clusterID, about)
}
