package catalog

import (
	"bytes"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// These timeouts limit the search for another catalog's commit, which lists the store. dropSearchTimeout applies during
// a drop request; if it expires, the leader repeats the search later. searchTimeout applies to that later search, so
// that a hanging store does not block the trimming of history.
const dropSearchTimeout, searchTimeout = 5 * time.Second, 2 * time.Minute

// dropWithPurge plans the drop of a table, and the purge of its files after delayMs. If the purge can begin at once, the plan stores no record
// of the drop.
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
	hold, err := p.checkPurge(ctx, o, delayMs == 0, force)
	if delayMs == 0 && hold == nil && err == nil {
		return p.purgeAtOnce(o, own, force)
	}
	// If the check has failed, the leader repeats it when the purge is due.
	return p.keepDropped(o, delayMs, purgeOptions{purged: own, hold: hold})
}

func (p *plan) purgeAtOnce(o *object, directories []string, force bool) error {
	rec, err := p.droppedRecord(o, 0, purgeOptions{})
	if err != nil {
		return err
	}
	tombstone, err := p.tombstoneOf(o, rec)
	if err != nil {
		return err
	}
	if err := p.claim(o, allFolders(rec.GetTable())); err != nil {
		return err
	}
	if err := p.beginPurge(p.principal, tombstone, directories, force); err != nil {
		return err
	}
	return p.erase(o, true)
}

// checkPurge returns the hold that blocks a table's purge, or nil. It reads the object store only if the purge is due. If force is
// set, it ignores the holds that are specific to the table.
func (p *plan) checkPurge(ctx context.Context, o *object, due, force bool) (*deletion.Hold, error) {
	req, rec := deletion.Request{Warehouse: p.wh.Name}, o.asTable().record
	// The plan must fail if the cluster is restored or the table is adopted in the meantime.
	for _, key := range [][]byte{state.ClusterKey(), state.MaintenanceKey(rec.Id)} {
		if _, err := p.RequireUnchanged(key); err != nil {
			return nil, err
		}
	}
	if !force {
		req.Table, req.Registered = rec, !o.hasEnded() && p.wasRegistered(o) // For an ended table, purgeDropped asks the tombstone.
	}
	if due && !force {
		req.ForeignCommit = p.core.foreignCommit(ctx, p.View, p.wh.Name, o)
	}
	return deletion.Check(p.View, req)
}

// wasRegistered is deletion.WasRegistered for a table whose metadata is in the state. It returns true if it can't tell.
func (p *plan) wasRegistered(o *object) bool {
	rec := o.asTable().record
	if rec.Origin != state.TableOrigin_TABLE_ORIGIN_UNSPECIFIED {
		return deletion.WasRegistered(rec, nil)
	}
	t, err := p.core.cache.Table(p.View, rec.Id, o.revision)
	return err != nil || deletion.WasRegistered(rec, t)
}

// foreignCommit returns the callback for deletion.Request.ForeignCommit.
func (c *core) foreignCommit(ctx context.Context, v *state.View, warehouse string, o *object) func() (string, error) {
	load := func() (*iceberg.Table, error) {
		if !o.hasEnded() {
			return c.cache.Table(v, o.record.GetId(), o.revision)
		}
		t, leave, err := c.files.ReadTable(ctx, warehouse, o.record.GetMetadataLocation(), o.record.GetUuid())
		if err == nil {
			leave()
		}
		return t, err
	}
	return func() (string, error) {
		file, err := c.files.ForeignCommit(ctx, v, warehouse, o.asTable().record, o.dropped, load)
		if ledger.KindOf(err) == ledger.KindNotFound { // The metadata file is gone but foreign ones exist, so another catalog has deleted it.
			return "one that has replaced " + o.record.GetMetadataLocation(), nil
		}
		return file, err
	}
}

