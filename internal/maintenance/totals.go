package maintenance

import (
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

// countTime limits how long a slow store can delay a response that needs snapshot totals.
const countTime = 2 * time.Second

// SnapshotSummary is the summary of a table's snapshot.
type SnapshotSummary struct {
	Table        catalog.Identifier
	ManifestList string
	Summary      map[string]string
}

// CompleteTotals fills in the snapshot summaries that have no total size. It recomputes all totals of such a summary from the manifests,
// because DuckDB, which omits the size, also keeps counting deletion vectors that it has replaced. If a snapshot's manifests can't be read in
// time, the summary stays unchanged.
func (s *Schedule) CompleteTotals(ctx context.Context, read ledger.Read, warehouse string, snapshots ...SnapshotSummary) {
	incomplete := slices.DeleteFunc(slices.Clone(snapshots), func(snapshot SnapshotSummary) bool {
		return snapshot.Summary == nil || snapshot.Summary["total-files-size"] != ""
	})
	if len(incomplete) == 0 {
		return
	}
	storeCtx, cancel := context.WithTimeout(ctx, countTime)
	defer cancel()
	// Go on after the store's deadline has passed, because the remaining tables may have cached totals. Ignore errors: a failure
	// shows as an unknown size.
	_ = parallel.All(ctx, parallel.AtOnce(reach.CountsAtOnce), incomplete, func(ctx context.Context, snapshot SnapshotSummary) error {
		return readIn(ctx, s.Ledger, s.Catalog, read, warehouse, func(tx *catalog.Tx) error { return s.countTotals(storeCtx, tx, snapshot) })
	})
}

func (s *Schedule) countTotals(ctx context.Context, tx *catalog.Tx, snapshot SnapshotSummary) error {
	table, err := tx.Table(snapshot.Table)
	if err != nil {
		return err
	}
	outline, err := metadata.ReadOutline(tx.View, table.Record.Id, nil)
	if err != nil {
		return err
	}
	folders, err := tx.Folders.Of(table.Record, outline.Paths())
	if err != nil {
		return err
	}
	store, err := tx.Store(ctx)
	if err != nil {
		return err
	}
	walker := reach.Walker{Store: store, Folders: folders.Own().Locations()}
	totals, err := s.counter.Count(ctx, walker, table.Record.Id, snapshot.ManifestList)
	if err != nil {
		return err
	}
	totals.SetIn(snapshot.Summary)
	return nil
}
