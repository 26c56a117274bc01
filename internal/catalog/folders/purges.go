package folders

import (
	"cmp"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// RequireNoPurges refuses a table if a running purge may delete the table's files. Otherwise old metadata could bring back a table while its
// files are being deleted. No purge may overlap one of the table's directories. The second parameter lists further locations that the metadata
// refers to. No purge may cover one of these locations either, and the caller must be allowed to take over the files there.
func (x *Index) RequireNoPurges(rec *state.Table, named []iceberg.NamedLocation) error {
	checked := map[string]bool{}
	checkAbove := func(location string) error {
		root, _ := x.wh.rootOf(location)
		for _, above := range storepath.Ancestors(root, location) {
			if checked[above] {
				continue
			}
			checked[above] = true
			if err := x.requireNoPurge(state.PurgesAt(above), location); err != nil {
				return err
			}
		}
		return nil
	}
	for _, f := range append([]*state.Folder{{Location: rec.Location}}, rec.Folders...) {
		if err := cmp.Or(x.requireNoPurge(state.PurgesBelow(f.Location), f.Location), checkAbove(f.Location)); err != nil {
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
		isNew := !checked[location[:strings.LastIndexByte(location, '/')]] // The files of one directory have the same claims above them.
		if err = checkAbove(location); err == nil && isNew {
			err = x.RequireTakeable(location, rec.Id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (x *Index) requireNoPurge(purges state.KeyRange, location string) error {
	empty, err := x.plan.View.Empty(purges)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if !empty {
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: the files of a dropped table are being deleted there; wait for the task or cancel it", usertext.Excerpt(location))
	}
	x.plan.Require(command.RangeEmpty(purges.Start, purges.End))
	return nil
}

// RequireNoPurgeEnds adds the precondition that no purge ends before the plan applies. Checking for running purges is not enough,
// because a purge may start and end between two checks. The returned number changes each time that a purge ends.
func (x *Index) RequireNoPurgeEnds() (ended uint64, err error) {
	return x.plan.RequireUnchanged(state.PurgesEndedKey())
}

// PurgesAbove checks the given canonical directory and its ancestors, and returns those in which a purge is running or may begin.
func (x *Index) PurgesAbove(folder string) (purged []string, _ error) {
	root, _ := x.wh.rootOf(folder)
	for _, above := range append(storepath.Ancestors(root, folder), folder) {
		for _, r := range []state.KeyRange{state.PurgesAt(above), state.ClaimsAt(above), state.WaitingPurges(state.PurgesAt(above))} {
			empty, err := x.plan.View.Empty(r)
			if err != nil {
				return nil, ledger.Unreadable(err)
			}
			if !empty {
				purged = append(purged, above)
				break
			}
		}
	}
	return purged, nil
}

// HasOwner reports whether a table or a view of any warehouse has a folder at, above or below the given canonical folder.
func HasOwner(v *state.View, folder string) (bool, error) {
	if empty, err := v.Empty(state.LocationsBelow(claims.Indexed(folder))); err != nil || !empty {
		return true, err
	}
	above, err := NewIndex(&ledger.Plan{View: v}, nil).ownersAbove(folder)
	return len(above) > 0, err
}
