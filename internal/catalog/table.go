package catalog

import (
	"bytes"
	"context"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// newID makes the identity of a catalog entry, 16 bytes.
func (p *plan) newID() ([]byte, error) {
	id, err := uuid.Parse(p.newUUID())
	if err != nil {
		return nil, ledger.RefuseBecause(ledger.KindUnavailable, err, "No UUID could be generated")
	}
	return id[:], nil
}

// TableExists returns an error if the table does not exist. Otherwise it returns the log index of the state that it has
// read.
func (c *Catalog) TableExists(ctx context.Context, read ledger.Read, warehouse string, id Identifier) (uint64, error) {
	return tables.exists(ctx, c.core, read, warehouse, id)
}

// LoadTable returns a table's current version.
func (c *Catalog) LoadTable(ctx context.Context, warehouse string, id Identifier, opts LoadOptions) (*Table, error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, err
	}
	t, err := c.loadTable(ctx, warehouse, id, opts)
	if err != nil || !c.opts.VerifyMetadata || opts.Revision != 0 { // a past revision's metadata file may have been deleted
		return t, err
	}
	// The view of the state is already closed, so that a slow store can't keep it open.
	if err := c.files.CheckExists(ctx, c.warehouseName(warehouse), t.MetadataLocation); err != nil {
		return nil, err
	}
	return t, nil
}

// FindTable loads a table like LoadTable, but never checks that its metadata file exists in the object store.
func (c *Catalog) FindTable(ctx context.Context, warehouse string, id Identifier, opts LoadOptions) (*Table, error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, err
	}
	return c.loadTable(ctx, warehouse, id, opts)
}

// StagedTable returns a Table for a staged table. The first element of paths is the table's location, and the others are the paths
// from its properties. The result is only valid as an argument of Folders and WouldFork. If the later commit would refuse the name or the location,
// then StagedTable or Folders refuses it too.
func (c *Catalog) StagedTable(ctx context.Context, read ledger.Read, warehouse string, id Identifier, paths []string, may Permissions) (*Table, error) {
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if len(paths) == 0 || len(paths) > iceberg.MaxPaths {
		return nil, ledger.Refuse(ledger.KindInvalid, "Invalid staged table: it has %d directories, 1 to %d are possible", len(paths), iceberg.MaxPaths)
	}
	if err := wh.requireWritable(v); err != nil {
		return nil, err
	}
	p := c.trial(v, wh).as(may)
	if _, err := p.requireFree(id, takenFor(heldByTable, id)); err != nil {
		return nil, err
	}
	t := &Table{Warehouse: wh.Name, Index: v.Index}
	for _, path := range paths {
		// A path outside the warehouse needs no check, because Catalog.Folders leaves such a path out.
		if folder, outside := wh.ConfineFile(path); outside == nil {
			if err := p.folders.RequireInArea(folder); err != nil {
				return nil, err
			}
		}
		t.StagedPaths = append(t.StagedPaths, iceberg.NamedLocation{Location: path})
	}
	t.Location, err = wh.Confine(paths[0])
	return t, err
}

