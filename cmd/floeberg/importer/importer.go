// Package importer registers the tables and views of another catalog in a warehouse of this cluster.
//
// An import makes two passes: it first examines all items, and then changes them. The reason is that if two tables share a
// directory, both must be skipped. An import keeps no metadata between the passes, and no state between runs. After an
// interruption, the next import reads the two catalogs to find out how far the previous import got.
package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/inherit"
)

// tablesAtOnce is the number of tables that are imported at the same time.
const tablesAtOnce = 8

// Status is the result for an item.
type Status string

// The possible statuses of an item.
const (
	Importable Status = "importable" // a dry run found that the item can be imported
	Registered Status = "registered"
	Created    Status = "created"    // the view was created, because it has no metadata file to register
	Present    Status = "present"    // the item was already in the warehouse
	Updated    Status = "updated"    // the item has replaced an earlier version in the warehouse
	Unreadable Status = "unreadable" // the warehouse has the table, but clients get no access to some of its files
	Skipped    Status = "skipped"
	Omitted    Status = "omitted"    // the item is not an Iceberg table or view, or the user has excluded it
	Gone       Status = "gone"       // the source dropped the item during the import
	Absent     Status = "absent"     // the warehouse keeps an imported object that the source does not list
	Removable  Status = "removable"  // a dry run found that the item would be removed
	Removed    Status = "removed"    // the item was removed, because the source has dropped or renamed it
	Returnable Status = "returnable" // a dry run with Unfence found that the item can be returned
	Returned   Status = "returned"   // the item is back in the metastore, and no longer in the warehouse
)

// Item is a table or a view of the source, or a namespace that can't be imported.
type Item struct {
	Kind   client.Kind
	Name   client.Name
	Status Status
	Reason string
	// Fenced is true if the metastore's clients can no longer use the item.
	Fenced bool
	// OutsideFolders lists the directories that contain files of the table, but did not belong to the table before the import.
	OutsideFolders []string

	// listed is the item's entry from the source's listing. It is nil if the listing returns only names.
	listed *entry
	// The field "file" is the item's metadata file at the source. The field "here" is its metadata file in the warehouse, or "".
	file, here    string
	fileLocations *fileLocations
	// laterCommit is the table's last metadata file in the warehouse. It is set only if the table received commits
	// after its move, and was then dropped or unregistered.
	laterCommit string
	// folders are the table's location and its data paths, according to the metastore's entry.
	folders []string
	// rivals maps a directory to another table of the source that has files there.
	rivals map[string]*Item
	// neighbour is a table that remains in the source catalog and has files in this item's directories.
	neighbour *Item
	// lender is a table that remains in the source catalog and owns a directory that the import adds to this item.
	lender *Item
	// keepsFiles is true if the table has gc.enabled=false.
	keepsFiles bool
	// inTransit is true while the table may be fenced in the metastore and missing from the warehouse.
	inTransit bool
}

// Import copies the entries of a source catalog into a warehouse.
type Import struct {
	Source Source
	// Target is the client of the warehouse.
	Target *client.Client
	// Warehouse describes the target warehouse. Only its name is set if the caller lacks the permission ShowWarehouse.
	Warehouse management.Warehouse
	// Namespaces limits the import to these namespaces and their descendants. The default is all namespaces.
	Namespaces []client.Name
	// Exclude names the tables and views that must not be imported.
	Exclude []client.Name
	// DryRun reports the planned changes without making them.
	DryRun bool
	// AddFolders makes the import add directories to a table. If a table has files outside of its own directories, the import adds the
	// directories of those files.
	AddFolders bool
	// Fence blocks further commits through the metastore, which makes the migration final. Unfence returns the fenced
	// items to the metastore.
	Fence, Unfence bool
	// Progress is called after each step of a phase, one call at a time.
	Progress func(what string, done, total int)
	// Warn is called with each warning, one call at a time.
	Warn func(text string)

	mu     sync.Mutex
	items  []*Item
	absent []*Item // objects in the warehouse that the source lacks
	warned []string
	needed map[string]bool // locations that the warehouse lacks
	// dropped caches the dropped tables of the warehouse. It is loaded on first use.
	dropped struct {
		once   sync.Once
		byUUID map[string]management.Dropped
		err    error
	}
}

