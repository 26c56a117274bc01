package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
)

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

// purge adds the task that deletes the files of a dropped table. After a delay, atDrop are the folders that the table
// had alone when it was dropped: a table that shared another one then may still need its files.
func (p *plan) purge(principal string, id Identifier, rec *state.Table, atDrop []string) error {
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
	task := &state.Task{
		Kind: state.TaskKindPurge, Principal: principal, Warehouse: p.wh.Name, Namespace: id.Namespace, Name: id.Name,
		Work: &state.Task_Purge{Purge: &state.Purge{
			TableId: rec.Id, MetadataLocation: rec.MetadataLocation, Location: rec.Location, Folders: own[1:].Locations(), Lent: borrower != nil,
		}},
	}
	if err := p.core.opts.Tasks.Add(p.Plan, task); err != nil {
		return err
	}
	// The end of the task removes these records: see ReleasePurge.
	for _, f := range own {
		p.Write(command.PutValue(state.PurgeKey(f.Location, task.Id), nil))
	}
	return nil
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
