package folders

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// maxFolders bounds the folders of a table besides its location, because each commit rewrites the list of folders.
const maxFolders = 100

// PropReleased is the prefix of the table properties that record released directories. The rest of a property's name is the directory, and the
// value is the time of the release. If the table is registered again, these properties prevent the table from getting those directories back.
const PropReleased = "floeberg.released."

// Set changes the folders of one table, in its record and in the index of locations.
type Set struct {
	index     *Index
	namespace []string
	name      string
	record    *state.Table
	// own is the id under which the current state stores the table. If the table replaces another table, this field holds the replaced table's
	// id.
	own []byte
	// registered is true if the table is being registered. Its files already exist, so it can't choose other directories.
	registered bool
}

// SetOf returns the Set for the table with the given name and record.
func (x *Index) SetOf(namespace []string, name string, rec *state.Table) *Set {
	return &Set{index: x, namespace: namespace, name: name, record: rec, own: rec.Id}
}

// Create claims the folders of a new table.
func (s *Set) Create(t *iceberg.Table) error {
	if err := s.claimLocation(t); err != nil {
		return err
	}
	return s.claim(t.Paths()[1:])
}

// Register claims the directories of a table whose files already exist. The parameters are:
//
//   - old: the table that t replaces, or nil. If both have the same UUID, t keeps the directories of the replaced table.
//   - earlier: a function that returns the result of EarlierPaths.
//   - had: the added directories that the table had when it left the catalog.
//   - added: further directories to pass to Add.
func (s *Set) Register(t *iceberg.Table, old *state.Table, earlier func() ([]iceberg.NamedLocation, error), had, added []string) error {
	if s.registered = true; old != nil {
		s.own = old.Id
	}
	if err := s.claimLocation(t); err != nil {
		return err
	}
	if old != nil && old.Uuid == s.record.Uuid {
		if err := s.inherit(old); err != nil {
			return err
		}
	}
	paths, err := earlier()
	if err != nil {
		return err
	}
	current := t.Paths()
	err = s.claim(slices.DeleteFunc(slices.Clone(paths), func(n iceberg.NamedLocation) bool { return slices.Contains(current, n) }))
	if kind := ledger.KindOf(err); kind == ledger.KindAlreadyExists || kind == ledger.KindForbiddenLocation {
		return ledger.RefuseBecause(kind, err, "The table had this directory earlier, and may still have files there. %s. If it has none: "+
			"unregister the other table, register this one, release the directory (floeberg table folders), and register the other one again", ledger.MessageOf(err))
	}
	if err != nil {
		return err
	}
	if err := s.claim(current[1:]); err != nil {
		return err
	}
	s.promote(current[1:])
	for _, folder := range had {
		if err := s.Add([]string{folder}); err != nil && !isRefusal(err) {
			return err
		}
	}
	return s.Add(added)
}

// Reclaim gives a dropped table its directories back. It claims the location and the other directories that the table's record lists.
func (s *Set) Reclaim() error {
	x, rec := s.index, s.record
	if err := x.Claim(rec.Location, rec.Id); err != nil {
		return err
	}
	var paths []iceberg.NamedLocation
	for _, f := range rec.Folders {
		paths = append(paths, iceberg.NamedLocation{Field: "directory", Location: f.Location})
	}
	had := rec.Folders
	rec.Folders, s.registered = nil, true
	if err := s.claim(paths); err != nil {
		return err
	}
	for _, f := range rec.Folders {
		f.Added = slices.ContainsFunc(had, func(h *state.Folder) bool { return h.Added && h.Location == f.Location })
	}
	if !rec.FoldersComplete {
		x.plan.Write(command.DeleteKey(state.FolderUpgradeKey())) // The upgrade has missed the table, and starts again.
	}
	if _, err := x.RequireNoPurgeEnds(); err != nil {
		return err
	}
	return x.RequireNoPurges(rec, nil)
}

// Remove removes a canonical directory from the table. It returns false if the table has no such directory. It can't remove the table's own
// location, and returns false for that location too.
func (s *Set) Remove(folder string) (bool, error) {
	i := slices.IndexFunc(s.record.Folders, func(f *state.Folder) bool { return f.Location == folder })
	if i < 0 {
		return false, nil
	}
	s.index.unindexFolders(s.record.Id, s.record.Folders[i])
	s.record.Folders = slices.Delete(s.record.Folders, i, i+1)
	// Write the index entries of the remaining directories again. Two directories that differ only by a doubled slash share one entry, which may
	// just have been deleted.
	return true, s.index.Put(s.namespace, s.name, s.record.Id, s.record.Folders...)
}

// claimLocation claims the location of a new table.
func (s *Set) claimLocation(t *iceberg.Table) (err error) {
	x := s.index
	if s.record.Location, err = x.wh.Confine(t.Location()); err != nil {
		return err
	}
	if err := x.claim(s.record.Location, s.record.Id, s.own); err != nil {
		return err
	}
	s.record.FoldersComplete = true
	return nil
}

