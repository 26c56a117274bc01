package catalog

import (
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// propReleased begins the table property that records the release of a folder, so that a later
// register does not find the folder again. The folder follows, and the value is the time.
const propReleased = "floeberg.released."

// ReleaseFolder takes an earlier folder from a table and returns the log index of that. The files
// there stay, and any table may claim the folder.
func (c *Catalog) ReleaseFolder(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, folder string) (uint64, error) {
	location, err := storage.CanonicalFile(folder)
	if err != nil {
		return 0, ledger.RefuseBecause(ledger.KindInvalid, err, "Invalid folder %q: %s", usertext.Excerpt(folder), err)
	}
	res, err := tables.change(ctx, c, ch, warehouse, id, "", func(ctx context.Context, p *plan) error {
		return p.releaseFolder(ctx, id, location)
	})
	return res.Index, withoutConflict(id, err)
}

func (p *plan) releaseFolder(ctx context.Context, id Identifier, location string) error {
	now := state.Time(p.nowMs()).Format(time.RFC3339Nano)
	updates, err := iceberg.OwnUpdates(ctx, map[string]any{"action": "set-properties", "updates": map[string]string{propReleased + location: now}})
	if err != nil {
		return metadata.Refusal(err)
	}
	d, _, err := p.draft(ctx, CommitTable{Identifier: id, Updates: updates})
	if err != nil {
		return err
	}
	i := -1
	if d != nil { // else it was released in this millisecond
		i = slices.IndexFunc(d.record.Folders, func(f *state.Folder) bool { return f.Location == location })
		for _, n := range d.table.Paths() {
			if current, _ := storage.CanonicalFile(n.Location); current == location {
				return ledger.Refuse(ledger.KindInvalid, "Invalid folder %q: table %s writes new files there; change its %s first", usertext.Excerpt(location), id, n.Field)
			}
		}
	}
	if i < 0 {
		return ledger.Refuse(ledger.KindInvalid, "Invalid folder %q: it is none of the earlier folders of table %s; floeberg table folders lists them", usertext.Excerpt(location), id)
	}
	p.unindexFolders(d.record.Id, d.record.Folders[i])
	d.record.Folders = slices.Delete(d.record.Folders, i, i+1)
	// Folders that differ by a doubled slash have one entry in the index.
	if err := p.indexFolders(id, d.record.Id, d.record.Folders...); err != nil {
		return err
	}
	_, err = p.storeOne(ctx, d)
	return err
}
