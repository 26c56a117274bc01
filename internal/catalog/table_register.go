package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// RegisterTable creates a table from an existing metadata file. The file is not copied, not rewritten, and not deleted
// if the request fails. If the table replaces another one, the files of the replaced table are not deleted either.
func (c *Catalog) RegisterTable(ctx context.Context, ch ledger.Change, warehouse string, req RegisterTable) (*Table, error) {
	r := c.newRegistration(req, ch.Guards)
	defer r.end(ctx)
	r.expected = ch.ExpectedMetadata
	made, err := c.changeTable(ctx, ch, warehouse, req.Identifier, "", r.attempt)
	if ledger.KindOf(err) == ledger.KindCommitUnknown {
		r.upload.Keep()
	}
	return made, WithoutConflict(req.Identifier, err)
}

// registration has the data that all attempts at one request share.
type registration struct {
	req   RegisterTable
	table *iceberg.Table // parsed from the metadata file, which never changes
	doc   [][]byte
	// earlier are the paths that the table had before; nil until they are needed.
	earlier []iceberg.NamedLocation
	ended   uint64           // result of RequireNoPurgeEnds when the file was last read or checked
	leave   func()           // releases the lock for large documents
	upload  *metadata.Upload // uploads the parts of a large table
	// expected is the metadata file that the replaced table must have. Optional.
	expected string
}

func (c *Catalog) newRegistration(req RegisterTable, guards []ledger.Guard) *registration {
	return &registration{req: req, upload: metadata.NewUpload(c.ledger, c.opts.Logger, guards)}
}

func (r *registration) end(ctx context.Context) {
	r.upload.Discard(ctx)
	if r.leave != nil {
		r.leave()
	}
}

// plannedTable is a table that has passed all checks of one registration attempt.
type plannedTable struct {
	record *state.Table
	draft  checkedDraft // unset if kept is true
	parts  []iceberg.Part
	// old is the existing table of the same name, or nil. kept is true if old already has the requested metadata file,
	// and so is not replaced.
	old  *tableEntry
	kept bool
}

func (r *registration) attempt(ctx context.Context, p *plan) (*Table, error) {
	switch planned, err := r.check(ctx, p); {
	case err != nil:
		return nil, err
	case planned.kept:
		return r.keep(p, planned.old)
	default:
		return r.store(ctx, p, planned)
	}
}

// keep handles a table that already has the requested metadata file. It records what an import says about the table's source.
func (r *registration) keep(p *plan, e *tableEntry) (*Table, error) {
	t, err := p.keepTable(e)
	if err != nil {
		return nil, err
	}
	marks, opens := r.req.Imported && isRegisteredByClient(e.record), r.isFenced() && e.record.Unfenced
	if !marks && !opens {
		return t, nil
	}
	p.Nothing, e.record.Imported, e.record.Unfenced = false, new(true), e.record.Unfenced && !opens
	return t, p.Put(e.key, e.record)
}

func (r *registration) isFenced() bool { return r.req.Fenced != nil && *r.req.Fenced }

// isUnfenced reports whether the registered table must refuse commits. old is the table that it replaces, or nil. An overwrite never
// closes a writable table.
func (r *registration) isUnfenced(p *plan, old *tableEntry) (bool, error) {
	switch {
	case r.isFenced():
		return false, nil
	case old == nil:
		return r.req.Fenced != nil, nil
	}
	return wouldFork(p.View, old.record)
}

// check validates the registration, and adds all its changes to the plan except the table's record and metadata. It has
// no side effects outside the plan.
func (r *registration) check(ctx context.Context, p *plan) (*plannedTable, error) {
	file, err := p.wh.ConfineFile(r.req.MetadataLocation)
	if err != nil {
		return nil, err
	}
	old, err := r.replaced(p)
	if err == nil {
		err = requireMetadata(r.req.Identifier, old, r.expected)
	}
	if err != nil {
		return nil, err
	}
	var oldRecord *state.Table
	if old != nil {
		oldRecord = old.record
	}
	if err := p.folders.RequireUnclaimed(file, oldRecord.GetId(), p.may.MayWrite); err != nil {
		// If a permission is missing too, report that instead of the conflict. Otherwise an import would remove the conflicting table,
		// and then still be refused.
		return nil, p.nameOccupant(file, cmp.Or(p.folders.RequireInArea(file), err))
	}
	if old != nil && old.record.MetadataLocation == r.req.MetadataLocation {
		return &plannedTable{record: old.record, old: old, kept: true}, nil
	}
	if err := p.folders.RequireTakeable(file, oldRecord.GetId()); err != nil {
		return nil, err
	}
	if err := r.read(ctx, p); err != nil {
		return nil, err
	}
	named, err := r.table.Locations()
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	if err := p.wh.ConfineAll(named); err != nil {
		return nil, err
	}
	if _, err := p.wh.MetadataFolder(r.table); err != nil {
		return nil, folders.InField(metadata.PropPath, err) // every commit to the table would fail
	}
	parts := r.table.Parts()
	for _, part := range parts {
		if len(part.JSON) > command.MaxValueBytes {
			return nil, ledger.Refuse(ledger.KindTooLarge, "A part of the table's %s is too large: %d bytes, at most %d are possible", part.List, len(part.JSON), command.MaxValueBytes)
		}
		// A part is never split across log entries, so it must fit into memory as a whole.
		if err := metadata.CheckMemory(ctx, "A part of the table is too large", iceberg.BodyCopies*int64(len(part.JSON))); err != nil {
			return nil, err
		}
	}
	id := r.upload.ID()
	if id == nil {
		if id, err = p.newID(); err != nil {
			return nil, err
		}
	}
	rec := &state.Table{Id: id, MetadataLocation: r.req.MetadataLocation, Uuid: r.table.UUID(), CreatedMs: p.nowMs(), Origin: state.TableOrigin_TABLE_ORIGIN_REGISTERED}
	earlier, err := r.predecessors(p, rec, old)
	if err != nil {
		return nil, err
	}
	if err := p.inheritSource(r.req.Identifier, rec, earlier); err != nil {
		return nil, err
	}
	rec.Imported = new(r.req.Imported || slices.ContainsFunc(earlier, func(e *state.Tombstone) bool { return e.Dropped.GetTable().GetImported() }))
	rec.Unfenced, err = r.isUnfenced(p, old)
	if err != nil {
		return nil, err
	}
	if old != nil {
		if err := r.overwrite(p, old, rec); err != nil {
			return nil, err
		}
	}
	if err := r.claimFolders(ctx, p, rec, oldRecord, earlier); err != nil {
		return nil, err
	}
	checked, err := p.check(ctx, r.draft(p, rec, old))
	if err != nil {
		return nil, err
	}
	if err := r.succeed(p, rec, earlier); err != nil {
		return nil, err
	}
	named = append(named, iceberg.NamedLocation{Field: "metadata-location", Location: r.req.MetadataLocation})
	if err := p.folders.RequireNoPurges(rec, named); err != nil {
		return nil, err
	}
	return &plannedTable{record: rec, draft: checked, parts: parts, old: old}, nil
}

