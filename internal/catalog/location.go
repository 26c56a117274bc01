package catalog

import (
	"strings"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// confine returns the canonical form of a location. It refuses a location that is not
// strictly below one of the warehouse's roots.
func confine(wh *WarehouseInfo, location string) (string, error) {
	canonical, err := storage.Canonical(location)
	return confined(wh, location, canonical, err)
}

// confineFile is confine for the location of a file.
func confineFile(wh *WarehouseInfo, location string) (string, error) {
	canonical, err := storage.CanonicalFile(location)
	return confined(wh, location, canonical, err)
}

func confined(wh *WarehouseInfo, location, canonical string, err error) (string, error) {
	if err != nil {
		return "", ledger.RefuseBecause(ledger.KindInvalid, err, "Invalid location %q: %s", usertext.Excerpt(location), err)
	}
	if _, ok := rootOf(wh, canonical); !ok {
		return "", ledger.Refuse(ledger.KindForbiddenLocation, "Invalid location %q: it is not below the warehouse's root %s or another allowed location", usertext.Excerpt(location), wh.Root)
	}
	return canonical, nil
}

// confineAll refuses a request that names a location outside of the warehouse: clients
// would go there later with the warehouse's credentials.
func confineAll(wh *WarehouseInfo, named []iceberg.NamedLocation) error {
	for _, n := range named {
		if _, err := confineFile(wh, n.Location); err != nil {
			return inField(n.Field, err)
		}
	}
	return nil
}

// inField adds the member of the metadata that has a location to its refusal.
func inField(field string, err error) error {
	return &ledger.Error{Kind: ledger.KindOf(err), Message: field + ": " + ledger.MessageOf(err), Cause: err}
}

// checkInside refuses to show or change a table or view whose location is outside of the
// warehouse since the warehouse's roots were changed. It can still be dropped.
func checkInside(wh *WarehouseInfo, id Identifier, canonical string) error {
	if _, ok := rootOf(wh, canonical); ok {
		return nil
	}
	return ledger.Refuse(ledger.KindForbiddenLocation, "%s lies at %q, which the locations of the warehouse do not include any more", id, usertext.Excerpt(canonical))
}

// rootOf returns the outermost of the warehouse's roots that a canonical location is
// strictly below. Roots may contain each other, and so may the tables below them.
func rootOf(wh *WarehouseInfo, canonical string) (outermost string, ok bool) {
	for _, root := range append([]string{wh.Root}, wh.AllowedRoots...) {
		if canonical == root || !storage.Within(root, canonical) {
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

// metadataFolder returns the folder for metadata files: the one that the properties
// name, or the default.
func metadataFolder(wh *WarehouseInfo, m version) (string, error) {
	path, _ := m.Property(metadata.PropPath)
	if path == "" {
		return m.Location() + "/metadata", nil
	}
	_, err := confine(wh, path)
	return strings.TrimSuffix(path, "/"), err
}

// viewFolder is metadataFolder for a view, which has no folders beside its location. It refuses a
// path that is not below that, and returns the default for a view that was registered with one.
func viewFolder(wh *WarehouseInfo, base, view *iceberg.View) (string, error) {
	folder, err := metadataFolder(wh, view)
	own, _ := storage.Canonical(view.Location())
	if canonical, _ := storage.Canonical(folder); err != nil || storage.Within(own, canonical) {
		return folder, err
	}
	path, _ := view.Property(metadata.PropPath)
	if base != nil && base.Properties()[metadata.PropPath] == path {
		return view.Location() + "/metadata", nil
	}
	return "", ledger.Refuse(ledger.KindForbiddenLocation, "Invalid %s %q: it is not below %s, the location of its view", metadata.PropPath, usertext.Excerpt(path), view.Location())
}
