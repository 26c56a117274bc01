package folders

import (
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// RequireNoPurges refuses a table if files of a dropped one are being deleted at, below or
// above one of its folders, or above another location that it names. Otherwise old
// metadata could bring back a table whose files are being deleted. Purges that wait there are called off,
// if the caller may have their folders.
func (x *Index) RequireNoPurges(rec *state.Table, named []iceberg.NamedLocation) error {
	checked := map[string]bool{}
	checkAbove := func(location string) error {
		root, _ := x.wh.rootOf(location)
		for _, above := range storage.Ancestors(root, location) {
			if checked[above] {
				continue
			}
			checked[above] = true
			if err := x.requireNoPurge(state.PurgesAt(above), rec.Id, &state.Folder{Location: location}); err != nil {
				return err
			}
		}
		return nil
	}
	for _, f := range append([]*state.Folder{{Location: rec.Location}}, rec.Folders...) {
		if err := x.requireNoPurge(state.PurgesBelow(f.Location), rec.Id, f); err != nil {
			return err
		}
		if err := checkAbove(f.Location); err != nil {
			return err
		}
	}
	for _, n := range named {
		location, err := x.wh.ConfineFile(n.Location)
		if err != nil {
			return err
		}
		if Contains(rec.Location, location) {
			continue
		}
		if err := checkAbove(location); err != nil {
			return err
		}
	}
	return nil
}

func (x *Index) requireNoPurge(purges state.KeyRange, own []byte, f *state.Folder) error {
	empty, err := x.plan.View.Empty(purges)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if !empty {
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: the files of a dropped table are being deleted there; wait for the task or cancel it", usertext.Excerpt(f.Location))
	}
	x.plan.Require(command.RangeEmpty(purges.Start, purges.End))
	switch guarded, _, err := x.waitingIn(purges, own); {
	case err != nil:
		return err
	case guarded && !f.Common: // A common folder takes nothing from those below it.
		return awaitsPurge(f.Location)
	case !guarded && x.plan.View.CommandVersion >= command.HistoryVersion:
		waiting := state.WaitingPurges(purges)
		x.plan.Write(command.DeleteKeys(waiting.Start, waiting.End))
	}
	return nil
}

// RequireNoPurgeEnds requires that no purge ends before the plan applies: one may begin
// and end between two checks. The returned number differs after a purge has ended.
func (x *Index) RequireNoPurgeEnds() (ended uint64, err error) {
	return x.plan.RequireUnchanged(state.PurgesEndedKey())
}

// PurgesAbove returns the folders at or above a canonical one in which a purge runs or waits.
func (x *Index) PurgesAbove(folder string) (purged []string, _ error) {
	root, _ := x.wh.rootOf(folder)
	for _, above := range append(storage.Ancestors(root, folder), folder) {
		for _, r := range []state.KeyRange{state.PurgesAt(above), state.WaitingPurges(state.PurgesAt(above))} {
			empty, err := x.plan.View.Empty(r)
			if err != nil {
				return nil, ledger.Unreadable(err)
			}
			if !empty {
				purged = append(purged, above)
			}
		}
	}
	return purged, nil
}

// HasOwner reports whether a table or a view of any warehouse has a folder at, above or below a canonical one.
func HasOwner(v *state.View, folder string) (bool, error) {
	if empty, err := v.Empty(state.LocationsBelow(indexed(folder))); err != nil || !empty {
		return true, err
	}
	above, err := NewIndex(&ledger.Plan{View: v}, nil).OwnersOf(folder)
	return len(above) > 0, err
}