// Change updates the folders after a commit. A commit moves no files, so the table also keeps its previous paths.
func (s *Set) Change(before []iceberg.NamedLocation, t *iceberg.Table) (err error) {
	after := t.Paths()
	if slices.Equal(before, after) {
		return nil
	}
	had, left := len(s.record.Folders), s.record.Location
	if s.record.Location, err = s.index.Move(s.record.Id, left, t.Location()); err != nil {
		return err
	}
	if err := s.requireAddedApart(s.record.Folders); err != nil {
		return err
	}
	if f := s.missing(before[0].Location); f != nil && f.Location == left {
		if err := s.add(f); err != nil {
			return err
		}
	}
	var kept, added []iceberg.NamedLocation
	for _, n := range after[1:] {
		if slices.Contains(before, n) {
			kept = append(kept, n)
		} else {
			added = append(added, n)
		}
	}
	if err := s.adopt(append(outermost(before)[1:], kept...)); err != nil {
		return err
	}
	if err := s.claim(added); err != nil {
		return err
	}
	s.promote(added)
	if n := len(s.record.Folders); n > max(had, maxFolders) {
		return ledger.Refuse(ledger.KindInvalid, "Invalid location: the table would have files in %d directories beside its location, at most %d are possible; "+
			"release those that it no longer needs (floeberg table folders)", n, maxFolders)
	}
	return nil
}

// outermost returns a table's paths, omitting those that lie inside the table's location. paths[0] must be the location.
func outermost(paths []iceberg.NamedLocation) []iceberg.NamedLocation {
	location, _ := storepath.Canonical(paths[0].Location)
	return slices.DeleteFunc(slices.Clone(paths), func(n iceberg.NamedLocation) bool {
		folder, _ := storepath.CanonicalFile(n.Location)
		return n != paths[0] && storepath.Within(location, folder)
	})
}

// missing returns a new folder for a path. It returns nil if the table already has that folder, or if the path is outside of the warehouse.
func (s *Set) missing(path string) *state.Folder {
	folder, err := s.index.wh.ConfineFile(path)
	if err != nil || Contains(s.record.Location, folder) || hasFolder(s.record.Folders, folder) {
		return nil
	}
	return &state.Folder{Location: folder}
}

func hasFolder(folders []*state.Folder, location string) bool {
	return slices.ContainsFunc(folders, func(f *state.Folder) bool { return f.Location == location })
}

// claim adds paths that are new to the table. It refuses a path that the caller may not use, or that conflicts with another table, view or
// namespace.
func (s *Set) claim(paths []iceberg.NamedLocation) error {
	for _, n := range paths {
		f := s.missing(n.Location)
		if f == nil {
			continue
		}
		err := s.index.RequireInArea(f.Location)
		if err == nil {
			err = s.check(f)
		}
		if err == nil && !f.Common { // which gives no access to files
			err = s.index.RequireTakeable(f.Location, s.record.Id)
		}
		if err == nil {
			err = s.add(f)
		}
		if err != nil {
			return InField(n.Field, err)
		}
	}
	return nil
}

// check refuses a directory in three cases:
//
//   - It overlaps the location of another table or view.
//   - It overlaps another directory of a table that the caller may not write. The permission is needed because that table's clients
//     lose access to the overlapped directory.
//   - It contains a namespace, and the table is not being registered. For a registered table, check sets f.Common instead.
func (s *Set) check(f *state.Folder) (err error) {
	if f.Common, err = s.index.ContainsNamespace(f.Location); err != nil {
		return err
	}
	if f.Common && !s.registered {
		return reservedForNamespace(f.Location)
	}
	return s.index.eachNeighbour(f.Location, s.own, func(n neighbour) error {
		switch {
		case f.Common && !Contains(n.folder, claims.Indexed(f.Location)): // it takes nothing from those below it
		case n.isLocation:
			return occupied(f.Location, n)
		case !s.index.may.MayWrite(n.LocationOwner):
			return ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: another table has files at %q, below it or around it, "+
				"and only a principal who may write both tables can make them share a directory", usertext.Excerpt(f.Location))
		}
		return nil
	})
}

// adopt adds paths that the table had already, without checking for overlaps.
func (s *Set) adopt(paths []iceberg.NamedLocation) (err error) {
	for _, n := range paths {
		f := s.missing(n.Location)
		if f == nil {
			continue
		}
		if f.Common, err = s.index.ContainsNamespace(f.Location); err != nil {
			return err
		}
		if err := s.add(f); err != nil {
			return err
		}
	}
	return nil
}

// inherit adds the location and the folders of old, the record that this table replaces.
func (s *Set) inherit(old *state.Table) error {
	if err := s.requireAddedApart(old.Folders); err != nil {
		return err
	}
	for _, f := range append(slices.Clone(old.Folders), &state.Folder{Location: old.Location}) {
		if Contains(s.record.Location, f.Location) || hasFolder(s.record.Folders, f.Location) {
			continue
		}
		if err := s.add(f); err != nil {
			return err
		}
	}
	return nil
}

// add adds a folder to the record and the index.
func (s *Set) add(f *state.Folder) error {
	x, id := s.index, s.record.Id
	shared, err := x.claimInPlan(f.Location, id, false)
	if err != nil {
		return err
	}
	first, err := x.firstNeighbour(f.Location, s.own)
	if err != nil {
		return err
	}
	if shared || first != nil || f.Common {
		x.plan.Write(command.PutValue(state.SharedFolderKey(claims.Indexed(f.Location), id), nil))
	}
	s.record.Folders = append(s.record.Folders, f)
	return x.Put(s.namespace, s.name, id, f)
}
