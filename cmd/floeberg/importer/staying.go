package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// The nodes don't know about the tables that stay at the source, so the import itself must protect the files of these tables.
// Maintenance must not delete these files, and their directories must not be added to imported tables.

// listOthers returns the tables and views of the metastore's other databases, that is, of the databases that the import does not include.
func (i *Import) listOthers(ctx context.Context) (others []*Item, err error) {
	if !i.isMetastore() || len(i.Namespaces) == 0 || !i.Fence && !i.AddFolders {
		return nil, nil
	}
	databases, err := i.Source.namespaces(ctx, nil, i.warn)
	if err != nil {
		return nil, err
	}
	databases = slices.DeleteFunc(databases, func(database client.Name) bool {
		return slices.ContainsFunc(i.Namespaces, func(name client.Name) bool { return namesDatabase(name, database[0]) })
	})
	err = eachWithProgress(ctx, i, "other databases checked", databases, func(ctx context.Context, database client.Name) error {
		for it, err := range i.Source.items(ctx, database, func(string) {}) {
			if _, refused := errors.AsType[*itemError](err); refused {
				i.warnUnchecked("the database "+database.String(), err)
				return nil
			}
			if err != nil {
				return err
			}
			i.mu.Lock()
			others = append(others, it)
			i.mu.Unlock()
		}
		return nil
	})
	slices.SortFunc(others, byName)
	return others, err
}

// locateStaying finds the directories that hold the files of each table that stays in the metastore. The excluded tables stay there, and so do
// the tables of other databases. locateStaying asks a node to inspect each table, with a dry run of a registration. If the node refuses the
// dry run, the import uses only the directories in the table's metastore entry.
func (i *Import) locateStaying(ctx context.Context, all []*Item) error {
	var staying, unchecked []*Item
	for _, it := range all {
		// Skip a table that has moved to this warehouse, because all of its files are in its own directories.
		if i.Fence && it.Kind == client.KindTable && it.listed != nil && (it.Status == Omitted || it.Status == "") &&
			(!it.Fenced || i.checkMovedHere(it.listed) != nil) {
			staying = append(staying, it)
		}
	}
	var example error
	err := eachWithProgress(ctx, i, "other tables checked", staying, func(ctx context.Context, it *Item) error {
		var found management.RegisterPreview
		err := repeat(func() error {
			return i.Target.PreviewRegister(ctx, it.Name, it.listed.file, client.PreviewOptions{Overwrite: true}, &found)
		})
		switch {
		case err == nil:
			it.fileLocations = &fileLocations{it.listed.file, found.Folders, found.OutsideFiles}
		case !stillResponds(ctx, i.Target, err):
			return fmt.Errorf("%s can't be checked for files in the directories of the imported tables: %w", it.Name, err)
		default:
			i.mu.Lock()
			defer i.mu.Unlock()
			if unchecked = append(unchecked, it); example == nil {
				example = err
			}
		}
		return nil
	})
	if err == nil && example != nil {
		i.warnUnchecked(fmt.Sprintf("%d of the tables that stay in the metastore, such as %s,", len(unchecked), unchecked[0].Name), example)
	}
	return err
}

func (i *Import) warnUnchecked(what string, err error) {
	i.warn(fmt.Sprintf("%s could not be checked for files in the directories of the imported tables: %v", what, err))
}
