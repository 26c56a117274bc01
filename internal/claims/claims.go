// Package claims is the index of the directories in which tables have files without owning them: directories that a
// table used to own, and directories from which it has added existing files. DESIGN.md has the rules.
package claims

import (
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Claim is an entry of the index.
type Claim struct {
	*state.Claim
	Directory string
	TableID   []byte
	// Revision is the revision of the claim's key.
	Revision uint64
}

// Key returns the key of a table's claim on a canonical directory.
func Key(directory string, tableID []byte) []byte { return state.ClaimKey(Indexed(directory), tableID) }

// Indexed returns the form in which the indexes store a canonical directory. It collapses doubled slashes, because some stores treat them as one.
func Indexed(directory string) string {
	start := min(strings.Index(directory, "://")+len("://"), len(directory))
	for strings.Contains(directory[start:], "//") {
		directory = directory[:start] + strings.ReplaceAll(directory[start:], "//", "/")
	}
	return directory
}

// DirectoryOf returns the directory that contains a file. It strips trailing partition directories, such as day=1, from the result.
func DirectoryOf(file string) string {
	for {
		file = file[:max(0, strings.LastIndexByte(file, '/'))]
		if !strings.Contains(file[strings.LastIndexByte(file, '/')+1:], "=") {
			return strings.TrimRight(file, "/")
		}
	}
}

// Around returns the claims of tables that may have files in a canonical directory: the claims on that directory,
// on its descendants and on its ancestors. The upward search stops just below root, which may be "".
func Around(v *state.View, root, directory string) (found []Claim, err error) {
	directory = Indexed(directory)
	ranges := []state.KeyRange{state.ClaimsBelow(directory)}
	for end := max(len(root), strings.Index(directory, "://")+len("://")) + 1; end < len(directory); end++ {
		if directory[end] == '/' {
			ranges = append(ranges, state.ClaimsAt(directory[:end]))
		}
	}
	if found, err = waitingPurges(v, ranges); err != nil {
		return nil, ledger.Unreadable(err)
	}
	partitioned := DirectoryOf(directory + "/")
	for _, r := range ranges {
		in, err := In(v, r)
		if err != nil {
			return nil, err
		}
		for _, c := range in {
			if c.Kind != state.ClaimKind_CLAIM_KIND_USES || len(c.Directory) >= len(partitioned) {
				found = append(found, c)
			}
		}
	}
	return found, nil
}

// In returns the claims in a range of keys.
func In(v *state.View, r state.KeyRange) (found []Claim, _ error) {
	for e, err := range state.All[state.Claim](v, r) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		found = append(found, claimAt(e.Key, e.Revision, e.Record))
	}
	return found, nil
}

func claimAt(key []byte, revision uint64, rec *state.Claim) Claim {
	directory, id := state.LocationIn(key)
	return Claim{rec, directory, id, revision}
}

// PurgeWaits reports whether the files of a dropped table are to be deleted. Registering the table again cancels the
// purge.
func PurgeWaits(v *state.View, rec *state.Dropped) (bool, error) {
	if len(rec.PurgeFolders) == 0 {
		return false, nil
	}
	tombstone, _, err := v.Tombstone(rec.Warehouse, rec.Id)
	waits := len(tombstone.GetDropped().GetPurgeFolders()) > 0
	if err == nil && tombstone == nil {
		waits, err = hasWaitingKeys(v, rec)
	}
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	return waits, nil
}

// CloneHold is the hold code of a purge that has kept files for a clone of its table. It is stored, and the API does not show it.
const CloneHold = "clone"

// WaitsForClone reports whether a task continues a purge that has ended with CloneHold.
func WaitsForClone(task *state.Task) bool { return task.GetPurge().GetHoldCode() == CloneHold }