// Run imports all tables and views, and returns them. It returns an error if the source or the cluster no longer
// responds; the next run then continues.
func (i *Import) Run(ctx context.Context) ([]*Item, error) {
	if err := i.listAll(ctx); err != nil {
		return nil, err
	}
	if err := i.exclude(); err != nil {
		return nil, err
	}
	i.warnOfMaintenance()
	var err error
	if i.Unfence {
		err = i.guardedPass(ctx, i.unfence)
	} else if err = i.planAll(ctx); err == nil && !i.DryRun {
		err = i.guardedPass(ctx, i.carryOut)
	}
	if err != nil {
		return nil, resumable(i.withTransit(err))
	}
	for _, it := range i.items {
		i.conclude(it)
	}
	i.warnOfFolderRoot()
	return slices.Concat(i.items, i.absent), nil
}

// planAll examines each item, and then checks the directories of all tables for overlaps.
func (i *Import) planAll(ctx context.Context) error {
	if err := i.pass(ctx, "tables and views checked", i.plan); err != nil {
		return err
	}
	if err := i.followAbsent(ctx); err != nil {
		return err
	}
	others, err := i.listOthers(ctx)
	if err != nil {
		return err
	}
	all := slices.Concat(i.items, others)
	if err := i.locateStaying(ctx, all); err != nil {
		return err
	}
	separate(all)
	i.holdBack()
	return i.warnOfDatabases(ctx, all)
}

// resumable takes an error that has interrupted the import, and appends "repeat the command to continue". It returns nil if err is nil.
func resumable(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w (repeat the command to continue)", err)
}

// listAll creates the missing namespaces, and collects their tables and views.
func (i *Import) listAll(ctx context.Context) error {
	namespaces, err := i.Source.namespaces(ctx, i.Namespaces, i.warn)
	if err != nil {
		return err
	}
	slices.SortFunc(namespaces, slices.Compare[client.Name])
	namespaces = slices.CompactFunc(namespaces, slices.Equal[client.Name])
	err = eachWithProgress(ctx, i, "namespaces", namespaces, func(ctx context.Context, namespace client.Name) error {
		err := i.createNamespace(ctx, namespace)
		if err == nil {
			err = ofSource(i.list(ctx, namespace))
		}
		if err == nil {
			return nil
		}
		return i.settle(ctx, i.add(&Item{Kind: client.KindNamespace, Name: namespace}), err)
	})
	slices.SortFunc(i.items, byName)
	return resumable(err)
}

func byName(a, b *Item) int { return slices.Compare(a.Name, b.Name) }

func (i *Import) list(ctx context.Context, namespace client.Name) error {
	for it, err := range i.Source.items(ctx, namespace, i.warn) {
		if err != nil {
			return err
		}
		i.add(it)
	}
	return nil
}

func (i *Import) add(it *Item) *Item {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.items = append(i.items, it)
	return it
}

func (i *Import) warn(text string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !slices.Contains(i.warned, text) { // Each child of a missing namespace would repeat the warning.
		i.warned = append(i.warned, text)
		i.Warn(text)
	}
}

// exclude marks the items in Exclude as Omitted. An unknown name is an error, because otherwise a typo would import the table
// that the user wanted to exclude.
func (i *Import) exclude() error {
	for _, name := range i.Exclude {
		at := slices.IndexFunc(i.items, func(it *Item) bool { return slices.Equal(it.Name, name) })
		if at < 0 {
			return fmt.Errorf("--exclude: the import has no table or view %s; the dry run lists their names", name)
		}
		i.items[at].Status, i.items[at].Reason = Omitted, "it is excluded"
	}
	return nil
}

