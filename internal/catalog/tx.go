package catalog

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Tx is one attempt at a change in a warehouse, for packages above the catalog. It may also serve reads: a plan that is never
// proposed changes nothing.
type Tx struct {
	*ledger.Plan
	Warehouse *WarehouseInfo
	Folders   *folders.Index

	plan *plan
}

func (p *plan) tx() *Tx { return &Tx{Plan: p.Plan, Warehouse: p.wh, Folders: p.folders, plan: p} }

// Begin wraps an existing plan in a Tx for a warehouse; "" selects the default warehouse. Unlike ChangeTable, it
// accepts a warehouse that is read only, and does not require that the warehouse is unchanged.
func (c *Catalog) Begin(p *ledger.Plan, warehouse string) (*Tx, error) {
	wh, err := c.warehouse(p.View, warehouse)
	if err != nil {
		return nil, err
	}
	return c.newPlan(p, wh).tx(), nil
}

// ChangeTable carries out a change of a table, as ledger.Ledger.Transact does. Changes with the same name and queue are
// serialized. Commits have the queue "".
func (c *Catalog) ChangeTable(ctx context.Context, ch ledger.Change, warehouse string, id Identifier, queue string, attempt func(context.Context, *Tx) error) (ledger.Result, error) {
	return tables.change(ctx, c.core, ch, warehouse, id, queue, func(ctx context.Context, p *plan) error { return attempt(ctx, p.tx()) })
}

// StoredTable is a table as it is stored in one version of the replicated state.
type StoredTable struct {
	Name   Identifier
	Record *state.Table
	// Key and Revision identify the table's record. For a dropped table, they identify the record of the drop.
	Key      []byte
	Revision uint64
	Dropped  bool
}

// LocateTable returns the table with the given id, or nil if the table was permanently removed. The given path may be any current or former
// path of the table.
func LocateTable(v *state.View, warehouse string, id []byte, once Path) (*StoredTable, error) {
	o, err := locate(v, warehouse, TableObject, id, once)
	if err != nil || o == nil {
		return nil, err
	}
	return &StoredTable{Name: o.path.Identifier(), Record: o.asTable().record, Key: o.key, Revision: o.revision, Dropped: o.dropped != nil}, nil
}

// Table returns the named table, or a refusal if it does not exist.
func (tx *Tx) Table(name Identifier) (*StoredTable, error) {
	e, err := tables.find(tx.View, tx.Warehouse.Name, name)
	if err != nil {
		return nil, err
	}
	return &StoredTable{Name: name, Record: e.record, Key: e.key, Revision: e.revision}, nil
}

// NowMs returns the replicated time.
func (tx *Tx) NowMs() uint64 { return tx.plan.nowMs() }

// ClocksMs returns the time of the nodes' clocks if they have jumped far from replicated time. Otherwise it returns
// NowMs.
func (tx *Tx) ClocksMs() uint64 { return tx.plan.core.ledger.ClocksMs(tx.NowMs()) }

// Metadata returns the decoded metadata of a table.
func (tx *Tx) Metadata(t *StoredTable) (*iceberg.Table, error) {
	return tx.plan.core.cache.Table(tx.View, t.Record.Id, t.Revision)
}

// EffectiveMetadata returns a table's metadata with the inherited properties merged in. Workers receive this merged
// form, so that workers of any release obey inherited properties.
func (tx *Tx) EffectiveMetadata(t *StoredTable) (*iceberg.Table, error) {
	own, err := tx.Metadata(t)
	if err != nil {
		return nil, err
	}
	c, err := tx.plan.chain(t.Name.Namespace, own)
	return c.Effective(), err
}

// Commit writes the metadata file of a maintenance commit, and plans the result as the table's next version. It
// returns the new metadata, or nil if the commit changes nothing.
func (tx *Tx) Commit(ctx context.Context, req CommitTable) (*iceberg.Table, error) {
	d, _, err := tx.plan.draft(ctx, req)
	if d == nil {
		if errors.Is(err, errAlreadyCommitted) {
			err = nil
		}
		return nil, err
	}
	d.byMaintenance = !iceberg.AppliesRetention(req.Updates)
	_, err = tx.plan.storeOne(ctx, d)
	return d.table, err
}

// ScheduledParts returns the parts of maintenance that are scheduled for a table, such as "compact,expire". This is the effective value of the
// property PropMaintenance.
func (tx *Tx) ScheduledParts(namespace Namespace, t *iceberg.Table) (string, error) {
	c, err := tx.plan.chain(namespace, t)
	return c.Parts(tx.Warehouse.Maintenance), err
}

// MaintenanceCommand returns the command that turns on the maintenance of one table.
func (tx *Tx) MaintenanceCommand(id Identifier) string {
	return "floeberg table update --warehouse " + usertext.ShellWord(tx.Warehouse.Name) + " --property " + PropMaintenance + "=all " + lastArgument(id)
}

// NearestProperty returns the value of a property. It looks in the table first, then in the namespaces from the innermost outward, and then in
// the warehouse. If none of them sets the property, it returns byDefault.
func (tx *Tx) NearestProperty(namespace Namespace, t *iceberg.Table, name, byDefault string) (string, error) {
	return tx.plan.nearestProperty(namespace, t, name, byDefault)
}

// IsMaintained reports whether maintenance is scheduled for a table. If the table has never had a snapshot, the result is false.
func (tx *Tx) IsMaintained(namespace Namespace, t *iceberg.Table) (bool, error) {
	return tx.plan.isMaintained(namespace, t)
}

// MarkChanged schedules maintenance for a table, as a commit would. If the table is not maintained (see IsMaintained), MarkChanged does
// nothing.
func (tx *Tx) MarkChanged(t *StoredTable) error {
	return tx.plan.markStored(t.Name, t.Record.Id, t.Revision)
}

// ForgetMaintenance deletes the maintenance records of a table that was permanently removed, except those that its
// purge needs.
func (tx *Tx) ForgetMaintenance(tableID []byte) error {
	tombstone, _, err := readTombstone(tx.View, tx.Warehouse.Name, tableID)
	if err != nil {
		return err
	}
	return tx.plan.forgetMaintenance(tableID, tombstone != nil)
}
