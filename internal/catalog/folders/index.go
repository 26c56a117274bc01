// Package folders decides in which folders of a warehouse a table or a view may have files. An index in the state maps each
// location, and each other folder of a table, to its owner.
package folders

import (
	"bytes"
	"cmp"
	"errors"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Index reads and changes the index of locations within one plan. The plan applies only if the entries that were read are
// unchanged.
type Index struct {
	plan *ledger.Plan
	wh   *Warehouse
	// claimed has the locations and folders that the plan assigns.
	claimed []neighbour
	// leaving holds the ids of the tables and views that the plan drops.
	leaving map[string]bool
	// mayTake decides whether the caller may take over the files that a claim covers. OnClaim sets it.
	mayTake func(claims.Claim) (bool, error)
	may     ledger.Permissions
	anyArea bool
}

// NewIndex returns the index as a plan in a warehouse sees it.
func NewIndex(p *ledger.Plan, wh *Warehouse) *Index { return &Index{plan: p, wh: wh} }

// Leaves notes that the plan drops a table or a view, so that other objects in the same plan may claim its folders.
func (x *Index) Leaves(id []byte) {
	if x.leaving == nil {
		x.leaving = map[string]bool{}
	}
	x.leaving[string(id)] = true
}

// neighbour is an entry in the index of locations. Its directory overlaps the directory that is being checked, and belongs to another table or
// view.
type neighbour struct {
	*state.LocationOwner
	folder string
	// isLocation is true for a current location, and false for another folder of a table.
	isLocation bool
}

// tableName returns a table's name for messages.
func tableName(namespace []string, name string) string {
	return strings.Join(namespace, ".") + "." + name
}

// eachNeighbour calls visit for each index entry above, at and below a canonical directory, until visit returns an error. It skips the
// table or view whose id is the argument own. It adds the precondition that no overlapping entry is added before the plan applies. The
// cost grows with the directory's depth and its number of neighbours, not with the number of tables.
func (x *Index) eachNeighbour(folder string, own []byte, visit func(neighbour) error) error {
	folder = claims.Indexed(folder)
	root, _ := x.wh.rootOf(folder)
	for _, above := range storepath.Ancestors(root, folder) {
		err := x.eachOwner(state.LocationsAt(above), own, func(n neighbour) error {
			if n.Common {
				return nil
			}
			return visit(n)
		})
		if err != nil {
			return err
		}
	}
	return x.eachOwner(state.LocationsBelow(folder), own, visit)
}

// eachOwner is eachNeighbour for one range of the index.
func (x *Index) eachOwner(r state.KeyRange, own []byte, visit func(neighbour) error) error {
	var failed error
	gap, taken := r.Start, ""
	requireEmptyUpTo := func(end []byte) {
		if !bytes.Equal(gap, end) {
			x.plan.Require(command.RangeEmpty(gap, end))
		}
	}
	err := x.plan.View.Scan(r, func(key []byte, value state.Value) bool {
		key = bytes.Clone(key)
		folder, tableID := state.LocationIn(key)
		n := neighbour{LocationOwner: &state.LocationOwner{}, folder: folder, isLocation: tableID == nil}
		if err := state.Decode(value, n.LocationOwner); err != nil {
			failed = ledger.Unreadable(err)
			return false
		}
		// Thousands of tables may share a folder. Add preconditions only up to the first neighbour there, because further ones change no decision.
		if folder != taken {
			requireEmptyUpTo(key)
			x.plan.Require(command.KeyUnchanged(key, value.Revision))
		}
		gap = append(bytes.Clone(key), 0)
		if !bytes.Equal(n.Id, own) && !x.leaving[string(n.Id)] {
			taken, failed = folder, visit(n)
		}
		return failed == nil
	})
	if err != nil {
		return ledger.Unreadable(err)
	}
	if failed == nil {
		requireEmptyUpTo(r.End)
	}
	return failed
}

// errEnough ends a search for neighbours early.
var errEnough = errors.New("no more neighbours are needed")

// firstNeighbour returns one neighbour of a folder, or nil if there is none.
func (x *Index) firstNeighbour(folder string, own []byte) (first *neighbour, err error) {
	err = x.eachNeighbour(folder, own, func(n neighbour) error {
		first = &n
		return errEnough
	})
	if first != nil {
		return first, nil
	}
	return nil, err
}

// IsShared reports whether a table or view has a folder at, above or below the given canonical folder. It ignores the owner with the id own.
func (x *Index) IsShared(folder string, own []byte) (bool, error) {
	first, err := x.firstNeighbour(folder, own)
	return first != nil, err
}

// Owners returns the tables and views with a folder at, above or below the given canonical folder.
func (x *Index) Owners(folder string) (owners []*state.LocationOwner, _ error) {
	err := x.eachNeighbour(folder, nil, func(n neighbour) error {
		owners = append(owners, n.LocationOwner)
		return nil
	})
	return owners, err
}

// ownersAbove returns the ids of the tables and views, in any warehouse, whose folders contain the given canonical file.
func (x *Index) ownersAbove(file string) (ids [][]byte, err error) {
	file = claims.Indexed(file)
	for end := strings.Index(file, "://") + len("://") + 1; end < len(file) && err == nil; end++ {
		if file[end] == '/' {
			err = x.eachOwner(state.LocationsAt(file[:end]), nil, func(n neighbour) error {
				if !n.Common {
					ids = append(ids, n.Id)
				}
				return nil
			})
		}
	}
	return ids, err
}

// occupied returns the refusal for a location that has a neighbour. It does not name the neighbour, which may be hidden from the caller.
func occupied(location string, n neighbour) error {
	if n.isLocation {
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: another table or view lives at it, below it or around it", usertext.Excerpt(location))
	}
	return ledger.Refuse(ledger.KindAlreadyExists,
		"Invalid location %q: another table has files at it, below it or around it; choose another one, or let that table release its directory (floeberg table folders)", usertext.Excerpt(location))
}

// Claim assigns a canonical location to the table or view with the given id. The location must have no neighbours,
// now or when the plan applies, and must contain no namespace.
func (x *Index) Claim(canonical string, id []byte) error { return x.claim(canonical, id, id) }

// claim is like Claim, for a table or view that replaces another one. The parameter "old" is the id of the replaced object. The replaced
// object's directories don't count as overlaps.
func (x *Index) claim(canonical string, id, old []byte) error {
	if err := x.RequireInArea(canonical); err != nil {
		return err
	}
	if _, err := x.claimInPlan(canonical, id, true); err != nil {
		return err
	}
	if err := x.eachNeighbour(canonical, old, func(n neighbour) error { return occupied(canonical, n) }); err != nil {
		return err
	}
	if err := x.RequireTakeable(canonical, id); err != nil {
		return err
	}
	// Vended credentials stay valid after a staged table is abandoned or a table is dropped. If the location contained a namespace,
	// those credentials would give access to the namespace's future tables.
	if common, err := x.ContainsNamespace(canonical); err != nil || common {
		return cmp.Or(err, reservedForNamespace(canonical))
	}
	return x.plan.Put(state.LocationKey(canonical), &state.LocationOwner{Id: id})
}

// claimInPlan remembers a directory that the plan assigns, because the state does not have the assignment yet. Two directories that
// one plan assigns to different objects may overlap only if neither is the current location of its object.
func (x *Index) claimInPlan(folder string, id []byte, isLocation bool) (shared bool, err error) {
	folder = claims.Indexed(folder)
	for _, other := range x.claimed {
		switch {
		case bytes.Equal(other.Id, id) || !Contains(folder, other.folder) && !Contains(other.folder, folder):
		case isLocation || other.isLocation:
			return false, ledger.Refuse(ledger.KindInvalid, "Invalid location %q: another table of the same request lives at it, below it or around it", usertext.Excerpt(folder))
		default:
			shared = true
		}
	}
	x.claimed = append(x.claimed, neighbour{LocationOwner: &state.LocationOwner{Id: id}, folder: folder, isLocation: isLocation})
	return shared, nil
}

// Contains is storepath.Within for locations that are known to be canonical.
func Contains(folder, location string) bool {
	rest, ok := strings.CutPrefix(location, folder)
	return ok && (rest == "" || rest[0] == '/')
}

// RequireUnclaimed refuses a canonical file that lies in a directory of another table or view, regardless of the file's content. The
// argument own is the id of the object to ignore. As an exception, the file is accepted if the caller may write the other table, and
// the directory is not that table's current location.
func (x *Index) RequireUnclaimed(file string, own []byte, mayWrite func(*state.LocationOwner) bool) error {
	return x.eachNeighbour(file, own, func(n neighbour) error {
		if n.isLocation || !mayWrite(n.LocationOwner) {
			return occupied(file, n)
		}
		return nil
	})
}

// OccupantOf returns the id of a table or view in whose directory a canonical file lies. It returns nil if it finds none.
func (x *Index) OccupantOf(file string) []byte {
	if n, _ := x.firstNeighbour(file, nil); n != nil {
		return n.Id
	}
	return nil
}

// Release removes the location and the other folders of an entry from the index.
func (x *Index) Release(id []byte, location string, others []*state.Folder) {
	x.plan.Write(command.DeleteKey(state.LocationKey(location)))
	x.unindexFolders(id, others...)
}

// Move changes the location of an entry, and returns the canonical form of the new one.
func (x *Index) Move(id []byte, from, location string) (string, error) {
	canonical, err := x.wh.Confine(location)
	if err != nil {
		return "", err
	}
	if canonical == from {
		return canonical, nil
	}
	x.Release(id, from, nil)
	return canonical, x.Claim(canonical, id)
}

// Put writes an index entry for each of a table's folders. Each entry includes the table's name.
func (x *Index) Put(namespace []string, name string, id []byte, folders ...*state.Folder) error {
	for _, f := range folders {
		owner := &state.LocationOwner{Id: id, Warehouse: x.wh.Name, Namespace: namespace, Name: name, Common: f.Common}
		if err := x.plan.Put(state.FolderKey(claims.Indexed(f.Location), id), owner); err != nil {
			return err
		}
	}
	return nil
}

// unindexFolders removes the entries of a table's folders.
func (x *Index) unindexFolders(id []byte, folders ...*state.Folder) {
	for _, f := range folders {
		x.plan.Write(command.DeleteKey(state.FolderKey(claims.Indexed(f.Location), id)), command.DeleteKey(state.SharedFolderKey(claims.Indexed(f.Location), id)))
	}
}
