package importer

import (
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// A node checks a new table for overlaps only against registered tables. If two tables of the import share a directory, the node
// would accept the first and refuse the second. So the import finds such pairs before it registers either table.

// use says how a table uses a directory.
type use int

const (
	asLocation use = iota
	asPath         // such as write.data.path, or an earlier location
	asOutside      // the table has files in the directory, but does not own it
	asLeftOut      // a folder of a table that stays at the source
	asBorrowed     // the table has files in the directory, whether or not that can be added to it
	uses
)

type claim struct {
	item   *Item
	folder string
	use    use
}

// separate finds tables with overlapping directories. If an overlap prevents a table from being imported, separate marks the table as Skipped.
// It records any other overlap in the item's field neighbour, lender or rivals.
func separate(items []*Item) {
	var claims []claim
	for _, it := range items {
		claims = append(claims, it.claims()...)
	}
	// For each directory, index at most two claims of each kind of use. With two, every claim can find an overlapping claim other
	// than itself. More would only cost time.
	const most = 2
	byFolder := map[string]*[uses][]claim{}
	for _, c := range claims {
		if byFolder[c.folder] == nil {
			byFolder[c.folder] = new([uses][]claim)
		}
		if same := &byFolder[c.folder][c.use]; len(*same) < most {
			*same = append(*same, c)
		}
	}
	for _, c := range claims {
		for _, folder := range ancestorsOf(c.folder) {
			if byFolder[folder] == nil {
				continue
			}
			for _, others := range byFolder[folder] {
				for _, other := range others {
					if other.item != c.item {
						c.meet(other)
						other.meet(c)
					}
				}
			}
		}
	}
}

func (i *Item) claims() (all []claim) {
	if !i.isWanted() && i.Kind == client.KindTable {
		for _, folder := range i.foldersAtSource() {
			all = append(all, claim{i, folder, asLeftOut})
		}
	}
	if i.fileLocations == nil {
		return all
	}
	for _, f := range i.fileLocations.OutsideFolders {
		all = append(all, claim{i, f.Location, asBorrowed})
	}
	if !i.isWanted() {
		return all
	}
	for n, f := range i.fileLocations.folders {
		if n == 0 {
			all = append(all, claim{i, f.Location, asLocation})
		} else if !f.Shared && !f.Outside {
			all = append(all, claim{i, f.Location, asPath})
		}
	}
	for _, f := range i.fileLocations.OutsideFolders {
		if f.Obstacle == "" {
			all = append(all, claim{i, f.Location, asOutside})
		}
	}
	return all
}

// foldersAtSource returns the known directories of a table that stays at the source.
func (i *Item) foldersAtSource() []string {
	file := i.file
	if i.listed != nil {
		file = i.listed.file
	}
	all := append(slices.Clone(i.folders), tableFolderOf(file))
	if i.fileLocations != nil {
		for _, f := range i.fileLocations.folders {
			if !f.Shared && !f.Added {
				all = append(all, f.Location)
			}
		}
	}
	slices.Sort(all)
	return filled(slices.Compact(all))
}

// hasAdded reports whether a directory was added to the table, as with --add-folders. Maintenance deletes no file in an added directory.
func (i *Item) hasAdded(folder string) bool {
	return slices.ContainsFunc(i.fileLocations.folders, func(f management.Folder) bool { return f.Added && f.Location == folder })
}

// meet handles the case that another table also claims c's directory, or an overlapping one. It records the consequence in c.item.
func (c claim) meet(other claim) {
	it := c.item
	switch {
	case c.use == asLeftOut && it.Status == Skipped && it.here == "" && other.use == asLocation && other.item.here != "":
		// Replace the node's error message, which does not name the other table.
		it.Reason = fmt.Sprintf("it shares the directory %s with %s, which is here already: leave it out with --exclude %s",
			c.folder, other.item.Name, usertext.ShellWord(it.Name.String()))
	case c.use == asLeftOut, c.use == asBorrowed, other.use == asOutside && c.use != asOutside:
	case other.use == asBorrowed, other.use == asLeftOut && c.use != asOutside:
		if c.use != asOutside && !it.hasAdded(c.folder) {
			it.neighbour = other.item
		} else if other.use == asLeftOut {
			it.lender = other.item
		}
	case other.use == asLeftOut && other.item.Status == Omitted: // --add-folders is meant for the folder of a plain Hive table
		it.lender = other.item
	case c.use == asOutside, c.use == asPath && other.use == asPath:
		if it.rivals == nil {
			it.rivals = map[string]*Item{}
		}
		it.rivals[c.folder] = other.item
	case it.here == "":
		it.Status = Skipped
		it.Reason = fmt.Sprintf("it shares the directory %s with %s, and a directory can have only one table: leave one of them out with --exclude", c.folder, other.item.Name)
	}
}
