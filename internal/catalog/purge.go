package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// purgedFolders returns the folders in which the purge of a table deletes files, or a refusal.
func (p *plan) purgedFolders(id Identifier, rec *state.Table) (Folders, error) {
	// The job could delete nothing outside of the warehouse's roots.
	if err := checkInside(p.wh, id, rec.Location); err != nil {
		return nil, err
	}
	// Older programs let a table be registered on top of the earlier files of another one.
	switch first, err := p.firstNeighbour(rec.Location, rec.Id); {
	case err != nil:
		return nil, err
	case first != nil:
		return nil, ledger.Refuse(ledger.KindInvalid, "Invalid purge: another table has files in %q, the location of table %s, and may need those of this one; "+
			"drop it without a purge, or let the other table release the folder (floeberg cluster status names it)", usertext.Excerpt(rec.Location), id)
	}
	return p.ownFolders(rec)
}

// purge adds the background job that deletes the files of a dropped table. After a delay, atDrop are the folders that the table
// had alone when it was dropped: a table that shared another one then may still need its files.
func (p *plan) purge(principal string, id Identifier, rec *state.Table, atDrop []string) error {
	own, err := p.purgedFolders(id, rec)
	if err != nil {
		return err
	}
	own = slices.DeleteFunc(own, func(f Folder) bool {
		return atDrop != nil && f.Location != rec.Location && !slices.Contains(atDrop, f.Location)
	})
	task := &state.Task{
		Kind: state.TaskKindPurge, Principal: principal, Warehouse: p.wh.Name, Namespace: id.Namespace, Name: id.Name,
		Work: &state.Task_Purge{Purge: &state.Purge{
			TableId: rec.Id, MetadataLocation: rec.MetadataLocation, Location: rec.Location, Folders: own[1:].Locations(),
		}},
	}
	if err := p.tasks.Add(p.Plan, task); err != nil {
		return err
	}
	// The end of the task removes these records: see maintenance.Purge.
	for _, f := range own {
		p.Write(command.PutValue(state.PurgeKey(f.Location, task.Id), nil))
	}
	return nil
}

// requireNoPurges refuses a table if files of a dropped one are being deleted at, below or
// above one of its folders, or above another location that it names. Otherwise old
// metadata could bring back a table whose files are being deleted. Purges that wait there are called off.
func (p *plan) requireNoPurges(rec *state.Table, named []iceberg.NamedLocation) error {
	checked := map[string]bool{}
	checkAbove := func(location string) error {
		root, _ := rootOf(p.wh, location)
		for _, above := range storage.Ancestors(root, location) {
			if checked[above] {
				continue
			}
			checked[above] = true
			if err := p.requireNoPurge(state.PurgesAt(above), location); err != nil {
				return err
			}
		}
		return nil
	}
	for _, f := range append([]*state.Folder{{Location: rec.Location}}, rec.Folders...) {
		if err := p.requireNoPurge(state.PurgesBelow(f.Location), f.Location); err != nil {
			return err
		}
		if err := checkAbove(f.Location); err != nil {
			return err
		}
	}
	for _, n := range named {
		location, err := confineFile(p.wh, n.Location)
		if err != nil {
			return err
		}
		if contains(rec.Location, location) {
			continue
		}
		if err := checkAbove(location); err != nil {
			return err
		}
	}
	return nil
}

func (p *plan) requireNoPurge(purges state.KeyRange, location string) error {
	empty, err := p.View.Empty(purges)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if !empty {
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: the files of a dropped table are being deleted there; wait for the task or cancel it", usertext.Excerpt(location))
	}
	p.Require(command.RangeEmpty(purges.Start, purges.End))
	if p.keepsHistory() {
		waiting := state.WaitingPurges(purges)
		p.Write(command.DeleteKeys(waiting.Start, waiting.End))
	}
	return nil
}

// requireNoPurgeEnds requires that no purge ends before the plan applies: one may begin
// and end between two checks. The returned number differs after a purge has ended.
func (p *plan) requireNoPurgeEnds() (ended uint64, err error) {
	return p.RequireUnchanged(state.PurgesEndedKey())
}
