package catalog

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file has the rule that a clone keeps the files of its source while it exists or can be undropped.

// releaseSource deletes the claims of a clone that can no longer be undropped. It does nothing for other tables.
func (p *plan) releaseSource(rec *state.Table) {
	for _, directory := range rec.Source.GetDirectories() {
		p.Write(command.DeleteKey(claims.Key(directory, rec.Id)))
	}
}

// isOnSource reports whether a claim of a table is that of a clone on a directory of its source.
func isOnSource(c claims.Claim, rec *state.Table) bool {
	return slices.ContainsFunc(rec.Source.GetDirectories(), func(directory string) bool { return claims.Indexed(directory) == c.Directory })
}

// requireSourceKept refuses the undrop of a clone that has not kept the files of its source since the drop.
func (p *plan) requireSourceKept(o *object) error {
	if sourceOf(o.record) == nil {
		return nil
	}
	tombstone, err := p.requireTombstone(p.wh.Name, o.record.GetId())
	if err != nil || tombstone != nil {
		return err
	}
	return ledger.Refuse(ledger.KindInvalid, "Table %s is a clone that was registered again after this drop, so the files of its source may be gone. "+
		"Clone the source again", o.path)
}

// requireClonedSnapshot refuses to register a clone unless its source still has the cloned snapshot. Otherwise a deletion of the
// snapshot's files may be under way.
func (p *plan) requireClonedSnapshot(id Identifier, cloned *state.CloneSource) error {
	if cloned.SnapshotId == nil {
		return nil
	}
	refusal := ledger.Refuse(ledger.KindInvalid, "Cannot register table %s: it is a clone, and its source no longer has the cloned snapshot, "+
		"so files may be gone. Undrop the clone if floeberg table list --dropped shows it, or clone the source again", id)
	o, err := locate(p.View, cloned.Table.Warehouse, TableObject, cloned.Id, Identifier{cloned.Table.Namespace, cloned.Table.Name}.Path())
	if err != nil {
		return err
	}
	if o == nil || o.dropped != nil {
		return refusal
	}
	t, err := p.core.cache.Table(p.View, cloned.Id, o.revision)
	if err != nil {
		return err
	}
	snapshot, exists := t.Snapshot(*cloned.SnapshotId)
	if !exists {
		return refusal
	}
	return p.requireSourceStays(&cloneSource{record: cloned, table: t, snapshot: &snapshot})
}

// Clones returns the clones that keep files in the directories of a table.
func (tx *Tx) Clones(rec *state.Table) ([]*Claimant, error) {
	var directories []string
	for _, f := range allFolders(rec) {
		if !f.Common {
			directories = append(directories, f.Location)
		}
	}
	found, _, err := tx.Claimants(directories, rec.Id)
	return slices.DeleteFunc(found, func(c *Claimant) bool { return !c.IsClone }), err
}

// Version returns the name and labels that decide who may see a table that Tx.Clones has returned.
func (c *Claimant) Version() ObjectVersion {
	if c.Tombstone != nil {
		return ObjectVersionOf(c.Tombstone.Dropped)
	}
	return ObjectVersion{Kind: TableObject, Warehouse: c.Warehouse, Names: []LabelledName{c.object.name()}, versions: [2]*object{c.object, c.object}}
}

// PurgeCommand returns the command that purges a table that Tx.Clones has returned.
func (c *Claimant) PurgeCommand() string {
	if c.Tombstone != nil {
		return PurgeCommand(c.Tombstone)
	}
	return fmt.Sprintf("floeberg table drop %s --warehouse %s --purge --now", usertext.ShellWord(usertext.Dotted(c.object.path)), c.Warehouse)
}

// SourceStore returns the store of a clone's source, and the source's directories that this store still reaches. There are none for other
// tables, or if the source's warehouse is gone.
func (tx *Tx) SourceStore(ctx context.Context, rec *state.Table) (metadata.Store, []string, error) {
	if rec.Source == nil {
		return nil, nil, nil
	}
	wh, err := tx.plan.core.warehouse(tx.View, rec.Source.Table.Warehouse)
	if ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	isOutside := func(directory string) bool { _, err := wh.ConfineFile(directory); return err != nil }
	store, err := tx.plan.core.files.Store(ctx, wh.Name)
	return store, slices.DeleteFunc(slices.Clone(rec.Source.Directories), isOutside), err
}
