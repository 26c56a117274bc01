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

// maxFolders bounds the folders of a table beside its location. Each commit writes their list.
const maxFolders = 100

// MayWrite reports whether the caller may commit to a table. A nil function allows nothing.
type MayWrite func(warehouse string, table Identifier) bool

func (m MayWrite) allows(n neighbour) bool { return m != nil && m(n.Warehouse, n.identifier()) }

// folderSet changes the folders of one table, in its record and in the index of locations.
type folderSet struct {
	plan   *plan
	table  Identifier
	record *state.Table
	// own is the id under which the state has the table: its own, or that of the table that it replaces.
	own      []byte
	mayWrite MayWrite
	// registered is true if the table has its files already, so that it can't choose other folders.
	registered bool
}

func (p *plan) foldersOf(table Identifier, rec *state.Table, mayWrite MayWrite) *folderSet {
	return &folderSet{plan: p, table: table, record: rec, own: rec.Id, mayWrite: mayWrite}
}

// keepsFolders reports whether all members of the cluster keep the folders of tables. Until then a
// change is checked against the index, but adds no folder to it.
func (p *plan) keepsFolders() bool { return p.View.CommandVersion >= command.FoldersVersion }

// create claims the location of a new table.
func (s *folderSet) create(t *iceberg.Table) (err error) {
	p := s.plan
	if s.record.Location, err = confine(p.wh, t.Location()); err != nil {
		return err
	}
	if err := p.claim(s.record.Location, s.record.Id, s.own); err != nil {
		return err
	}
	s.record.FoldersComplete = p.keepsFolders()
	if !s.record.FoldersComplete {
		// The upgrade could miss a table that comes after it has begun.
		p.Require(command.KeyAbsent(state.FolderUpgradeKey()))
	}
	return nil
}

// change follows a commit. No files move, so the table keeps the paths that it had before.
func (s *folderSet) change(before []iceberg.NamedLocation, t *iceberg.Table) (err error) {
	after := t.Paths()
	if slices.Equal(before, after) {
		return nil
	}
	had, left := len(s.record.Folders), s.record.Location
	if s.record.Location, err = s.plan.move(s.record, t.Location()); err != nil {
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
	if n := len(s.record.Folders); n > max(had, maxFolders) {
		return ledger.Refuse(ledger.KindInvalid, "Invalid location: the table would have files in %d folders beside its location, at most %d are possible; "+
			"release those that it needs no more (floeberg table folders)", n, maxFolders)
	}
	return nil
}

// outermost returns a table's paths without those that lie in its location, which is the first.
func outermost(paths []iceberg.NamedLocation) []iceberg.NamedLocation {
	location, _ := storage.Canonical(paths[0].Location)
	return slices.DeleteFunc(slices.Clone(paths), func(n iceberg.NamedLocation) bool {
		folder, _ := storage.CanonicalFile(n.Location)
		return n != paths[0] && storage.Within(location, folder)
	})
}

// missing returns the folder of a path, or nil if the table has it or the warehouse does not.
func (s *folderSet) missing(path string) *state.Folder {
	folder, err := confineFile(s.plan.wh, path)
	if err != nil || contains(s.record.Location, folder) || hasFolder(s.record.Folders, folder) {
		return nil
	}
	return &state.Folder{Location: folder}
}

func hasFolder(folders []*state.Folder, location string) bool {
	return slices.ContainsFunc(folders, func(f *state.Folder) bool { return f.Location == location })
}

// claim adds paths that are new to the table. It refuses those that check refuses.
func (s *folderSet) claim(paths []iceberg.NamedLocation) error {
	for _, n := range paths {
		f := s.missing(n.Location)
		if f == nil {
			continue
		}
		err := s.check(f)
		if err == nil {
			err = s.add(f)
		}
		if err != nil {
			return inField(n.Field, err)
		}
	}
	return nil
}

// check refuses a folder that overlaps the location of another table or view. If it overlaps other
// folders, the caller must be allowed to write their tables, because their clients lose their access
// to these folders. Only a registered table may have a folder that contains a namespace: check
// marks that as common.
func (s *folderSet) check(f *state.Folder) (err error) {
	if f.Common, err = s.plan.containsNamespace(f.Location); err != nil {
		return err
	}
	if f.Common && !s.registered {
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: the new tables of a namespace are created in it; choose a folder for this table alone", usertext.Excerpt(f.Location))
	}
	return s.plan.eachNeighbour(f.Location, s.own, func(n neighbour) error {
		switch {
		case f.Common && !contains(n.folder, indexed(f.Location)): // it takes nothing from those below it
		case n.isLocation:
			return occupied(f.Location, n)
		case !s.mayWrite.allows(n):
			return ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: another table has files at %q, below it or around it, "+
				"and only a principal who may write both tables can make them share a folder", usertext.Excerpt(f.Location))
		}
		return nil
	})
}

// adopt adds paths that the table had already, whatever they overlap.
func (s *folderSet) adopt(paths []iceberg.NamedLocation) (err error) {
	for _, n := range paths {
		f := s.missing(n.Location)
		if f == nil {
			continue
		}
		if f.Common, err = s.plan.containsNamespace(f.Location); err != nil {
			return err
		}
		if err := s.add(f); err != nil {
			return err
		}
	}
	return nil
}

// inherit adds the location and the folders of a record that this one replaces.
func (s *folderSet) inherit(old *state.Table) error {
	for _, f := range append(slices.Clone(old.Folders), &state.Folder{Location: old.Location}) {
		if contains(s.record.Location, f.Location) || hasFolder(s.record.Folders, f.Location) {
			continue
		}
		if err := s.add(f); err != nil {
			return err
		}
	}
	return nil
}

// add adds a folder to the record and the index.
func (s *folderSet) add(f *state.Folder) error {
	p, id := s.plan, s.record.Id
	shared, err := p.claimInPlan(f.Location, id, false)
	if err != nil || !p.keepsFolders() {
		return err
	}
	first, err := p.firstNeighbour(f.Location, s.own)
	if err != nil {
		return err
	}
	if shared || first != nil || f.Common {
		p.Write(command.PutValue(state.SharedFolderKey(indexed(f.Location), id), nil))
	}
	s.record.Folders = append(s.record.Folders, f)
	return p.indexFolders(s.table, id, f)
}

// indexFolders writes the entries of a table's folders, which have its name.
func (p *plan) indexFolders(table Identifier, id []byte, folders ...*state.Folder) error {
	for _, f := range folders {
		owner := &state.LocationOwner{Id: id, Warehouse: p.wh.Name, Namespace: table.Namespace, Name: table.Name, Common: f.Common}
		if err := p.Put(state.FolderKey(indexed(f.Location), id), owner); err != nil {
			return err
		}
	}
	return nil
}

// unindexFolders removes the entries of a table's folders.
func (p *plan) unindexFolders(id []byte, folders ...*state.Folder) {
	for _, f := range folders {
		p.Write(command.DeleteKey(state.FolderKey(indexed(f.Location), id)), command.DeleteKey(state.SharedFolderKey(indexed(f.Location), id)))
	}
}

// containsNamespace reports whether a namespace has its location at or below a folder.
func (p *plan) containsNamespace(folder string) (bool, error) {
	folder = indexed(folder)
	for e, err := range state.All[state.Namespace](p.View, state.NamespacesOf(p.wh.Name)) {
		if err != nil {
			return false, ledger.Unreadable(err)
		}
		if contains(folder, e.Record.Location) {
			return true, nil
		}
	}
	return false, nil
}