// pass calls step for each item that has no final status yet.
func (i *Import) pass(ctx context.Context, what string, step func(context.Context, *Item) error) error {
	return eachWithProgress(ctx, i, what, i.items, func(ctx context.Context, it *Item) error {
		if it.Status != "" && !it.isWanted() {
			return nil
		}
		return i.settle(ctx, it, step(ctx, it))
	})
}

// isWanted reports whether the item is already in the warehouse or can be imported.
func (i *Item) isWanted() bool { return i.Status == Importable || i.Status == Present }

func eachWithProgress[T any](ctx context.Context, i *Import, what string, all []T, do func(context.Context, T) error) error {
	done := 0
	return parallel.Each(ctx, parallel.AtOnce(tablesAtOnce), all, func(ctx context.Context, _ int, one T) error {
		if err := do(ctx, one); err != nil {
			return err
		}
		i.mu.Lock()
		defer i.mu.Unlock()
		done++
		i.Progress(what, done, len(all))
		return nil
	})
}

// settle records the error of a step as the item's result. It returns the error if the source or the cluster no longer
// responds: all further items would fail too.
func (i *Import) settle(ctx context.Context, it *Item, err error) error {
	if err == nil {
		return nil
	}
	it.Status, it.Reason = Skipped, err.Error()
	if o, ok := errors.AsType[*itemError](err); ok {
		it.Status = o.status
		return nil
	}
	if _, failed := errors.AsType[sourceFailure](err); failed || !stillResponds(ctx, i.Target, err) {
		return err
	}
	return nil
}

// remark adds a text to the item's reason.
func (i *Item) remark(text string) {
	i.Reason = strings.Trim(i.Reason+"; "+text, "; ")
}

// createNamespace creates a missing namespace and its parents, with the source's properties. A dry run creates nothing, but still warns about
// the properties that the import would omit.
func (i *Import) createNamespace(ctx context.Context, name client.Name) error {
	if i.Unfence || len(name) == 0 {
		return nil
	}
	if here, err := i.Target.Namespace(ctx, name); err == nil {
		i.warnOfSourceLocation(ctx, name, here["location"])
		return nil
	} else if !client.IsNotFound(err) {
		return err
	}
	if err := i.createNamespace(ctx, name[:len(name)-1]); err != nil {
		return err
	}
	properties, err := i.Source.properties(ctx, name)
	if err != nil {
		return ofSource(err)
	}
	delete(properties, "location") // Dropping the namespace at the source may delete its directory, including new tables.
	i.omitInherited(name, properties)
	i.omitUnknown(client.KindNamespace, name, properties)
	if i.DryRun {
		return nil
	}
	failed := repeat(func() error {
		return i.Target.PostCatalog(ctx, map[string]any{"namespace": name, "properties": properties}, nil)
	})
	if _, err := i.Target.Namespace(ctx, name); err != nil { // The namespace may have been created by an earlier attempt, or as the parent of a sibling.
		return cmp.Or(failed, err)
	}
	return nil
}

// omitUnknown removes the unknown floeberg.* properties, because a node refuses them in a create. They have no effect.
func (i *Import) omitUnknown(kind client.Kind, of client.Name, properties map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		if inherit.IsUnknown(name) {
			i.warn(fmt.Sprintf("%s %s: the unknown property %s=%q is not imported", kind, of, name, properties[name]))
			delete(properties, name)
		}
	}
}

// omitInherited removes the namespace properties that have no effect in other catalogs, but that tables would inherit
// in floeberg.
func (i *Import) omitInherited(namespace client.Name, properties map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		value := properties[name]
		if keepsFiles := name == inherit.GCEnabled && strings.EqualFold(value, "false"); inherit.IsNew(name) && !keepsFiles {
			delete(properties, name)
			i.warn(fmt.Sprintf("namespace %s: %s=%q is not imported, because its tables would inherit it. "+
				"To set it, use floeberg namespace update --property", namespace, name, value))
		} else if keepsFiles {
			i.warn(fmt.Sprintf("namespace %s has gc.enabled=false, so maintenance and purges free no space in its tables", namespace))
		}
	}
}
