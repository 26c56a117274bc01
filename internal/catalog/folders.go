package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// Folder is a folder in which a table has files.
type Folder struct {
	// Location is canonical. Spelling is the same as the metadata has it, for the table's location only.
	Location, Spelling string
	// Current is true if the table names the folder for new files.
	Current bool
	// Shared is true if files of other tables are, or will be, in the folder.
	Shared bool
	// Outside is true if the warehouse does not include the folder any more.
	Outside bool
}

// Folders are the folders of a table: its location, then the other current ones, then the earlier
// ones, the newest first.
type Folders []Folder

// Own returns the folders that have files of this table alone, without those that lie in one before
// them. Credentials, signatures, plans and purges reach only these.
func (all Folders) Own() (own Folders) {
	for _, f := range all {
		if !f.Shared && !f.Outside && !own.have(f.Location) {
			own = append(own, f)
		}
	}
	return own
}

// have reports whether a canonical location is in one of the folders.
func (all Folders) have(location string) bool {
	return slices.ContainsFunc(all, func(f Folder) bool { return contains(f.Location, location) })
}

// Locations returns the canonical locations of the folders.
func (all Folders) Locations() []string {
	locations := make([]string, len(all))
	for i, f := range all {
		locations[i] = f.Location
	}
	return locations
}

// Folders returns the folders of a table, which must have its metadata or be from StagedTable.
func (c *Catalog) Folders(ctx context.Context, read ledger.Read, t *Table) (_ Folders, err error) {
	paths := t.StagedPaths
	if t.Metadata != nil {
		if paths, err = c.cache.Paths(t.ID, t.Revision, t.Metadata); err != nil {
			return nil, err
		}
	}
	if len(paths) == 1 && len(t.RecordedFolders) == 0 && t.Revision != 0 && t.Moment == 0 {
		return Folders{locationFolder(t.Location, paths)}, nil
	}
	v, wh, err := c.view(ctx, read, t.Warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	p := c.trial(v.Present(), wh)
	if t.Revision == 0 {
		// The index does not protect the location of a table that is staged, or was dropped since.
		if err := p.claim(t.Location, t.ID, t.ID); err != nil {
			return nil, err
		}
	}
	all, err := p.folders(&state.Table{Id: t.ID, Location: t.Location, Folders: t.RecordedFolders}, paths)
	if err != nil || t.Moment == 0 {
		return all, err
	}
	// The location of then may belong to another table now.
	first, err := p.firstNeighbour(t.Location, t.ID)
	all[0].Shared = first != nil
	return all, err
}

func locationFolder(canonical string, paths []iceberg.NamedLocation) Folder {
	return Folder{Location: canonical, Spelling: strings.TrimSuffix(paths[0].Location, "/"), Current: true}
}

// folders returns the folders in a table's record and in its current paths. The record lacks these
// if the table is staged, or during an upgrade.
func (p *plan) folders(rec *state.Table, paths []iceberg.NamedLocation) (Folders, error) {
	all := Folders{locationFolder(rec.Location, paths)}
	add := func(f *state.Folder, current bool) error {
		if contains(rec.Location, f.Location) || slices.Contains(all.Locations(), f.Location) {
			return nil
		}
		_, inside := rootOf(p.wh, f.Location)
		first, err := p.firstNeighbour(f.Location, rec.Id)
		all = append(all, Folder{Location: f.Location, Current: current, Shared: f.Common || first != nil, Outside: !inside})
		return err
	}
	for _, n := range paths[1:] {
		location, err := storage.CanonicalFile(n.Location)
		if err != nil {
			continue
		}
		f := &state.Folder{Location: location}
		if i := slices.IndexFunc(rec.Folders, func(f *state.Folder) bool { return f.Location == location }); i >= 0 {
			f.Common = rec.Folders[i].Common
		} else if !contains(rec.Location, location) {
			if f.Common, err = p.containsNamespace(location); err != nil {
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

// ownFolders returns the folders in a table's record in which files may be deleted.
func (p *plan) ownFolders(rec *state.Table) (Folders, error) {
	all, err := p.folders(rec, []iceberg.NamedLocation{{Location: rec.Location}})
	return all.Own(), err
}
