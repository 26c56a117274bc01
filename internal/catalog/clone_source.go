package catalog

import (
	"context"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// cloneSource is a table that may be cloned, as one attempt has read it.
type cloneSource struct {
	id       Identifier
	record   *state.CloneSource
	table    *iceberg.Table
	snapshot *iceberg.Snapshot // nil for an empty clone
	store    metadata.Store
}

func cannotClone(source Identifier, format string, args ...any) error {
	return ledger.Refuse(ledger.KindInvalid, "Cannot clone table %s: "+format, append([]any{source}, args...)...)
}

// requireCloneSource refuses a source that can't be cloned into the plan's warehouse. It adds the preconditions that the source keeps its
// name and the snapshot.
func (p *plan) requireCloneSource(ctx context.Context, req CloneTable) (*cloneSource, error) {
	if err := CheckIdentifier(req.Source); err != nil {
		return nil, err
	}
	from, err := p.core.plan(p.Plan, req.SourceWarehouse)
	if err != nil {
		return nil, err
	}
	e, err := tables.findExpected(from, ledger.Change{ExpectedUUID: req.SourceUUID}, req.Source)
	switch {
	case err != nil:
		return nil, err
	case from.wh.Name == p.wh.Name:
		return nil, cannotClone(req.Source, "a clone can't be in the warehouse of its source. Choose another one, or create one with floeberg warehouse create")
	case e.record.Source != nil:
		return nil, cannotClone(req.Source, "it is a clone itself. Clone its source, which floeberg table show names")
	}
	source, err := from.readCloneSource(req, e)
	if err != nil {
		return nil, err
	}
	source.store, err = p.core.files.Store(ctx, from.wh.Name)
	if err != nil {
		return nil, err
	}
	if err := p.requireSameStore(ctx, source); err != nil {
		return nil, err
	}
	return source, p.requireSourceStays(source)
}

// readCloneSource is the part of requireCloneSource that runs in a plan for the source's warehouse.
func (p *plan) readCloneSource(req CloneTable, e *tableEntry) (*cloneSource, error) {
	if err := p.wh.CheckInside(req.Source, e.record.Location); err != nil {
		return nil, err
	}
	t, err := p.core.cache.Table(p.View, e.record.Id, e.revision)
	if err != nil {
		return nil, err
	}
	if t.UsesEncryption() {
		return nil, cannotClone(req.Source, "the catalog can't copy encrypted manifests, and %s. Otherwise copy its rows with an engine", t.EncryptionReason())
	}
	chain, err := p.chain(req.Source.Namespace, t)
	if err == nil && chain.Within() > 0 {
		err = req.RequireOwner()
	}
	if err != nil {
		return nil, err
	}
	all, err := p.folders.Of(e.record, t.Paths())
	if err != nil {
		return nil, err
	}
	source := &cloneSource{id: req.Source, table: t, record: &state.CloneSource{
		Id: e.record.Id, Uuid: e.record.Uuid, Table: p.describe(p.wh.Name, e.asObject(req.Source)),
		SnapshotId: req.SnapshotID, Directories: all.Own().Locations(),
	}}
	if len(source.record.Table.Columns) > maxClaimColumns {
		source.record.Table.Columns = nil
	}
	if req.SnapshotID == nil {
		return source, nil
	}
	snapshot, ok := t.Snapshot(*req.SnapshotID)
	if !ok {
		return nil, cannotClone(req.Source, "it has no snapshot %d, which may have expired. Clone its current snapshot", *req.SnapshotID)
	}
	source.snapshot = &snapshot
	return source, nil
}

// requireSourceStays adds the preconditions that a source is not dropped, replaced or renamed, and still has the snapshot. Each later deletion
// of the snapshot's files then finds the clone's claims. The source's record is no precondition, because a busy table would always change first.
func (p *plan) requireSourceStays(source *cloneSource) error {
	id := source.record.Id
	p.Require(command.KeyPresent(state.HeadKey(id)))
	keys := [][]byte{state.TombstoneKey(source.record.Table.Warehouse, id), state.LastNameKey(id)}
	if source.snapshot != nil {
		part, _ := source.table.SnapshotPart(source.snapshot.ID)
		keys = append(keys, state.PartKey(id, uint8(part.List), part.Ordinal))
	}
	for _, key := range keys {
		if _, err := p.RequireUnchanged(key); err != nil {
			return err
		}
	}
	return nil
}

// requireSameStore refuses a source unless one read-only credential of the plan's warehouse can reach its files.
func (p *plan) requireSameStore(ctx context.Context, source *cloneSource) error {
	scheme := storepath.Scheme(p.wh.Root)
	for _, directory := range source.record.Directories {
		switch other := storepath.Scheme(directory); {
		case other != storepath.SchemeS3 && other != storepath.SchemeFile:
			return cannotClone(source.id, "clones don't work on Google Cloud Storage or Azure. Copy its rows with an engine instead")
		case other != scheme:
			return p.refuseStore(source, "kind of store")
		}
	}
	store, err := p.core.files.Store(ctx, p.wh.Name)
	if err != nil {
		return err
	}
	from, isFromWarehouse := source.store.(*warehouse.Store)
	to, isToWarehouse := store.(*warehouse.Store)
	if scheme != storepath.SchemeS3 || !isFromWarehouse || !isToWarehouse {
		return nil
	}
	switch a, b := from.Config.S3, to.Config.S3; {
	case strings.TrimSuffix(a.Endpoint, "/") != strings.TrimSuffix(b.Endpoint, "/"):
		return p.refuseStore(source, "endpoint")
	case a.Region != "" && b.Region != "" && a.Region != b.Region:
		return p.refuseStore(source, "region")
	case a.AccessKeyID != b.AccessKeyID:
		return p.refuseStore(source, "access key")
	case a.STS.Role != b.STS.Role:
		return p.refuseStore(source, "STS role")
	}
	return nil
}

func (p *plan) refuseStore(source *cloneSource, setting string) error {
	return cannotClone(source.id, "warehouse %s has another %s than warehouse %s, so its clients could not read the table's files. "+
		"Choose or create a warehouse with the same endpoint, key and STS role; floeberg warehouse show %s has them",
		p.wh.Name, setting, source.record.Table.Warehouse, usertext.ShellWord(source.record.Table.Warehouse))
}
