package importer

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// metastoreSource is a Hive metastore. Its databases are namespaces of one level.
type metastoreSource struct{ *hive.Client }

// Metastore returns a Source that reads a Hive metastore. It is the only source that supports fencing.
func Metastore(c *hive.Client) Source { return metastoreSource{c} }

func (s metastoreSource) namespaces(ctx context.Context, only []client.Name, _ func(string)) (all []client.Name, err error) {
	databases, err := s.Databases(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range only {
		at := slices.IndexFunc(databases, func(database string) bool { return namesDatabase(name, database) })
		if at < 0 {
			return nil, fmt.Errorf("the metastore has no database %s", name)
		}
		all = append(all, client.Name{databases[at]})
	}
	if len(only) == 0 {
		for _, database := range databases {
			if database != hive.GuardDatabase {
				all = append(all, client.Name{database})
			}
		}
	}
	return all, nil
}

// namesDatabase reports whether name refers to the database. The comparison ignores case, because the metastore ignores case too and stores
// names in lower case.
func namesDatabase(name client.Name, database string) bool {
	return len(name) == 1 && strings.EqualFold(database, name[0])
}

// properties returns the properties that Iceberg's own client shows for a database.
func (s metastoreSource) properties(ctx context.Context, namespace client.Name) (map[string]string, error) {
	database, err := s.Database(ctx, namespace[0])
	if err != nil {
		return nil, ofMetastore(err)
	}
	properties := map[string]string{}
	maps.Copy(properties, database.Properties)
	for key, value := range map[string]string{"comment": database.Comment, "location": database.Location, "hive.metastore.database.owner": database.Owner} {
		if value != "" {
			properties[key] = value
		}
	}
	return properties, nil
}

func (s metastoreSource) items(ctx context.Context, namespace client.Name, warn func(string)) iter.Seq2[*Item, error] {
	return func(yield func(*Item, error) bool) {
		names, err := s.TableNames(ctx, namespace[0])
		if err != nil {
			yield(nil, ofMetastore(err))
			return
		}
		for t, err := range s.Tables(ctx, namespace[0], names) {
			if err != nil {
				yield(nil, ofMetastore(err))
				return
			}
			it := itemOf(client.Name{namespace[0], t.Name}, t)
			if t.Kind == hive.TrinoMaterializedView {
				warn(fmt.Sprintf("%s is a materialized view, and Trino has none in REST catalogs: keep it in the metastore, or make it a table", it.Name))
			}
			if !yield(it, nil) {
				return
			}
		}
	}
}

func itemOf(name client.Name, t *hive.Table) *Item {
	it := &Item{Kind: client.KindView, Name: name, Fenced: t.Fenced}
	if t.Kind == hive.IcebergTable || t.Kind == hive.OtherTable {
		it.Kind, it.folders = client.KindTable, foldersOf(t)
	}
	switch t.Kind {
	case hive.IcebergTable, hive.IcebergView:
		it.listed = entryOf(t)
	case hive.TrinoView:
	default:
		it.Status, it.Reason = Omitted, "it is a "+string(t.Kind)
	}
	return it
}

// foldersOf returns the canonical directories to which a table's new data files are written. It reads them from the
// metastore's entry, because Iceberg's libraries copy the table properties into the entry's parameters.
func foldersOf(t *hive.Table) (folders []string) {
	for _, path := range []string{t.Location, t.Parameters["write.data.path"], t.Parameters["write.object-storage.path"], t.Parameters["write.folder-storage.path"]} {
		if folder, err := storepath.CanonicalFile(path); err == nil {
			folders = append(folders, folder)
		}
	}
	return folders
}

func entryOf(t *hive.Table) *entry {
	if t.Kind != hive.TrinoView {
		return &entry{file: t.MetadataLocation, fenced: t.Fenced, movedTo: t.MovedTo}
	}
	e := &entry{}
	e.metadata, e.unconvertible = trinoViewMetadata(t)
	return e
}

func (s metastoreSource) load(ctx context.Context, it *Item) (*entry, error) {
	t, err := s.Table(ctx, it.Name[0], it.Name[1])
	if err != nil {
		return nil, ofMetastore(err)
	}
	if now := itemOf(it.Name, t); now.Kind != it.Kind || now.Status != "" {
		return nil, &itemError{Skipped, "it was replaced by a " + string(t.Kind) + " during the import"}
	}
	return entryOf(t), nil
}

// ofMetastore converts the metastore's refusal of one call to an *itemError. Other errors end the import.
func ofMetastore(err error) error {
	if errors.Is(err, hive.ErrNotFound) {
		return &itemError{Gone, err.Error()}
	}
	if hive.IsRefusal(err) {
		return skipped(err)
	}
	return ofSource(err)
}
