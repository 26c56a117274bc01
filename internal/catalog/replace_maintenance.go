package catalog

import (
	"context"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
)

// renumberReplacement returns the updates of an iceberg.LateReplacement, with a sequence number and row ids that fit the current
// table. All files of the replacement must be new, because only new files inherit these numbers from the manifest list.
func (p *plan) renumberReplacement(ctx context.Context, replacement *iceberg.Append, e *tableEntry, t *iceberg.Table) ([]iceberg.Update, error) {
	a := &lateAppend{Append: replacement, plan: p, table: t, location: replacement.RebasedList(p.newUUID())}
	ups, err := a.Renumber(t, a.location)
	if err != nil {
		return nil, err
	}
	if err := a.openFiles(ctx, e); err != nil {
		return nil, err
	}
	list, err := a.readList(ctx, a.Snapshot)
	if err != nil {
		return nil, err
	}
	h := manifest.ListHeader{Version: a.files.version, SnapshotID: a.ID, ParentID: a.Parent()}
	h.SequenceNumber, h.FirstRowID = t.Numbers()
	for i, l := range list {
		if l.SnapshotID != a.ID || l.Deletes || l.ExistingFiles > 0 {
			return nil, errNotRebased
		}
		list[i].Renumber(h.SequenceNumber)
	}
	if err := a.storeList(ctx, h, list); err != nil {
		return nil, err
	}
	p.OnApplied(func(ledger.Result) { p.core.files.Discard(p.wh.Name, a.ManifestList) })
	return ups, nil
}
