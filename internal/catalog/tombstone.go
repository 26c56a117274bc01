package catalog

import (
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file manages the lifecycle of state.Tombstone, the record of a table that has left the catalog and still has
// files.

func readTombstone(v *state.View, warehouse string, tableID []byte) (*state.Tombstone, uint64, error) {
	rec, revision, err := v.Tombstone(warehouse, tableID)
	if err != nil {
		return nil, 0, ledger.Unreadable(err)
	}
	return rec, revision, nil
}

// requireTombstone returns the tombstone of a table, or nil, and requires that it is unchanged.
func (p *plan) requireTombstone(warehouse string, tableID []byte) (*state.Tombstone, error) {
	rec, revision, err := readTombstone(p.View, warehouse, tableID)
	p.Require(command.KeyUnchanged(state.TombstoneKey(warehouse, tableID), revision))
	return rec, err
}

// isPurging reports whether a table's purge task is running or waiting to run.
func isPurging(v *state.View, tombstone *state.Tombstone) (bool, error) {
	if len(tombstone.GetTaskId()) == 0 {
		return false, nil
	}
	task, _, ok, err := v.Task(tombstone.TaskId)
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	return ok && task.FinishedMs == 0, nil
}

// leave plans the claims and the tombstone of a table that is removed from the catalog. external is true if the table
// moves to another catalog.
func (p *plan) leave(o *object, left *state.Dropped, external bool) error {
	if err := p.claim(o, allFolders(left.GetTable())); err != nil {
		return err
	}
	tombstone, err := p.tombstoneOf(o, left)
	if err != nil {
		return err
	}
	tombstone.External = tombstone.External || external
	return p.Put(state.TombstoneKey(p.wh.Name, left.Id), tombstone)
}

// tombstoneOf builds the tombstone of a table. The table's metadata must still be in the state. If the table was imported and not adopted,
// another catalog may still use it, so the tombstone is marked as External.
func (p *plan) tombstoneOf(o *object, left *state.Dropped) (*state.Tombstone, error) {
	tombstone := &state.Tombstone{Dropped: proto.CloneOf(left)}
	rec := tombstone.Dropped.GetTable()
	maintained, _, err := p.View.TableMaintenance(rec.Id)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if tombstone.External, err = deletion.NeedsAdoption(p.View, rec, false); err != nil {
		return nil, err
	}
	rec.Imported, tombstone.OutsideFile = new(tombstone.External), maintained.OutsideFile
	switch c, err := p.storedChain(o); {
	case err != nil: // A damaged table can still be dropped.
		tombstone.Sharing = state.Sharing_SHARING_UNKNOWN
	case rec.Source != nil: // A clone has gc.enabled=false only for the files of its source, which its purge never deletes.
	case left.KeepsData || !c.Get(inherit.GCEnabled).IsTrue():
		tombstone.Sharing = state.Sharing_SHARING_GC_DISABLED
	case hasNameMapping(c.Table):
		tombstone.Sharing = state.Sharing_SHARING_NAME_MAPPING
	case rec.Origin != state.TableOrigin_TABLE_ORIGIN_CREATED && !maintained.Adopted:
		tombstone.Sharing = state.Sharing_SHARING_REGISTERED
	}
	current, u := Overview{}, maintained.GetUsage()
	// The summary of a clone also counts the files of its source.
	if rec.Source == nil {
		_ = describeContents(p.View, rec, &current) // The size of a damaged table is unknown.
	}
	size, _ := strconv.ParseInt(current.Counts["total-files-size"], 10, 64) // Not all writers report the size.
	tombstone.Bytes = max(size, u.GetLiveBytes()+u.GetHeldBytes()+u.GetWaitingBytes())
	return tombstone, nil
}

// mayBeUnadopted reports whether a table that has left was registered, and may never have been adopted. The adoption ends with the record of
// the drop, and only SHARING_NONE proves it afterwards.
func mayBeUnadopted(tombstone *state.Tombstone) bool {
	wasRegistered := tombstone.Dropped.GetTable().GetOrigin() == state.TableOrigin_TABLE_ORIGIN_REGISTERED
	return wasRegistered && tombstone.Sharing != state.Sharing_SHARING_NONE
}

func hasNameMapping(t *iceberg.Table) bool {
	_, has := t.Property(iceberg.PropNameMapping)
	return has
}

// sharingReasons explain why a table is exempt from automatic and bulk purges, and is purged only by a request that
// names it.
var sharingReasons = map[state.Sharing]string{
	state.Sharing_SHARING_GC_DISABLED:  inherit.GCEnabled + " is not true",
	state.Sharing_SHARING_REGISTERED:   "the table was registered, or its origin is unknown",
	state.Sharing_SHARING_NAME_MAPPING: "the table has a name mapping, so it has taken in files that others may need",
	state.Sharing_SHARING_UNKNOWN:      "the table's metadata is damaged",
	state.Sharing_SHARING_OLDER_DROP:   "the record of the drop does not say whether the table was unregistered",
}

// cancelPurge cancels the pending purge of a dropped object when the record of the drop expires. It reports whether the object has a
// tombstone. If a hold on the table has blocked the purge, another catalog may be using the table, so cancelPurge marks the tombstone as
// External.
func (p *plan) cancelPurge(o *object) (hasTombstone bool, _ error) {
	tombstone, err := p.requireTombstone(o.dropped.Warehouse, o.dropped.Id)
	if len(tombstone.GetDropped().GetPurgeFolders()) == 0 {
		return tombstone != nil, err
	}
	hold, err := recordedHold(p.View, o)
	if err != nil {
		return false, err
	}
	tombstone.Dropped.PurgeFolders, tombstone.External = nil, tombstone.External || hold != nil
	return true, p.Put(state.TombstoneKey(o.dropped.Warehouse, o.dropped.Id), tombstone)
}

// takeBack deletes the tombstone of a table that is undropped or registered again. rec is the table's new record. takeBack also deletes the
// table's claims on the directories in rec.
func (p *plan) takeBack(tableID []byte, rec *state.Table) error {
	for _, f := range allFolders(rec) {
		p.Write(command.DeleteKey(claims.Key(f.Location, tableID)))
	}
	_, err := p.RequireUnchanged(state.TombstoneKey(p.wh.Name, tableID))
	p.Write(command.DeleteKey(state.TombstoneKey(p.wh.Name, tableID)))
	return err
}

// ForgetTombstone deletes the tombstone of a table that can no longer be undropped. It also deletes the table's
// remaining maintenance records, but keeps the table's claims.
func (tx *Tx) ForgetTombstone(tableID []byte) {
	unused := state.UnusedFilesOf(tableID)
	tx.Write(command.DeleteKey(state.TombstoneKey(tx.Warehouse.Name, tableID)), command.DeleteKeys(unused.Start, unused.End))
	tx.Write(command.DeleteKey(state.MaintenanceKey(tableID)), command.DeleteKey(state.UnsearchedKey(tx.Warehouse.Name, tableID)))
}

// hasEnded reports whether an object is a table of which only the tombstone remains (see findLeft). Such a table can't be undropped,
// and the state lacks its metadata.
func (o *object) hasEnded() bool { return state.Space(o.key[0]) == state.SpaceTombstone }

// findLeft returns the removed object that is stored under key, or nil. The key may identify a drop record or a table's
// tombstone.
func findLeft(v *state.View, key []byte) (*object, error) {
	if state.Space(key[0]) != state.SpaceTombstone {
		return findDropped(v, key)
	}
	rec := &state.Tombstone{}
	value, ok, err := v.Get(key)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if err := state.Decode(value, rec); err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok {
		return nil, nil
	}
	return droppedObject(key, value.Revision, rec.Dropped), nil
}

// PurgeCommand returns the command that purges a table that has left the catalog.
func PurgeCommand(tombstone *state.Tombstone) string {
	line := "floeberg table drop " + droppedArgs(tombstone.Dropped) + " --purge --now"
	if tombstone.External {
		line += " --force"
	}
	return line
}
