package importer

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// warnOfDatabases warns if dropping a database in the metastore would delete the files of a moved table. A table that was renamed into another
// database keeps its files in the old database's directory. The metastore refuses to drop the new database, which contains the fenced entry,
// but nothing protects the old database.
func (i *Import) warnOfDatabases(ctx context.Context, all []*Item) error {
	if !i.Fence {
		return nil
	}
	kept := map[string]bool{"default": true} // No metastore drops that one.
	tableBelow := map[string]*Item{}
	for _, it := range all {
		if it.Fenced || it.isWanted() && it.file != "" {
			kept[it.Name[0]] = true
		}
		if !it.isWanted() {
			continue
		}
		for _, c := range it.claims() {
			for _, folder := range ancestorsOf(c.folder) {
				tableBelow[folder] = it
			}
		}
	}
	databases, err := i.Source.namespaces(ctx, nil, i.warn)
	if err != nil {
		return err
	}
	return eachWithProgress(ctx, i, "directories of databases checked", databases, func(ctx context.Context, name client.Name) error {
		if kept[name[0]] {
			return nil
		}
		database, err := i.metastore().Database(ctx, name[0])
		if hive.IsRefusal(err) {
			i.warnUnchecked("the database "+name.String(), err)
			return nil
		} else if err != nil {
			return err
		}
		for _, location := range []string{database.Location, database.ManagedLocation} {
			if folder, err := storepath.CanonicalFile(location); err == nil && tableBelow[folder] != nil {
				i.warn(fmt.Sprintf("DROP DATABASE %s in the metastore would DELETE the directory %s, in which %s has files: keep that database, or first give it another location",
					name, folder, tableBelow[folder].Name))
			}
		}
		return nil
	})
}
