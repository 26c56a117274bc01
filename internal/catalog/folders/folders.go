package folders

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Folder is a folder in which a table has files.
type Folder struct {
	// Location is canonical. Spelling is the location as written in the metadata. It is set only for the table's location.
	Location, Spelling string
	// Current is true if the table is configured to write new files to the folder.
	Current bool
	// Shared is true if files of other tables are, or will be, in the folder.
	Shared bool
	// Outside is true if the warehouse does not include the folder any more.
	Outside bool
	// Added is true if the folder was added on request. The catalog deletes no file there.
	Added bool
}

// Folders lists the directories of a table in this order: the table's location, its other current directories, and its earlier
// directories from newest to oldest.
type Folders []Folder

// Own returns the folders that contain only this table's files. It omits a folder that lies inside one that is
// already in the result. Vended credentials, remote signing and scan plans are limited to these folders.
func (all Folders) Own() (own Folders) {
	for _, f := range all {
		if !f.Shared && !f.Outside && !own.Contain(f.Location) {
			own = append(own, f)
		}
	}
	return own
}

// Contain reports whether a canonical location is in one of the folders.
func (all Folders) Contain(location string) bool {
	return slices.ContainsFunc(all, func(f Folder) bool { return Contains(f.Location, location) })
}

// Locations returns the canonical locations of the folders.
func (all Folders) Locations() []string {
	locations := make([]string, len(all))
	for i, f := range all {
		locations[i] = f.Location
	}
	return locations
}

// Location returns the Folder for a table's own location. The parameter paths holds the table's current paths, starting with that location.
func Location(canonical string, paths []iceberg.NamedLocation) Folder {
	return Folder{Location: canonical, Spelling: strings.TrimSuffix(paths[0].Location, "/"), Current: true}
}

// Of returns a table's folders, from both its record and its current paths. The record lacks the current paths
// if the table is staged, or if the record lacks FoldersComplete.
func (x *Index) Of(rec *state.Table, paths []iceberg.NamedLocation) (Folders, error) {
	all := Folders{Location(rec.Location, paths)}
	add := func(f *state.Folder, current bool) error {
		if Contains(rec.Location, f.Location) || slices.Contains(all.Locations(), f.Location) {
			return nil
		}
		_, inside := x.wh.rootOf(f.Location)
		shared, err := x.IsShared(f.Location, rec.Id)
		all = append(all, Folder{Location: f.Location, Current: current, Shared: f.Common || shared, Outside: !inside, Added: f.Added})
		return err
	}
	for _, n := range paths[1:] {
		location, err := storepath.CanonicalFile(n.Location)
		if err != nil {
			continue
		}
		f := &state.Folder{Location: location}
		if i := slices.IndexFunc(rec.Folders, func(f *state.Folder) bool { return f.Location == location }); i >= 0 {
			f.Common = rec.Folders[i].Common
		} else if !Contains(rec.Location, location) {
			if f.Common, err = x.ContainsNamespace(location); err != nil {
				return nil, err
			}
		}
		if err := add(f, true); err != nil {
			return nil, err
		}
	}
	for _, f := range slices.Backward(rec.Folders) {
		if err := add(f, false); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Own returns the directories in which the catalog may delete a table's files. It takes them from the table's record, and omits directories
// that are added, shared or outside the warehouse.
func (x *Index) Own(rec *state.Table) (Folders, error) {
	all, err := x.Of(rec, []iceberg.NamedLocation{{Location: rec.Location}})
	return slices.DeleteFunc(all, func(f Folder) bool { return f.Added }).Own(), err
}

// Added returns a table's added directories, from the table's record. It omits directories that are shared or outside the warehouse, because
// the files there must not be read for this table.
func (x *Index) Added(rec *state.Table) (Folders, error) {
	all, err := x.Of(rec, []iceberg.NamedLocation{{Location: rec.Location}})
	return slices.DeleteFunc(all, func(f Folder) bool { return !f.Added }).Own(), err
}
