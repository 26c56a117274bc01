package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
)

// guardedPass runs the import's second pass, which changes the items. A guard prevents the metastore from dropping an item (see
// hive.Client.Guard). guardedPass guards the items before it fences them, so that an interruption leaves no fenced item unguarded. After the
// pass, only the fenced items stay guarded.
func (i *Import) guardedPass(ctx context.Context, step func(context.Context, *Item) error) error {
	const what = "tables and views"
	moving := i.movingByDatabase()
	databases := slices.Sorted(maps.Keys(moving))
	if i.Unfence {
		if err := i.listLeftBehind(ctx, databases); err != nil {
			return err
		}
	}
	if i.DryRun || !i.Fence && !i.Unfence {
		return i.pass(ctx, what, step)
	}
	for _, database := range databases {
		if len(moving[database]) == 0 {
			continue
		}
		// If the metastore refuses the guard, warn and continue. A fence without a guard still stops all commits.
		if err := i.guard(ctx, database, moving[database]); hive.IsRefusal(err) {
			i.warn(database + ": " + err.Error())
		} else if err != nil {
			return err
		}
	}
	if err := i.pass(ctx, what, step); err != nil {
		return err
	}
	for _, database := range databases {
		if err := i.guard(ctx, database, nil); hive.IsRefusal(err) {
			i.add(&Item{Kind: client.KindNamespace, Name: client.Name{database}, Status: Skipped, Reason: err.Error()})
		} else if err != nil {
			return err
		}
	}
	return nil
}

// guard prevents the metastore from dropping a database's fenced entries, and the entries named in the map "moving". If that map is nil, guard
// also converts all sealed fences to the current form. A sealed fence is a fence from release 0.4. guard converts even the fences of skipped
// tables, because a single sealed fence breaks the listing of the database.
func (i *Import) guard(ctx context.Context, database string, moving map[string]bool) error {
	names, err := i.metastore().TableNames(ctx, database)
	if err != nil {
		return err
	}
	var guarded []string
	for t, err := range i.metastore().Tables(ctx, database, names) {
		if err == nil && t.Sealed && moving == nil {
			_, err = i.metastore().Fence(ctx, database, t.Name, t.MovedTo)
		}
		if err != nil {
			return err
		}
		if t.Fenced || moving[t.Name] {
			guarded = append(guarded, t.Name)
		}
	}
	switch err := i.metastore().Guard(ctx, database, guarded); {
	case hive.IsRefusal(err):
		return i.guardRefused(database, err)
	case !errors.Is(err, hive.ErrNoGuards):
		return err
	case len(guarded) > 0:
		i.warn("Hive 2 can still drop fenced tables. Never run DROP DATABASE CASCADE or DROP TABLE PURGE on them there: both can DELETE their files")
	}
	return nil
}

// movingByDatabase returns the names of the items that are to be fenced, for each database with Iceberg tables or views.
func (i *Import) movingByDatabase() map[string]map[string]bool {
	moving := map[string]map[string]bool{}
	for _, it := range i.items {
		if it.listed == nil {
			continue
		}
		if moving[it.Name[0]] == nil {
			moving[it.Name[0]] = map[string]bool{}
		}
		if it.isWanted() {
			moving[it.Name[0]][it.Name[1]] = true
		}
	}
	return moving
}

func (i *Import) guardRefused(database string, refusal error) error {
	effect := "the metastore can still DROP its fenced tables, and their files with them"
	if i.Unfence {
		effect = "the metastore may refuse to drop its returned tables"
	}
	return fmt.Errorf("%s, because the view %s.%s could not be written: %w. Create the database %[2]s there with a LOCATION of its own (in Hive 4 also a MANAGEDLOCATION), "+
		"allow the import to change its views, and repeat the command", effect, hive.GuardDatabase, database, refusal)
}
