package catalog

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// VerifyTable compares a table's metadata in this node's state with the table's
// metadata file.
func (c *Catalog) VerifyTable(ctx context.Context, read ledger.Read, warehouse string, id Identifier) (*metadata.Verification, error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, err
	}
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	e, err := tables.find(v, wh.Name, id)
	if err != nil {
		return nil, err
	}
	file, leave, err := c.files.ReadTable(ctx, wh.Name, e.record.MetadataLocation, e.record.Uuid)
	if err == nil {
		defer leave()
	} else if errors.Is(err, budget.ErrTooLarge) {
		// The node lacks memory, which does not mean that the table or its file is damaged.
		return nil, ledger.RefuseBecause(ledger.KindTooLarge, err, "The table was not checked. %s", ledger.MessageOf(err))
	}
	found := &metadata.Verification{MetadataLocation: e.record.MetadataLocation, Revision: e.revision, Index: v.Index}
	switch ledger.KindOf(err) {
	case "":
	case ledger.KindNotFound, ledger.KindInvalid, ledger.KindUnsupported, ledger.KindTooLarge, ledger.KindForbiddenLocation:
		found.Problem, found.Corrupt = ledger.MessageOf(err), ledger.KindOf(err) == ledger.KindInvalid
		return found, nil
	default:
		return nil, err
	}
	if found.AsRegistered, err = metadata.IsAsRegistered(v, e.record, file); err != nil {
		return nil, err
	}
	return found, metadata.Compare(v, e.record.Id, file, found)
}

// RebuildTable replaces a table's metadata in the catalog with the content of the table's metadata file. It returns the differences
// that it has found between the two.
func (c *Catalog) RebuildTable(ctx context.Context, ch ledger.Change, warehouse string, id Identifier) (*metadata.Verification, error) {
	var before *metadata.Verification
	res, err := tables.change(ctx, c.core, ch, warehouse, id, "", func(ctx context.Context, p *plan) (err error) {
		before, err = p.rebuild(ctx, id)
		return err
	})
	if before != nil && ledger.KindOf(err) == ledger.KindTooLarge {
		// Advise the user to register a copy of the file, because registering the table's current file would change nothing.
		return nil, ledger.RefuseBecause(ledger.KindTooLarge, err, "The table can't be rebuilt at once: copy %s within its directory, and register the copy with overwrite instead. %s",
			before.MetadataLocation, ledger.MessageOf(err))
	}
	if err != nil {
		return nil, WithoutConflict(id, err)
	}
	if res.IdempotencyRecord != nil {
		return c.VerifyTable(ctx, ledger.Read{}, warehouse, id)
	}
	before.Revision, before.Index = res.Revision, res.Index
	return before, nil
}

func (p *plan) rebuild(ctx context.Context, id Identifier) (*metadata.Verification, error) {
	e, err := tables.find(p.View, p.wh.Name, id)
	if err != nil {
		return nil, err
	}
	file, leave, err := p.core.files.ReadTable(ctx, p.wh.Name, e.record.MetadataLocation, e.record.Uuid)
	if err != nil {
		return nil, err
	}
	defer leave()
	before := &metadata.Verification{MetadataLocation: e.record.MetadataLocation}
	if err := metadata.Compare(p.View, e.record.Id, file, before); err != nil {
		return nil, err
	}
	return before, p.replaceMetadata(id, e, file)
}

// replaceMetadata replaces a table's stored head and parts. It also rewrites the record to get a new revision, because
// caches hold the metadata by revision.
func (p *plan) replaceMetadata(id Identifier, e *tableEntry, file *iceberg.Table) error {
	if e.record.Uuid != "" && file.UUID() != e.record.Uuid {
		return ledger.Refuse(ledger.KindInvalid, "Metadata file %s is of another table: its table-uuid is %q and not %q", e.record.MetadataLocation, file.UUID(), e.record.Uuid)
	}
	if err := requireNoGC(id, e.record, file); err != nil {
		return err
	}
	named, err := file.Locations()
	if err != nil {
		return metadata.Refusal(err)
	}
	if err := p.wh.ConfineAll(named); err != nil {
		return err
	}
	file = file.WithSmallHead()
	p.IdempotencyRecord = tableIdempotencyRecord(e.record)
	p.Require(command.KeyUnchanged(e.key, e.revision))
	// The stored metadata may be damaged, so only the record says which paths the table had.
	if err := p.foldersOf(id, e.record).Change([]iceberg.NamedLocation{{Field: "location", Location: e.record.Location}}, file); err != nil {
		return err
	}
	old := state.PartsOf(e.record.Id)
	p.Write(command.DeleteKeys(old.Start, old.End))
	metadata.WriteParts(p.Plan, e.record.Id, file, iceberg.Changes{Put: file.Parts()})
	p.Event(eventOf("table.rebuild", p.wh, id, e.record))
	return p.Put(e.key, e.record)
}
