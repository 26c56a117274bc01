package backups

import (
	"context"

	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/backup"
)

// writes reports whether this node writes to the backup store now.
func (s *Store) writes() bool { return s.opts.Node.Leads() && !s.opts.Drill() }

// Create starts a backup, unless the cluster is a restore drill.
func (s *Store) Create(ctx context.Context, key string) (*backup.Operation, error) {
	if s.opts.Drill() {
		return nil, ledger.DrillRefusal()
	}
	return s.Scheduler.Create(ctx, key)
}

// Status returns this node's view of the backups. A restore drill has no backups, and does not warn about that.
func (s *Store) Status() backup.Status {
	if s.opts.Drill() {
		return backup.Status{}
	}
	return s.Scheduler.Status()
}
