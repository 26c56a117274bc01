package folders

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// HandedOver is the value in SpaceWaitingPurge of a folder that another table or view has got since. The new owner's readers may
// have the files, and its own purge guards the folder from then on. So any principal can replace a table at a fixed location.
var HandedOver = []byte{1}

// OnWaitingPurge sets the check whether the caller may have the folders of the table with an id, whose purge waits. Without
// one, nobody may.
func (x *Index) OnWaitingPurge(mayTake func(tableID []byte) (bool, error)) { x.mayTake = mayTake }

// IsGuarded reports whether the waiting purge or the remains of another table than own keep the caller from a canonical folder or file.
func (x *Index) IsGuarded(folder string, own []byte) (bool, error) {
	if err := x.requireNoRemains(folder, own); isRefusal(err) {
		return true, nil
	} else if err != nil {
		return false, err
	}
	guarded, _, err := x.waitingAround(folder, own)
	return guarded, err
}

// takeFolder refuses a guarded folder, and hands over the folders of the waiting purges in any other.
func (x *Index) takeFolder(folder string, own []byte) error {
	guarded, inside, err := x.waitingAround(folder, own)
	if err != nil || guarded {
		return cmp.Or(err, awaitsPurge(folder))
	}
	for _, g := range inside {
		x.plan.Require(g.Precondition())
		x.plan.Write(command.PutValue(g.Key, HandedOver))
	}
	return x.requireNoRemains(folder, own)
}

// waitingAround is IsGuarded for waiting purges, and also returns their entries at and below the folder.
func (x *Index) waitingAround(folder string, own []byte) (guarded bool, inside []ledger.Guard, err error) {
	spellings := []string{folder}
	if same := indexed(folder); same != folder {
		spellings = append(spellings, same)
	}
	for _, folder := range spellings {
		guarded, entries, err := x.waitingIn(state.PurgesBelow(folder), own)
		root, _ := x.wh.rootOf(folder)
		for _, above := range storage.Ancestors(root, folder) {
			if !guarded && err == nil && above != folder {
				guarded, _, err = x.waitingIn(state.PurgesAt(above), own)
			}
		}
		if guarded || err != nil {
			return guarded, nil, err
		}
		inside = append(inside, entries...)
	}
	return false, inside, nil
}

// waitingIn is waitingAround for one range of PurgesAt or PurgesBelow.
func (x *Index) waitingIn(purges state.KeyRange, own []byte) (guarded bool, entries []ledger.Guard, failed error) {
	err := x.plan.View.Scan(state.WaitingPurges(purges), func(key []byte, value state.Value) bool {
		key = bytes.Clone(key)
		id, _ := state.PurgeTaskID(key) // a waiting purge has the table's id there
		if bytes.Equal(id, own) || bytes.Equal(value.Data, HandedOver) {
			return true
		}
		allowed := false
		if x.mayTake != nil {
			allowed, failed = x.mayTake(id)
		}
		guarded, entries = !allowed, append(entries, ledger.Guard{Key: key, Revision: value.Revision})
		return !guarded && failed == nil
	})
	if err != nil {
		return false, nil, ledger.Unreadable(err)
	}
	return guarded, entries, failed
}

// RequireUnguarded refuses a canonical file for which IsGuarded holds.
func (x *Index) RequireUnguarded(file string) error {
	if guarded, _, err := x.waitingAround(file, nil); err != nil || guarded {
		return cmp.Or(err, awaitsPurge(file))
	}
	return x.requireNoRemains(file, nil)
}

// awaitsPurge does not name the table, which is hidden from the caller.
func awaitsPurge(location string) error {
	return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: a dropped table has files at it, below it or around it, and waits for its purge; "+
		"choose another location, or ask an administrator to end that table (floeberg table drop --purge --now)", usertext.Excerpt(location))
}

// WaitingAbove returns the ids of the dropped tables, in any warehouse, whose purge waits in a folder above a canonical location.
func WaitingAbove(v *state.View, location string) (ids [][]byte, _ error) {
	for end := strings.Index(location, "://") + len("://") + 1; end < len(location); end++ {
		if location[end] != '/' {
			continue
		}
		err := v.Scan(state.WaitingPurges(state.PurgesAt(location[:end])), func(key []byte, _ state.Value) bool {
			id, _ := state.PurgeTaskID(key) // a waiting purge has the table's id there
			ids = append(ids, bytes.Clone(id))
			return true
		})
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
	}
	return ids, nil
}