func (c *Catalog) loadTable(ctx context.Context, warehouse string, id Identifier, opts LoadOptions) (*Table, error) {
	v, wh, err := c.view(ctx, opts.Read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	e, err := tables.find(v, wh.Name, id)
	isDisplaced, isDropped := opts.ID != nil && (e == nil || !bytes.Equal(e.record.Id, opts.ID)), false
	if isDisplaced && (err == nil || ledger.KindOf(err) == ledger.KindNoSuchTable) {
		e, isDropped, err = findDisplaced(v, wh.Name, id, opts.ID)
	}
	if err != nil {
		return nil, err
	}
	if err := wh.CheckInside(id, e.record.Location); err != nil {
		return nil, err
	}
	t, err := e.labelledGeneration(c.core, v, wh)
	if err != nil {
		return nil, err
	}
	t.Displaced, t.Dropped = isDisplaced, isDropped
	if t.PastRevision = opts.Revision; v.IsPast() {
		today, err := locate(v.Present(), wh.Name, TableObject, e.record.Id, id.Path())
		if err == nil {
			err = c.requireSnapshot(v, id, e, today)
		}
		if err == nil && opts.WithToday && today.revision != e.revision {
			t.TodayRevision = today.revision
			t.Today, err = c.cache.Document(v.Present(), e.record.Id, today.revision, true)
		}
		if err != nil {
			return nil, err
		}
		t.RecordedFolders = folders.WithoutReleased(t.RecordedFolders, today.folders())
	}
	if opts.Unless != nil && opts.Unless(t) {
		return t, nil
	}
	if t.Metadata, err = c.cache.Document(v, e.record.Id, e.revision, opts.RefsOnly); err != nil {
		return nil, err
	}
	if opts.Decode {
		t.Decoded, err = c.cache.Table(v, e.record.Id, e.revision)
	}
	return t, err
}

// DropTable removes a table from the catalog and returns the log index of the change. If purge is set, a task deletes
// the table's files after the warehouse's purge delay. Otherwise they are deleted only if purge on drop applies to the
// table.
func (c *Catalog) DropTable(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, purge bool) (uint64, error) {
	return c.dropTable(ctx, ch, warehouse, id, func(p *plan, o *object) error {
		if purge {
			return p.dropWithPurge(ctx, o, p.wh.PurgeDelayMs, false)
		}
		return p.drop(o, p.may.DropsToUnregister())
	})
}

// PurgeTable drops a table and starts its purge without the usual delay. If force is set, it purges the table even if
// another catalog may be using it.
func (c *Catalog) PurgeTable(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, force bool) (uint64, error) {
	return c.dropTable(ctx, ch, warehouse, id, func(p *plan, o *object) error { return p.dropWithPurge(ctx, o, 0, force) })
}

func (c *Catalog) dropTable(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, drop func(*plan, *object) error) (uint64, error) {
	res, err := tables.change(ctx, c.core, ch, warehouse, id, "drop", func(_ context.Context, p *plan) error {
		e, err := tables.findExpected(p, ch, id)
		if err != nil {
			return err
		}
		return drop(p, e.asObject(id))
	})
	return res.Index, WithoutConflict(id, err)
}

// UnregisterTable removes a table from the catalog and returns its last version, which contains every acknowledged
// commit. All files stay, so that another catalog can register the table.
func (c *Catalog) UnregisterTable(ctx context.Context, ch ledger.Change, warehouse string, id Identifier) (*Table, error) {
	last, err := c.changeTable(ctx, ch, warehouse, id, "drop", func(_ context.Context, p *plan) (*Table, error) {
		e, err := tables.findExpected(p, ch, id)
		if err == nil {
			err = requireMetadata(id, e, ch.ExpectedMetadata)
		}
		if err != nil {
			return nil, err
		}
		last, err := e.labelledGeneration(c.core, p.View, p.wh)
		if err != nil {
			return nil, err
		}
		if last.Metadata, err = c.cache.Document(p.View, e.record.Id, e.revision, false); err != nil {
			return nil, err
		}
		p.IdempotencyRecord = tableIdempotencyRecord(e.record)
		if err := p.removeTable(id, e, true); err != nil {
			return nil, err
		}
		if err := p.labelsAndMasks.leaveName(e.asObject(id)); err != nil {
			return nil, err
		}
		p.Event(eventOf("table.unregister", p.wh, id, e.record))
		p.OnApplied(func(res ledger.Result) { last.Index = res.Index })
		return last, nil
	})
	return last, WithoutConflict(id, err)
}

// requireMetadata returns a refusal unless the table exists and its metadata location equals expected. An empty value
// of expected disables the check.
func requireMetadata(id Identifier, e *tableEntry, expected string) error {
	if expected != "" && (e == nil || e.record.MetadataLocation != expected) {
		return ledger.Refuse(ledger.KindNoSuchTable, "Table %s does not have the expected metadata file; nothing was changed, load it again", id)
	}
	return nil
}

// changeTable applies a change whose response is a table. For a repeated request, it builds the response from the
// idempotency record.
func (c *Catalog) changeTable(
	ctx context.Context, ch ledger.Change, warehouse string, id Identifier, queue string, attempt func(context.Context, *plan) (*Table, error),
) (*Table, error) {
	var made *Table
	res, err := tables.change(ctx, c.core, ch, warehouse, id, queue, func(ctx context.Context, p *plan) (err error) {
		made, err = attempt(ctx, p)
		return err
	})
	switch {
	case err != nil:
		return nil, err
	case res.IdempotencyRecord != nil:
		return c.repeatTable(ctx, warehouse, id, res.IdempotencyRecord.GetTable())
	}
	return made, nil
}

// removeTable plans the permanent removal of a table from the catalog. It does not delete the files. It also keeps the labels, which
// pass to a table that replaces this one. The argument unregisters is true if the table moves to another catalog.
func (p *plan) removeTable(id Identifier, e *tableEntry, unregisters bool) error {
	o := e.asObject(id)
	p.release(o)
	rec, err := p.droppedRecord(o, 0, purgeOptions{})
	if err != nil {
		return err
	}
	if err := p.leave(o, rec, unregisters); err != nil {
		return err
	}
	return p.erase(o, true)
}

// tableIdempotencyRecord returns the idempotency record for a response with this version of a table.
func tableIdempotencyRecord(rec *state.Table) *state.IdempotencyRecord {
	return &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Table{Table: &state.TableResponse{
		Id: rec.Id, MetadataLocation: rec.MetadataLocation, Location: rec.Location, Source: rec.Source,
	}}}
}

