package restore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/ops/backup"
)

// checkNoSuccessor refuses the newest state of a cluster if one of clusters was recovered from it, because that
// state lacks all changes since the recovery. A request that names a backup, an index or a time means the past.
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
		if len(l.Snapshots) > 0 && slices.Contains(l.Snapshots[0].Predecessors, source) {
			choices = append(choices, choice(id, l.Snapshots[0].Summary()))
		}
	}
	if len(choices) == 0 {
		return nil
	}
	return fmt.Errorf("%w: cluster %s lacks the changes since its recovery; use %s; to restore the old cluster anyway, name its backup %s",
		ErrForeign, source, strings.Join(choices, " or "), p.snapshot.ID)
}

// choice offers a cluster in an error. The command line makes a command of it.
func choice(clusterID, about string) string {
	return fmt.Sprintf("--cluster-id=%s (%s)", clusterID, about)
}
