package catalog

import (
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The search for another catalog's commit lists the store. If a drop's search takes too long, the leader repeats it. The leader's
// limit keeps a store that hangs from stopping the trimming of history.
const dropSearchTimeout, searchTimeout = 5 * time.Second, 2 * time.Minute

// dropWithPurge plans the drop of a table whose files are deleted after a delay. A purge that can begin at once needs no record of the drop.
func (p *plan) dropWithPurge(ctx context.Context, o *object, delayMs uint64, force bool) error {
	if err := p.dropName(o, true); err != nil {
		return err
	}
	own, err := p.purgedFolders(o.path.Identifier(), o.asTable().record)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, dropSearchTimeout)
	defer cancel()
	switch hold, err := p.checkPurge(ctx, o, delayMs == 0, force); {
	case delayMs == 0 && hold == nil && err == nil:
		return p.beginPurge(p.principal, o)
	case hold != nil && p.View.CommandVersion < command.HoldsVersion: // An older leader would ignore the hold.
		return refuseHeld(o, hold)
	case !p.keepsHistory(): // No purge can wait for the store yet.
		return err
	default:
		return p.keepDropped(o, delayMs, waitingPurge{folders: own.Locations(), hold: hold})
	}
}

// checkPurge returns the hold on the purge of a table. Only a purge that is due asks the store. force overrules the holds of the table.
func (p *plan) checkPurge(ctx context.Context, o *object, due, force bool) (*deletion.Hold, error) {
	req, rec := deletion.Request{Warehouse: p.wh.Name}, o.asTable().record
	// A restore and an adoption each make the plan fail.
	for _, key := range [][]byte{state.ClusterKey(), state.MaintenanceKey(rec.Id)} {
		if _, err := p.RequireUnchanged(key); err != nil {
			return nil, err
		}
	}
	if !force {
		req.Table = rec
	}
	if due && !force {
		req.ForeignCommit = p.core.foreignCommit(ctx, p.View, p.wh.Name, o)
	}
	return deletion.Check(p.View, req)
}

// foreignCommit returns the function of that name in a deletion.Request.
func (c *core) foreignCommit(ctx context.Context, v *state.View, warehouse string, o *object) func() (string, error) {
	load := func() (*iceberg.Table, error) { return c.cache.Table(v, o.record.GetId(), o.revision) }
	return func() (string, error) {
		return c.files.ForeignCommit(ctx, v, warehouse, o.asTable().record, o.dropped, load)
	}
}

// purgeDropped begins the purge of a dropped table, or returns the hold on it.
func (p *plan) purgeDropped(ctx context.Context, principal string, o *object, force bool) (*deletion.Hold, error) {
	if err := p.wh.CheckInside(o.path.Identifier(), o.record.GetLocation()); err != nil { // The store may not reach such a location.
		return nil, err
	}
	if _, err := p.RequireUnchanged(state.DroppedDueKey(o.dropped.UntilMs, o.key)); err != nil {
		return nil, err
	}
	if hold, err := recordedHold(p.View, o); err != nil || hold != nil && !force {
		return hold, err
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	if hold, err := p.checkPurge(ctx, o, true, force); hold != nil || err != nil {
		return hold, err
	}
	return nil, p.beginPurge(principal, o)
}

// purgedFolders returns the folders in which the purge of a table deletes files, or a refusal.
func (p *plan) purgedFolders(id Identifier, rec *state.Table) (folders.Folders, error) {
	// The task could delete nothing outside of the warehouse's roots.
	if err := p.wh.CheckInside(id, rec.Location); err != nil {
		return nil, err
	}
	// Older programs let a table be registered on top of the earlier files of another one.
	switch shared, err := p.folders.IsShared(rec.Location, rec.Id); {
	case err != nil:
		return nil, err
	case shared:
		return nil, ledger.Refuse(ledger.KindInvalid, "Invalid purge: another table has files in %q, the location of table %s, and may need those of this one; "+
			"drop it without a purge, or let the other table release the folder (floeberg cluster status names it)", usertext.Excerpt(rec.Location), id)
	}
	return p.folders.Own(rec)
}

// beginPurge ends a table, and adds the task that deletes its files. After a delay, the task gets only the folders that the table
// had alone when it was dropped: a table that shared another one then may still need its files.
func (p *plan) beginPurge(principal string, o *object) error {
	id, rec, atDrop := o.path.Identifier(), o.asTable().record, o.dropped.GetPurgeFolders()
	own, err := p.purgedFolders(id, rec)
	if err != nil {
		return err
	}
	own = slices.DeleteFunc(own, func(f folders.Folder) bool {
		return atDrop != nil && f.Location != rec.Location && !slices.Contains(atDrop, f.Location)
	})
	maintained, _, err := p.View.TableMaintenance(rec.Id)
	if err != nil {
		return ledger.Unreadable(err)
	}
	borrower, _, err := BorrowerOf(p.View, maintained)
	if err != nil {
		return err
	}
	keepsData, err := p.inheritsKeptData(o)
	if err != nil {
		return err
	}
	task := &state.Task{
		Kind: state.TaskKindPurge, Principal: principal, Warehouse: p.wh.Name, Namespace: id.Namespace, Name: id.Name,
		Work: &state.Task_Purge{Purge: &state.Purge{
			TableId: rec.Id, MetadataLocation: rec.MetadataLocation, Location: rec.Location, Folders: own[1:].Locations(), Lent: borrower != nil,
			KeepsData: keepsData || o.dropped.GetKeepsData(), Implied: o.dropped.GetPurgeImplied(),
		}},
	}
	if err := p.core.opts.Tasks.Add(p.Plan, task); err != nil {
		return err
	}
	// The end of the task removes these records: see ReleasePurge.
	for _, f := range own {
		p.Write(command.PutValue(state.PurgeKey(f.Location, task.Id), nil))
	}
	if o.dropped != nil {
		p.deleteDropped(o)
	}
	return p.erase(o, true)
}

// inheritsKeptData reports whether a table inherits gc.enabled=false. The task of a purge sees only the table's own properties.
func (p *plan) inheritsKeptData(o *object) (bool, error) {
	c, err := p.chain(o.path.Identifier().Namespace, nil)
	if err != nil || c.Get(inherit.GCEnabled).IsTrue() {
		return false, err
	}
	c, err = p.storedChain(o)
	return err != nil || !c.Get(inherit.GCEnabled).IsTrue(), nil //nolint:nilerr // a damaged table can still be dropped
}

// ReleasePurge implements tasks.Kind.Release. It removes the records that keep tables from being registered in the folders of a purge, and those of the
// table's unused files.
func ReleasePurge(task *state.Task, busyUntilMs uint64) []*command.Write {
	writes := []*command.Write{command.PutValue(state.PurgesEndedKey(), nil)}
	if id := task.GetPurge().GetTableId(); len(id) > 0 {
		unused := state.UnusedFilesOf(id)
		writes = append(writes, command.DeleteKeys(unused.Start, unused.End))
	}
	for _, folder := range task.GetPurge().AllFolders() {
		key := state.PurgeKey(folder, task.Id)
		if busyUntilMs == 0 {
			writes = append(writes, command.DeleteKey(key))
		} else {
			writes = append(writes, command.PutExpiring(key, nil, busyUntilMs))
		}
	}
	return writes
}
