package catalog

import (
	"context"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// CreateTable creates a table. If the request stages it, nothing is created and no file
// is written.
func (c *Catalog) CreateTable(ctx context.Context, ch ledger.Change, warehouse string, req CreateTable) (*Table, error) {
	if err := checkProperties(req.Properties); err != nil {
		return nil, err
	}
	// All attempts use the same location, because each attempt to stage the table may leave a directory behind.
	suffix := c.opts.NewUUID()
	return c.changeTable(ctx, ch, warehouse, req.Identifier, "", func(ctx context.Context, p *plan) (*Table, error) {
		return p.createTable(ctx, req, suffix)
	})
}

func (p *plan) createTable(ctx context.Context, req CreateTable, suffix string) (*Table, error) {
	if err := p.wh.ConfineAll(iceberg.PropertyLocations(req.Properties)); err != nil {
		return nil, err
	}
	ns, err := p.requireFree(req.Identifier, takenFor(heldByTable, req.Identifier))
	if err != nil {
		return nil, err
	}
	location, err := newLocation(p.wh, ns, req.Name, suffix, req.Location)
	if err != nil {
		return nil, err
	}
	t, err := iceberg.NewTable(p.env(""), iceberg.CreateSpec{
		Location: location, Schema: req.Schema, PartitionSpec: req.PartitionSpec,
		SortOrder: req.SortOrder, Properties: req.Properties,
	})
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	if req.Stage {
		return p.stage(ctx, req, t)
	}
	d, err := p.draftCreate(req.Identifier, t)
	if err != nil {
		return nil, err
	}
	return p.storeOne(ctx, d)
}

// newLocation returns the location of a new table or view: the requested one, or one below the namespace's
// location. The suffix keeps the location apart from the files of a dropped table of the same name.
func newLocation(wh *WarehouseInfo, ns *state.Namespace, name, suffix, requested string) (string, error) {
	if requested != "" {
		if _, err := wh.Confine(requested); err != nil {
			return "", err
		}
		// Clients compare the location with the requested one, so don't canonicalize it. Only the index of locations
		// has the canonical form.
		return strings.TrimSuffix(requested, "/"), nil
	}
	return storepath.Join(ns.Location, name+"-"+strings.ReplaceAll(suffix, "-", "")), nil
}

// stage prepares a table without reserving its name or its folders. It refuses a table that the later commit would
// refuse. It creates the metadata folder if the store has folders. It writes nothing to the state, except the response
// to a request with an Idempotency-Key.
func (p *plan) stage(ctx context.Context, req CreateTable, t *iceberg.Table) (*Table, error) {
	trial := p.core.trial(p.View, p.wh).as(p.may)
	d, err := trial.draftCreate(req.Identifier, t)
	if err != nil {
		return nil, err
	}
	if _, err := trial.check(ctx, d); err != nil {
		return nil, err
	}
	folder, err := p.wh.MetadataFolder(t)
	if err != nil {
		return nil, err
	}
	if err := p.makeStagedFolder(ctx, folder); err != nil {
		return nil, err
	}
	doc, id, location := t.Document(), d.record.Id, d.record.Location
	p.Nothing = true
	p.IdempotencyRecord = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Table{Table: &state.TableResponse{
		Id: id, StagedMetadata: doc, Location: location,
	}}}
	return &Table{
		Metadata: [][]byte{doc}, ID: id, Warehouse: p.wh.Name, WarehouseRevision: p.wh.Revision, Location: location, Index: p.View.Index,
	}, nil
}

// makeStagedFolder creates the metadata directory of a staged table. The state has no record of a staged table, so the purge of an
// earlier table could remove the new directory while it is empty. A storage.KeepMarker in each purged directory prevents this, and
// must be created first.
func (p *plan) makeStagedFolder(ctx context.Context, folder string) error {
	canonical, err := storepath.Canonical(folder)
	if err != nil {
		return err
	}
	purged, err := p.folders.PurgesAbove(canonical)
	if err != nil {
		return err
	}
	for _, above := range purged {
		if err := p.core.files.EnsureFolder(ctx, p.wh.Name, above+"/"+storage.KeepMarker); err != nil {
			return err
		}
	}
	return p.core.files.EnsureFolder(ctx, p.wh.Name, folder)
}

// draftCreate makes the first version of a table and claims its folders.
func (p *plan) draftCreate(id Identifier, t *iceberg.Table) (*draft, error) {
	entryID, err := p.newID()
	if err != nil {
		return nil, err
	}
	rec := &state.Table{Id: entryID, Uuid: t.UUID(), CreatedMs: uint64(p.env("").NowMs), Origin: state.TableOrigin_TABLE_ORIGIN_CREATED}
	if err := p.foldersOf(id, rec).Create(t); err != nil {
		return nil, err
	}
	return &draft{id: id, route: byCreate, event: "table.create", table: t, changes: iceberg.Changes{Put: t.Parts()}, before: -1, record: rec}, nil
}

// env returns the environment of a metadata change: time, UUIDs and file location.
func (p *plan) env(metadataLocation string) iceberg.Env {
	// After a large clock jump, it is unknown whether the nodes' clocks or the replicated time are correct. So pass
	// the earlier time as NowMs, and the later one as LatestMs.
	now := p.nowMs()
	clocks := p.core.ledger.ClocksMs(now)
	return iceberg.Env{NowMs: int64(min(now, clocks)), LatestMs: int64(max(now, clocks)), NewUUID: p.newUUID, MetadataLocation: metadataLocation}
}