// repeatTable builds the response to a repeated request. If the table still exists under the same name, repeatTable returns its current
// version. Otherwise it returns the version from the first response.
func (c *Catalog) repeatTable(ctx context.Context, warehouse string, id Identifier, response *state.TableResponse) (*Table, error) {
	v, wh, err := c.view(ctx, ledger.Read{}, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	t := &Table{
		MetadataLocation: response.MetadataLocation, ID: response.Id, Warehouse: wh.Name, WarehouseRevision: wh.Revision,
		Location: response.Location, Index: v.Index, Source: response.Source,
	}
	if response.MetadataLocation == "" {
		t.Metadata = [][]byte{response.StagedMetadata}
		return t, nil
	}
	e, findErr := tables.find(v, wh.Name, id)
	if findErr == nil && string(e.record.Id) == string(response.Id) {
		t, err = e.labelledGeneration(c.core, v, wh)
		if err != nil {
			return nil, err
		}
		t.Metadata, err = c.cache.Document(v, e.record.Id, e.revision, false)
		return t, err
	}
	// The table was dropped or renamed since, but its metadata file may still exist.
	doc, err := c.files.ReadOld(ctx, wh.Name, response.MetadataLocation, c.opts.MaxMetadataBytes)
	t.Metadata = [][]byte{doc}
	return t, err
}

// requireSnapshot refuses a past version of a table if that version's files may have been deleted. History does not protect files from deletion.
func (c *Catalog) requireSnapshot(then *state.View, id Identifier, e *tableEntry, today *object) error {
	switch {
	case today == nil:
		return ledger.Refuse(ledger.KindGone, "Table %s has been purged, unregistered or replaced since that point in time, or was dropped too long ago", id)
	case today.revision == e.revision:
		return nil
	}
	old, err := metadata.ReadOutline(then, e.record.Id, nil)
	if err != nil {
		return err
	}
	snapshot, ok := old.CurrentSnapshotID()
	if !ok {
		return nil
	}
	t, err := c.cache.Table(then.Present(), today.record.GetId(), today.revision)
	if err != nil {
		return err
	}
	if _, ok := t.Snapshot(snapshot); ok {
		return nil
	}
	waiting, err := readWaitingFiles(then.Present(), e.record.Id)
	if err != nil {
		return err
	}
	if old, err = c.cache.Table(then, e.record.Id, e.revision); err != nil {
		return err
	}
	if s, ok := old.Snapshot(snapshot); ok {
		if _, waits := waiting.of(s); waits {
			return nil
		}
	}
	return ledger.Refuse(ledger.KindGone, "Snapshot %d of table %s has expired since that point in time, and its files may be deleted", snapshot, id)
}
