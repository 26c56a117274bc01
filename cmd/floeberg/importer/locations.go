package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// errOutside is the error for a location that the warehouse does not include.
var errOutside = errors.New("is outside of the warehouse")

// checkLocation returns an error if a location is outside of the warehouse.
func (i *Import) checkLocation(location string) error {
	canonical, err := storepath.CanonicalFile(location)
	includes := func(root string) bool { return root != canonical && storepath.Within(root, canonical) }
	if err == nil && i.Warehouse.Root != "" && !includes(i.Warehouse.Root) && !slices.ContainsFunc(i.Warehouse.AllowedRoots, includes) {
		err = fmt.Errorf("%s %w", location, errOutside)
	}
	return err
}

// checkLocations returns an error if a location in the source's entry would prevent the item's registration. It also records the
// locations that the warehouse must additionally allow.
func (i *Import) checkLocations(it *Item, e *entry) (first error) {
	var named []iceberg.NamedLocation
	if it.Kind == client.KindTable && e.metadata != nil {
		table, err := iceberg.ParseTable(e.metadata)
		if err == nil {
			named, err = table.Locations()
		}
		if err != nil {
			return err
		}
	}
	for _, n := range append(named, iceberg.NamedLocation{Field: "metadata-location", Location: e.file}) {
		err := i.checkLocation(n.Location)
		if errors.Is(err, errOutside) {
			i.need(n.Location)
		}
		if err != nil {
			first = cmp.Or(first, fmt.Errorf("%s: %w", n.Field, err))
		}
	}
	return first
}

// warnOfFolderRoot warns if the tables are in an object store, but the warehouse's root is a local directory. The root alone
// determines which settings and credentials the warehouse's clients get.
func (i *Import) warnOfFolderRoot() {
	isFolder := func(location string) bool { return strings.HasPrefix(location, "file:") }
	inStore := func(it *Item) bool { return tableFolderOf(it.file) != "" && !isFolder(tableFolderOf(it.file)) }
	if !i.Unfence && isFolder(i.Warehouse.Root) && slices.ContainsFunc(i.items, inStore) {
		i.warn(fmt.Sprintf("warehouse %s is a directory, so its clients get no credentials and no address for tables in an object store: "+
			"import into a warehouse in that store, or give each client its own settings", i.Warehouse.Name))
	}
}

// warnOfSourceLocation warns if a namespace in the warehouse is located in the directory that the namespace has at the source. Older versions
// of the import copied the location property from the source.
func (i *Import) warnOfSourceLocation(ctx context.Context, name client.Name, location string) {
	if location == storepath.Join(i.Warehouse.Root, name...) {
		return
	}
	properties, _ := i.Source.properties(ctx, name) // The listing reports a source that fails.
	if theirs, err := storepath.CanonicalFile(properties["location"]); err == nil && storepath.Within(theirs, location) {
		i.warn(fmt.Sprintf("new tables of namespace %s are created in %s, which a DROP DATABASE at the source can delete. Existing tables stay there. "+
			"For new ones, run: floeberg namespace update %s --warehouse %s --property location-", name, location, usertext.ShellWord(name.String()), usertext.ShellWord(i.Warehouse.Name)))
	}
}

// refusedLocation matches the error with which a node refuses a location. Some locations appear only in the metadata file, so the
// import can learn of them only from this error.
var refusedLocation = regexp.MustCompile(`Invalid location "([^"]+)": it is not below`)

// need records that the warehouse must allow a location. The location is either a table's directory, or a file in its "metadata" subdirectory.
func (i *Import) need(location string) {
	root := parentOf(tableFolderOf(location))
	if root == "" {
		return
	}
	// A metastore's databases usually share a parent directory, so allowing that parent covers all of them. But don't allow the
	// parent if it is a whole bucket.
	if above := parentOf(root); strings.HasSuffix(root, ".db") && parentOf(above) != "" {
		root = above
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.needed == nil {
		i.needed = map[string]bool{}
	}
	i.needed[root] = true
}

// maxLocations is the number of allowed locations that a warehouse can have.
const maxLocations = 32

// NeededLocations returns the warehouse's allowed locations plus those that the import needs, or nil if none are missing. If the list is
// longer than maxLocations, it is shortened by repeatedly replacing the largest group of sibling directories with their parent.
func (i *Import) NeededLocations() []string {
	if len(i.needed) == 0 || i.Warehouse.Root == "" {
		return nil
	}
	all := slices.Concat(i.Warehouse.AllowedRoots, slices.Sorted(maps.Keys(i.needed)))
	for {
		all = slices.DeleteFunc(all, func(root string) bool {
			return slices.ContainsFunc(ancestorsOf(parentOf(root)), func(above string) bool { return i.needed[above] })
		})
		children, best := map[string]int{}, ""
		for _, root := range all {
			parent := parentOf(root)
			if parent == "" {
				continue
			}
			children[parent]++
			if cmp.Or(children[parent]-children[best], len(parent)-len(best)) > 0 {
				best = parent
			}
		}
		if len(all) <= maxLocations || best == "" {
			return all
		}
		all, i.needed[best] = append(all, best), true
	}
}

// tableFolderOf returns the canonical table directory for a file in a "metadata" subdirectory. For any other location it returns the
// canonical form of that location, or "" if the location is invalid.
func tableFolderOf(location string) string {
	canonical, _ := storepath.CanonicalFile(location)
	if parent := parentOf(canonical); strings.HasSuffix(parent, "/metadata") {
		return parentOf(parent)
	}
	return canonical
}

// parentOf returns the parent directory of a canonical location, or "" if the location is a bucket.
func parentOf(location string) string {
	scheme, path, _ := strings.Cut(location, "://")
	if end := strings.LastIndexByte(path, '/'); end > 0 {
		return scheme + "://" + path[:end]
	}
	return ""
}

// ancestorsOf takes the canonical location of a directory, and returns that directory and all directories above it.
func ancestorsOf(folder string) (all []string) {
	for ; folder != ""; folder = parentOf(folder) {
		all = append(all, folder)
	}
	return all
}