// purgeDropped begins the purge of a dropped table, even if only the table's tombstone remains. If a hold blocks the purge, purgeDropped does
// not begin the purge, and returns the hold.
func (p *plan) purgeDropped(ctx context.Context, principal string, o *object, force bool) (*deletion.Hold, error) {
	directories, err := p.purgedFolders(o.path.Identifier(), o.asTable().record)
	if err != nil {
		return nil, err
	}
	tombstone, err := p.requireTombstone(p.wh.Name, o.dropped.Id)
	if err != nil {
		return nil, err
	}
	if tombstone == nil {
		return nil, ledger.Refuse(ledger.KindUnprocessable, "Table %s was not purged: it was registered again after this drop, so its files belong to that table", o.path)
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
	if tombstone.External && !force {
		return &deletion.Hold{Code: deletion.Unregistered, Reason: "it was unregistered, so another catalog may need its files"}, nil
	}
	if o.hasEnded() && mayBeUnadopted(tombstone) && !force {
		return &deletion.Hold{Code: deletion.NotAdopted, Reason: "it was registered, so another catalog may need its files"}, nil
	}
	tombstone.Dropped.PurgeImplied = tombstone.Dropped.PurgeImplied && p.principal == "" // An empty principal means the leader.
	if err := p.beginPurge(principal, tombstone, directories, force); err != nil || o.hasEnded() {
		return nil, err
	}
	p.deleteDropped(o)
	return nil, p.erase(o, true)
}

// purgedFolders returns the folders in which the purge of a table deletes files, starting with the table's location. It
// returns an error if the table can't be purged.
func (p *plan) purgedFolders(id Identifier, rec *state.Table) ([]string, error) {
	// The purge task can't delete files outside of the warehouse's roots.
	if err := p.wh.CheckInside(id, rec.Location); err != nil {
		return nil, err
	}
	own := folders.Folders{{Location: rec.Location}}
	for _, f := range slices.Backward(rec.Folders) {
		own = append(own, folders.Folder{Location: f.Location, Shared: f.Common || f.Added, Outside: p.wh.CheckInside(id, f.Location) != nil})
	}
	return own.Own().Locations(), nil
}

// beginPurge adds the task that deletes the files of a table that has left the catalog.
func (p *plan) beginPurge(principal string, tombstone *state.Tombstone, directories []string, force bool) error {
	left, rec := tombstone.Dropped, tombstone.Dropped.GetTable()
	id := Path(left.Path).Identifier()
	work := &state.Purge{
		TableId: rec.Id, MetadataLocation: rec.MetadataLocation, Location: rec.Location, Folders: directories[1:], HasTombstone: true,
		KeepsData: left.KeepsData || tombstone.Sharing == state.Sharing_SHARING_GC_DISABLED, Implied: left.PurgeImplied, Forced: force,
	}
	task := &state.Task{Kind: state.TaskKindPurge, Principal: principal, Warehouse: p.wh.Name, Namespace: id.Namespace, Name: id.Name, Work: &state.Task_Purge{Purge: work}}
	if err := p.core.opts.Tasks.Add(p.Plan, task); err != nil {
		return err
	}
	// These records keep tables from being registered in the directories. ReleasePurge removes the records when the task ends.
	for _, directory := range directories {
		p.Write(command.PutValue(state.PurgeKey(directory, task.Id), nil))
	}
	tombstone.TaskId, tombstone.External, left.PurgeFolders, rec.Imported = task.Id, false, nil, new(false)
	return p.Put(state.TombstoneKey(p.wh.Name, rec.Id), tombstone)
}

// PurgeResult is the outcome of a purge.
type PurgeResult struct {
	// RetryMs is the time at which a new task retries the files that could not be deleted yet. 0 means no retry.
	RetryMs uint64
	// Waits describes the condition for which the next task waits. Problem is set instead if an operator must act.
	Waits, Problem string
	// Hold is set if files stay because of another table.
	Hold deletion.Code
	// Emptied are the directories that have no file of the table any more.
	Emptied []string
}

// EndPurge records the result of a purge. If no retry is needed, it deletes the table's tombstone, and the table's claims on the
// emptied directories. If a retry is needed and the table has a tombstone, it schedules a new purge task.
func (tx *Tx) EndPurge(task *state.Task, result PurgeResult) error {
	p, work := tx.plan, task.GetPurge()
	tombstone, err := p.requireTombstone(task.Warehouse, work.TableId)
	if err != nil || (work.HasTombstone && !bytes.Equal(tombstone.GetTaskId(), task.Id)) {
		return err
	}
	if result.RetryMs != 0 && tombstone == nil { // A purge without a tombstone gets no further task, and its claims stay.
		return nil
	}
	if result.RetryMs == 0 {
		for _, directory := range result.Emptied {
			p.Write(command.DeleteKey(claims.Key(directory, work.TableId)))
		}
		tx.ForgetTombstone(work.TableId)
		return nil
	}
	work = proto.CloneOf(work)
	work.HoldCode = string(result.Hold)
	next := &state.Task{
		Kind: task.Kind, Principal: task.Principal, Warehouse: task.Warehouse, Namespace: task.Namespace, Name: task.Name, Work: &state.Task_Purge{Purge: work},
		RetryMs: result.RetryMs, LastError: result.Problem, Scheduled: true,
	}
	if result.Waits != "" {
		next.Progress = &state.TaskProgress{Step: "the purge waits " + result.Waits}
	}
	if err := p.core.opts.Tasks.Add(p.Plan, next); err != nil {
		return err
	}
	tombstone.TaskId = next.Id
	return p.Put(state.TombstoneKey(task.Warehouse, work.TableId), tombstone)
}

// inheritsKeptData reports whether a table inherits gc.enabled=false. This is checked here because the purge task
// sees only the table's own properties.
func (p *plan) inheritsKeptData(o *object) (bool, error) {
	c, err := p.chain(o.path.Identifier().Namespace, nil)
	if err != nil || c.Get(inherit.GCEnabled).IsTrue() || sourceOf(o.record) != nil {
		return false, err
	}
	c, err = p.storedChain(o)
	return err != nil || !c.Get(inherit.GCEnabled).IsTrue(), nil //nolint:nilerr // a damaged table can still be dropped
}

// ReleasePurge implements tasks.Kind.Release. It removes the records that keep tables from being registered in the purged directories.
// If the table has no tombstone, ReleasePurge also deletes the records of the table's unused files. Otherwise those records are
// deleted together with the tombstone.
func ReleasePurge(task *state.Task, busyUntilMs uint64) []*command.Write {
	writes := []*command.Write{command.PutValue(state.PurgesEndedKey(), nil)}
	if id := task.GetPurge().GetTableId(); len(id) > 0 && !task.GetPurge().GetHasTombstone() {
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
