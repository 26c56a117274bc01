package catalog

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Folders returns the directories of a table. t must include its metadata, or come from StagedTable. For a staged table, a dropped one
// or a past version, Folders also checks that the caller may take over the files in each directory. A directory that fails this check is
// marked as shared. For a clone, Folders fails unless the caller may read the source, and SourceFolders has the source's directories.
func (c *Catalog) Folders(ctx context.Context, read ledger.Read, t *Table, may Permissions) (_ folders.Folders, err error) {
	if err := orDenied(may).RequireSource(t.Source); err != nil {
		return nil, err
	}
	paths := t.StagedPaths
	if t.Metadata != nil {
		if paths, err = c.cache.Paths(t.ID, t.Revision, t.Metadata); err != nil {
			return nil, err
		}
	}
	isCurrent := t.Revision != 0 && t.PastRevision == 0 && !t.Dropped
	if len(paths) == 1 && len(t.RecordedFolders) == 0 && isCurrent {
		return folders.Folders{folders.Location(t.Location, paths)}, nil
	}
	v, wh, err := c.view(ctx, read, t.Warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	index := c.trial(v.Present(), wh).as(may).folders
	if t.Revision == 0 {
		// The table is only staged or has since been dropped, so the location index has no entry for it. Check that no other table has
		// taken its location.
		index.AllowAnyArea()
		if err := index.Claim(t.Location, t.ID); err != nil {
			return nil, err
		}
	}
	all, err := index.Of(&state.Table{Id: t.ID, Location: t.Location, Folders: t.RecordedFolders}, paths)
	if err != nil || isCurrent {
		return all, err
	}
	// The table's earlier location may belong to another table or to a namespace now.
	all[0].Shared, err = index.IsShared(t.Location, t.ID)
	for i := range all {
		if err == nil && !all[i].Shared {
			all[i].Shared, err = index.ContainsNamespace(all[i].Location)
		}
		if err == nil && !all[i].Shared {
			var allowed bool
			allowed, err = index.MayTake(all[i].Location, t.ID)
			all[i].Shared = !allowed
		}
	}
	return all, err
}

// SharedFolders is a health.Check that reports the directories that several tables share.
func (c *Catalog) SharedFolders(ctx context.Context) ([]health.Problem, error) {
	v, err := c.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return folders.Problems(ctx, v)
}

// AddFolders records additional folders that contain files of a table, and returns the log index of the change. It
// writes no metadata file, so a table that is also registered in another catalog remains identical in both catalogs.
func (c *Catalog) AddFolders(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, locations []string) (uint64, error) {
	res, err := tables.change(ctx, c.core, ch, warehouse, id, "", func(_ context.Context, p *plan) error {
		e, err := tables.findExpected(p, ch, id)
		if err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(e.key, e.revision))
		had := len(e.record.Folders)
		if err := p.foldersOf(id, e.record).Add(locations); err != nil {
			return err
		}
		if p.Nothing = len(e.record.Folders) == had; p.Nothing {
			return nil
		}
		p.OnApplied(func(res ledger.Result) { c.cache.Carry(e.record.Id, e.revision, res.Revision) })
		if err := p.markStored(id, e.record.Id, e.revision); err != nil { // Maintenance may have skipped files there.
			return err
		}
		return p.Put(e.key, e.record)
	})
	return res.Index, WithoutConflict(id, err)
}

// ReleaseFolder removes a directory from a table, and returns the log index of the change. The directory is either one that the table used
// earlier, or one that was added to the table. The files there are not deleted, and any table may then claim the directory.
func (c *Catalog) ReleaseFolder(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, folder string) (uint64, error) {
	location, err := storepath.CanonicalFile(folder)
	if err != nil {
		return 0, ledger.RefuseBecause(ledger.KindInvalid, err, "Invalid directory %q: %s", usertext.Excerpt(folder), err)
	}
	res, err := tables.change(ctx, c.core, ch, warehouse, id, "", func(ctx context.Context, p *plan) error {
		return p.releaseFolder(ctx, id, location)
	})
	return res.Index, WithoutConflict(id, err)
}

func (p *plan) releaseFolder(ctx context.Context, id Identifier, location string) error {
	now := state.Time(p.nowMs()).Format(time.RFC3339Nano)
	updates, err := iceberg.OwnUpdates(ctx, map[string]any{"action": "set-properties", "updates": map[string]string{folders.PropReleased + location: now}})
	if err != nil {
		return metadata.Refusal(err)
	}
	d, _, err := p.draft(ctx, CommitTable{Identifier: id, Updates: updates})
	if err != nil {
		return err
	}
	removed := false
	if d != nil { // d is nil if the folder was already released in this millisecond
		for _, n := range d.table.Paths() {
			if current, _ := storepath.CanonicalFile(n.Location); current == location {
				return ledger.Refuse(ledger.KindInvalid, "Invalid directory %q: table %s writes new files there; change its %s first", usertext.Excerpt(location), id, n.Field)
			}
		}
		left := slices.DeleteFunc(slices.Clone(d.record.Folders), func(f *state.Folder) bool { return f.Location != location })
		e, err := tables.find(p.View, p.wh.Name, id)
		if err != nil {
			return err
		}
		if err := p.claim(e.asObject(id), left); err != nil {
			return err
		}
		if removed, err = p.foldersOf(id, d.record).Remove(location); err != nil {
			return err
		}
	}
	if !removed {
		return ledger.Refuse(ledger.KindInvalid, "Invalid directory %q: it is not one of the earlier directories of table %s; floeberg table folders lists them", usertext.Excerpt(location), id)
	}
	if err := p.recordOutside(d.record.Id, location); err != nil {
		return err
	}
	_, err = p.storeOne(ctx, d)
	return err
}

// recordOutside records a directory that maintenance no longer searches for the table's files. Deleted rows may remain in that directory. So
// the record keeps maintenance from confirming that the table's deleted rows are erased.
func (p *plan) recordOutside(tableID []byte, directory string) error {
	rec, revision, err := p.View.TableMaintenance(tableID)
	if err != nil {
		return ledger.Unreadable(err)
	}
	rec.OutsideFile = cmp.Or(rec.OutsideFile, directory)
	p.Require(command.KeyUnchanged(state.MaintenanceKey(tableID), revision))
	return p.Put(state.MaintenanceKey(tableID), rec)
}

func (p *plan) foldersOf(table Identifier, rec *state.Table) *folders.Set {
	return p.folders.SetOf(table.Namespace, table.Name, rec)
}
