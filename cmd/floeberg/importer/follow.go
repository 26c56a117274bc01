package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
)

// If an imported object was not changed in the warehouse, a repeated import replaces or removes it to match the source. The
// request names the metadata file that the object must still have, so the request fails if there was a concurrent commit.

// loaded is a table or view as one of the two catalogs has it.
type loaded = client.Document[metadata]

// metadata has the members of a table's or view's metadata that identify it and its history.
type metadata struct {
	Format      int               `json:"format-version"`
	TableUUID   string            `json:"table-uuid"`
	Location    string            `json:"location"`
	Properties  map[string]string `json:"properties"`
	UpdatedMs   int64             `json:"last-updated-ms"`
	MetadataLog []earlierFile     `json:"metadata-log"`
	VersionID   int               `json:"current-version-id"`
	Versions    []viewVersion     `json:"versions"`
}

type earlierFile struct {
	Location string `json:"metadata-file"`
}

type viewVersion struct {
	ID              int               `json:"version-id"`
	Summary         map[string]string `json:"summary"`
	Representations any               `json:"representations"`
}

// createdByImport is a key in a view's summary. It marks a view that the import has created, because the source has no metadata
// file for it.
const createdByImport = "floeberg.imported"

var (
	// errBehind is returned if the source's version may replace the version in the warehouse.
	errBehind = errors.New("it was changed at the source")
	errForked = errors.New("it may have been changed both here and at the source")
)

// relate checks that the item in the warehouse has all commits of the source, and returns an error otherwise. The result note is a remark for
// the item's Reason.
func (i *Import) relate(ctx context.Context, it *Item, e *entry, have *loaded) (note string, err error) {
	switch {
	case e.unconvertible != nil:
		return "the view here was not compared with the source's", nil //nolint:nilerr // the view is here, so the reason no longer matters
	case descendsFrom(have, e.file):
		return "", nil
	}
	source, err := i.readSource(ctx, it, e)
	if err == nil {
		err = i.compare(ctx, it, source, have)
	}
	// A table that was moved long ago may have nothing in common with its last version in the metastore.
	unrelated := errors.Is(err, errForked) && !shareFile(&source.Metadata, &have.Metadata)
	if (unrelated || client.IsNotFound(err)) && i.hasMoved(ctx, it, e, have) {
		return "changed here since its move", nil
	}
	return "", err
}

// readSource returns the source's version of an item. For a view, the result has empty metadata if the source provides only the
// location of the view's metadata file.
func (i *Import) readSource(ctx context.Context, it *Item, e *entry) (_ *loaded, err error) {
	raw := e.metadata
	if raw == nil && it.Kind == client.KindTable {
		if raw, err = i.preview(ctx, it, true); err != nil {
			return nil, err
		}
	}
	return e.document(raw)
}

// compare compares the warehouse's object (have) with the source's. It returns errBehind if the source's version may replace the object. It
// returns nil if the object is a view that already has the source's definition. Any other error means that the object can't be imported.
func (i *Import) compare(ctx context.Context, it *Item, source, have *loaded) error {
	theirs, ours := &source.Metadata, &have.Metadata
	switch {
	case source.MetadataLocation == "" && ours.hasViewOf(theirs, isAsCreated(have)):
		return nil
	case descendsFrom(source, have.MetadataLocation):
		return errBehind
	}
	origin, err := i.origin(ctx, it)
	if err != nil {
		return err
	}
	isTable := it.Kind == client.KindTable
	outdated := theirs.UpdatedMs < ours.UpdatedMs // An old list must not roll the table back.
	if isTable && strings.EqualFold(theirs.TableUUID, ours.TableUUID) {
		if origin.Unchanged && !outdated {
			return errBehind
		}
		return fmt.Errorf("%w. Keep this history with --exclude, or discard it: floeberg table register --overwrite takes the source's file %s", errForked, source.MetadataLocation)
	}
	// Check whether the source has rebuilt the object, that is, replaced the object with a new one of the same name. If the files of the
	// warehouse's object still exist, and the source's object uses a different directory, this does not count as a rebuild. The warehouse's
	// object may then have been imported from another source.
	rebuilt := origin.FilesGone || (!outdated && tableFolderOf(source.MetadataLocation) == tableFolderOf(have.MetadataLocation))
	follows := (origin.Unchanged && !origin.Adopted && rebuilt) || isAsCreated(have)
	switch {
	case follows && len(labelsMissing(have.Labels, source.Labels)) == 0:
		return errBehind
	case isTable:
		return errors.New("the name is taken by another table, which has its own files, commits or labels: remove it with floeberg table unregister, or use --exclude")
	}
	return fmt.Errorf("%w. Keep this view with --exclude, or drop the view here and repeat the command", errForked)
}

// origin asks a node for an item's import state, which says for example whether the item has had commits in the warehouse.
func (i *Import) origin(ctx context.Context, it *Item) (origin management.ImportState, err error) {
	if err := i.Target.Origin(ctx, it.Kind, it.Name, &origin); err != nil {
		return origin, err
	}
	origin.Unchanged = origin.Unchanged && origin.MetadataLocation == it.here
	return origin, nil
}

// descendsFrom reports whether file is the item's current metadata file, or is in the item's metadata log.
func descendsFrom(item *loaded, file string) bool {
	return item.MetadataLocation == file || slices.Contains(item.Metadata.MetadataLog, earlierFile{file})
}

// shareFile reports whether two metadata logs have a file in common.
func shareFile(a, b *metadata) bool {
	return slices.ContainsFunc(a.MetadataLog, func(f earlierFile) bool { return slices.Contains(b.MetadataLog, f) })
}

// isAsCreated reports whether an import has created a view, and nobody has changed it since.
func isAsCreated(view *loaded) bool {
	versions := view.Metadata.Versions
	return len(versions) == 1 && versions[0].Summary[createdByImport] != "" && iceberg.MetadataVersion(view.MetadataLocation) == 0
}

// hasViewOf reports whether some version of the view m has the source's current query, and m has all of the source's properties. If
// exact is set, m must have no other properties.
func (m *metadata) hasViewOf(source *metadata, exact bool) bool {
	wanted := map[string]string{}
	if !exact {
		maps.Copy(wanted, m.Properties)
	}
	maps.Copy(wanted, source.Properties)
	maps.DeleteFunc(wanted, func(name, _ string) bool {
		_, isHere := m.Properties[name]
		return !isHere && inherit.IsUnknown(name) // createView omits it
	})
	at := slices.IndexFunc(source.Versions, func(v viewVersion) bool { return v.ID == source.VersionID })
	return at >= 0 && maps.Equal(wanted, m.Properties) && slices.ContainsFunc(m.Versions, func(v viewVersion) bool {
		return reflect.DeepEqual(v.Representations, source.Versions[at].Representations)
	})
}

func (m *metadata) keepsFiles() bool {
	return strings.EqualFold(m.Properties[inherit.GCEnabled], "false")
}
