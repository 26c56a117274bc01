package folders

import (
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Warehouse has the locations below which a warehouse's tables and views must be.
type Warehouse struct {
	Name         string
	Root         string
	AllowedRoots []string
}

// readWarehouse returns a warehouse of the state with its revision.
func readWarehouse(v *state.View, name string) (*Warehouse, uint64, error) {
	rec, revision, ok, err := v.Warehouse(name)
	switch {
	case err != nil:
		return nil, 0, ledger.Unreadable(err)
	case !ok:
		return nil, 0, ledger.NoSuchWarehouse(name)
	}
	return &Warehouse{Name: rec.Name, Root: rec.Root, AllowedRoots: rec.AllowedRoots}, revision, nil
}

// Confine returns the canonical form of a location. It refuses a location that is not
// strictly below one of the warehouse's roots.
func (wh *Warehouse) Confine(location string) (string, error) {
	canonical, err := storepath.Canonical(location)
	return wh.confined(location, canonical, err)
}

// ConfineFile is Confine for the location of a file.
func (wh *Warehouse) ConfineFile(location string) (string, error) {
	canonical, err := storepath.CanonicalFile(location)
	return wh.confined(location, canonical, err)
}

func (wh *Warehouse) confined(location, canonical string, err error) (string, error) {
	if err != nil {
		return "", ledger.RefuseBecause(ledger.KindInvalid, err, "Invalid location %q: %s", usertext.Excerpt(location), err)
	}
	if _, ok := wh.rootOf(canonical); !ok {
		return "", ledger.Refuse(ledger.KindForbiddenLocation, "Invalid location %q: it is not below the warehouse's root %s or another allowed location", usertext.Excerpt(location), wh.Root)
	}
	return canonical, nil
}

// ConfineAll refuses a request that names a location outside of the warehouse. Otherwise clients would later
// access that location with the warehouse's credentials.
func (wh *Warehouse) ConfineAll(named []iceberg.NamedLocation) error {
	for _, n := range named {
		if _, err := wh.ConfineFile(n.Location); err != nil {
			return InField(n.Field, err)
		}
	}
	return nil
}

// InField prefixes the refusal of a location with the name of the metadata field that contains the location.
func InField(field string, err error) error {
	return &ledger.Error{Kind: ledger.KindOf(err), Message: field + ": " + ledger.MessageOf(err), Cause: err}
}

// CheckInside refuses to show or change a table or view that is outside of the warehouse, which can happen after
// the warehouse's roots were changed. Such an object can still be dropped.
func (wh *Warehouse) CheckInside(id fmt.Stringer, canonical string) error {
	if _, ok := wh.rootOf(canonical); ok {
		return nil
	}
	return ledger.Refuse(ledger.KindForbiddenLocation, "%s is at %q, which the locations of the warehouse no longer include", id, usertext.Excerpt(canonical))
}

// rootOf returns the outermost warehouse root that strictly contains a canonical location. Roots may be nested, so a table in an outer
// root may enclose a table in an inner root.
func (wh *Warehouse) rootOf(canonical string) (outermost string, ok bool) {
	for _, root := range append([]string{wh.Root}, wh.AllowedRoots...) {
		if canonical == root || !storepath.Within(root, canonical) {
			continue
		}
		if !ok || len(root) < len(outermost) {
			outermost, ok = root, true
		}
	}
	return outermost, ok
}

// version is a version of a table or a view.
type version interface {
	// Location is the root of its files.
	Location() string
	// Property returns one of its properties.
	Property(name string) (string, bool)
}

// MetadataFolder returns the folder for metadata files: the one that the properties
// name, or the default.
func (wh *Warehouse) MetadataFolder(m version) (string, error) {
	path, _ := m.Property(metadata.PropPath)
	if path == "" {
		return m.Location() + "/metadata", nil
	}
	_, err := wh.Confine(path)
	return strings.TrimSuffix(path, "/"), err
}

// ViewFolder is like MetadataFolder, for a view. A view has no directories besides its location, so ViewFolder refuses a metadata path outside
// of the location. There is one exception, because a view may have been registered with such a path. If the view's previous version (the
// parameter base) has the same path, ViewFolder returns the default directory.
func (wh *Warehouse) ViewFolder(base, view *iceberg.View) (string, error) {
	folder, err := wh.MetadataFolder(view)
	own, _ := storepath.Canonical(view.Location())
	if canonical, _ := storepath.Canonical(folder); err != nil || storepath.Within(own, canonical) {
		return folder, err
	}
	path, _ := view.Property(metadata.PropPath)
	if base != nil && base.Properties()[metadata.PropPath] == path {
		return view.Location() + "/metadata", nil
	}
	return "", ledger.Refuse(ledger.KindForbiddenLocation, "Invalid %s %q: it is not below %s, the location of its view", metadata.PropPath, usertext.Excerpt(path), view.Location())
}
