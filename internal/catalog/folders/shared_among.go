package folders

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// maxSingleChecks is the most directories that SharedAmong looks up one by one without filtering. For more directories, SharedAmong first
// reads all keys of the index, to skip the directories that can't overlap.
const maxSingleChecks = 256

// SharedAmong reports, for each folder, whether it overlaps a folder of any table or view. Use it only
// for reads, because it does not add all preconditions to the plan.
func (x *Index) SharedAmong(folders []string) (shared map[string]bool, err error) {
	if len(folders) > maxSingleChecks {
		if folders, err = x.withEntriesNearby(folders); err != nil {
			return nil, ledger.Unreadable(err)
		}
	}
	shared = map[string]bool{}
	for _, folder := range folders {
		if shared[folder], err = x.IsShared(folder, nil); err != nil {
			return nil, err
		}
	}
	return shared, nil
}

// withEntriesNearby filters the given directories. It keeps a directory if the index has an entry for the directory itself, an
// ancestor or a descendant.
func (x *Index) withEntriesNearby(folders []string) (found []string, _ error) {
	var keys []string
	err := x.plan.View.Scan(state.SpaceRange(state.SpaceLocation), func(key []byte, _ state.Value) bool {
		keys = append(keys, string(key))
		return true
	})
	hasEntry := func(r state.KeyRange) bool {
		i, _ := slices.BinarySearch(keys, string(r.Start))
		return i < len(keys) && keys[i] < string(r.End)
	}
	hasOwner := func(folder string) bool { return hasEntry(state.LocationsAt(folder)) }
	for _, folder := range folders {
		at := claims.Indexed(folder)
		root, _ := x.wh.rootOf(at)
		if hasEntry(state.LocationsBelow(at)) || slices.ContainsFunc(storepath.Ancestors(root, at), hasOwner) {
			found = append(found, folder)
		}
	}
	return found, err
}
