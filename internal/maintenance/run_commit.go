package maintenance

import (
	"context"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// seenTable describes the table as a worker loaded it. The node needs this description to validate the worker's commit, because the worker's
// new snapshot does not carry this information.
type seenTable struct {
	// basis is a digest of the table's format version, schema and name mapping at the last load. See iceberg.Table.RewriteBasis.
	basis string
	// mixed is true if two loads during one compaction gave different values of basis. The node then can't know which of those loads the worker
	// used for its plan.
	mixed bool
}

// see records the table that a worker has loaded.
func (r *run) see(t *iceberg.Table) {
	basis, compacts := t.RewriteBasis(), len(r.order.Parts) > 0 && r.order.Parts[0] == worker.Compact
	r.seen.mixed = r.seen.mixed || compacts && r.seen.basis != "" && r.seen.basis != basis
	r.seen.basis = basis
}

// commit makes a worker's snapshot the head of the main branch. conflict is true if the commit certainly was not
// applied.
func (r *run) commit(ctx context.Context, snapshot []byte) (conflict bool, err error) {
	err = r.changeTable(ctx, func(ctx context.Context, m *maintained, t *iceberg.Table) error {
		if r.seen.mixed || t.RewriteBasis() != r.seen.basis || r.order.RequireNoBranchAhead(t) != nil {
			return ledger.Refuse(ledger.KindCommitFailed, "The schema or a branch has changed since the worker has read the table")
		}
		if err := r.requireRule(m, t); err != nil {
			return err
		}
		if err := r.requireGap(m); err != nil {
			return err
		}
		requirements, updates, err := t.ReplaceCommit(ctx, snapshot)
		if err != nil {
			return metadata.Refusal(err)
		}
		if iceberg.AppliesRetention(updates) && r.order.Parts[0] != worker.Retain {
			return skip("only the part retain may remove rows")
		}
		next, err := m.tx.Commit(ctx, catalog.CommitTable{Identifier: m.Name, Requirements: requirements, Updates: updates})
		m.tx.Nothing = next == nil
		return err
	})
	if ledger.KindOf(err) == ledger.KindCommitFailed {
		return true, nil
	}
	return false, err
}

// requireNothingToPublish refuses to pass a table to an engine if another branch points at the head of main, or if a branch or a staged commit
// is ahead of it. The engine's commit would advance only main.
func (r *run) requireNothingToPublish(m *maintained) error {
	t, err := m.metadata()
	if err != nil {
		return err
	}
	err = r.order.RequireNoBranchAtMain(t, "an engine")
	if err == nil {
		err = r.order.RequireNoBranchAhead(t)
	}
	if err != nil {
		return skip("%v", err)
	}
	return nil
}
