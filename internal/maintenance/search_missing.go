package maintenance

import (
	"context"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
)

// missingFileHolds reports whether a table of the catalog holds deletion although it only lacks a manifest or a manifest list. It does if it
// may have taken files with add_files, and somebody is likely to repair it.
func (s *search) missingFileHolds(ctx context.Context, found *usedFiles, outline *iceberg.Table) (bool, error) {
	if found.Failure.GetLegacy() { // A failure stored without its cause may have held a purge, which an upgrade must not start.
		return true, nil
	}
	if _, hasNameMapping := outline.Property(iceberg.PropNameMapping); !hasNameMapping {
		return false, nil
	}
	t, err := openTable(ctx, s.ledger, s.catalog, found.warehouse, found.Record, 0)
	if err != nil {
		return false, err
	}
	t.walker.Store = found.limits.apply(t.walker.Store)
	var waitsForAdoption bool // Another catalog may still expire the table's snapshots.
	err = readIn(ctx, s.ledger, s.catalog, ledger.Read{}, found.warehouse, func(tx *catalog.Tx) (err error) {
		waitsForAdoption, err = deletion.NeedsAdoption(tx.View, found.Record, deletion.WasRegistered(found.Record, t.meta))
		return err
	})
	if err != nil || waitsForAdoption {
		return false, err
	}
	_, err = t.walker.Store.Get(ctx, found.Record.MetadataLocation, 1)
	if isRemovedAsAWhole := storage.IsMissing(err); isRemovedAsAWhole {
		return false, nil
	}
	return t.currentSnapshotLacksFiles(ctx)
}

func (t *otherTable) currentSnapshotLacksFiles(ctx context.Context) (lacksFiles bool, _ error) {
	id, _ := t.meta.CurrentSnapshotID()
	current, exists := t.meta.Snapshot(id)
	if !exists {
		return false, nil
	}
	err := t.walker.Snapshots(ctx, []reach.Snapshot{{Snapshot: current}}, func(f reach.File) error {
		lacksFiles = lacksFiles || f.Missing
		return nil
	})
	return lacksFiles, err
}