// draft returns the registered table as a draft. old is the table that it replaces, or nil.
func (r *registration) draft(p *plan, rec *state.Table, old *tableEntry) *draft {
	d := &draft{id: r.req.Identifier, route: byRegister, event: "table.register", record: rec, table: r.table, replaced: old, doc: r.doc}
	if old == nil {
		return d
	}
	// An unreadable table is no base, so that a register can repair it.
	if base, err := metadata.ReadWithoutHistory(p.View, old.record.Id); err == nil {
		d.base = base
	}
	return d
}

// overwrite plans the removal of the table that rec replaces.
func (r *registration) overwrite(p *plan, old *tableEntry, rec *state.Table) error {
	id, o := r.req.Identifier, old.asObject(r.req.Identifier)
	if err := p.labelsAndMasks.recordColumnNames(o); err != nil {
		return err
	}
	rec.CreatedMs, rec.Overwritten = old.record.CreatedMs, provenance.Overwritten(old.record, rec)
	if err := p.removeTable(id, old, false); err != nil {
		return err
	}
	p.Event(eventOf("table.unregister", p.wh, id, old.record))
	return nil
}

// claimFolders assigns the registered table its current folders, and the folders that it has used in the past.
func (r *registration) claimFolders(ctx context.Context, p *plan, rec, old *state.Table, predecessors []*state.Tombstone) error {
	var had []string
	if old.GetUuid() != rec.Uuid { // With the same UUID, the table inherits all folders.
		var err error
		if had, err = addedFoldersOf(p.View, rec, predecessors); err != nil {
			return err
		}
	}
	return p.foldersOf(r.req.Identifier, rec).Register(r.table, old, func() (_ []iceberg.NamedLocation, err error) {
		if r.earlier == nil {
			r.earlier, err = folders.EarlierPaths(ctx, p.core.files, &p.wh.Warehouse, r.table)
		}
		return r.earlier, err
	}, had, r.req.AddFolders)
}

// replaced returns the table that the request replaces. If there is none, it returns nil and requires that the name is
// free.
func (r *registration) replaced(p *plan) (*tableEntry, error) {
	if r.req.Overwrite {
		e, err := tables.find(p.View, p.wh.Name, r.req.Identifier)
		if err == nil {
			return e, nil
		}
		if ledger.KindOf(err) != ledger.KindNoSuchTable {
			return nil, err
		}
	}
	_, err := p.requireFree(r.req.Identifier, takenFor(heldByTable, r.req.Identifier))
	return nil, err
}

// read reads the metadata file once for all attempts. If a purge has ended since the previous attempt, read checks that the file still exists.
func (r *registration) read(ctx context.Context, p *plan) error {
	ended, err := p.folders.RequireNoPurgeEnds()
	if err != nil {
		return err
	}
	before := r.ended
	r.ended = ended
	if r.table != nil {
		if ended == before {
			return nil
		}
		return p.core.files.CheckExists(ctx, p.wh.Name, r.req.MetadataLocation)
	}
	r.table, r.leave, err = p.core.files.ReadTable(ctx, p.wh.Name, r.req.MetadataLocation, p.newUUID())
	if err != nil {
		return err
	}
	r.table = r.table.WithSmallHead()
	r.doc = r.table.Pieces(false)
	return nil
}

// store adds the table's record and metadata to the plan. If the table is large, store first uploads the table's parts.
func (r *registration) store(ctx context.Context, p *plan, planned *plannedTable) (*Table, error) {
	d := planned.draft
	if err := r.upload.WriteParts(ctx, p.Plan, d.record.Id, r.table, planned.parts); err != nil {
		return nil, err
	}
	if err := p.putTable(d); err != nil {
		return nil, err
	}
	made := p.result(d.draft)
	return made, p.labelsAndMasks.addLabels(made, d.id, d.table)
}
