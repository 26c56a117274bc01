package importer

import (
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// Returning an item to the metastore has three steps. First, save the item's current metadata file in the fenced entry. Second,
// remove the item from the warehouse, but only if that file is still current. Third, lift the fence. With this order, the two
// catalogs never both accept commits, and one of them always has the latest commit.

// maxReturns limits the attempts to return an item to the metastore while writers are still committing to it.
const maxReturns = 20

// unfence gives an item back to the metastore.
func (i *Import) unfence(ctx context.Context, it *Item) error {
	if !it.wasFenced() {
		return &itemError{Omitted, "it has no fence, so it stays as it is in both catalogs"}
	}
	if err := i.checkMovedHere(it.listed); err != nil {
		return skipped(err)
	}
	have, err := i.planReturn(ctx, it)
	if it.Status = Returnable; err != nil || i.DryRun {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // an interruption must not leave the item in neither catalog
	if have != nil {
		if err := i.handOver(ctx, it, have); err != nil {
			return err
		}
	}
	it.inTransit = true
	if _, err := i.metastore().Unfence(ctx, it.Name[0], it.Name[1]); err != nil {
		return fmt.Errorf("it is no longer here, and still FENCED in the metastore; repeat the command: %w", ofMetastore(err))
	}
	it.Status, it.Fenced, it.inTransit = Returned, false, false
	return nil
}

// planReturn sets it.file to the metadata file that the metastore's entry will point to. It returns the item as loaded
// from the warehouse, or nil if it is missing there.
func (i *Import) planReturn(ctx context.Context, it *Item) (*loaded, error) {
	it.file = it.listed.file
	have, err := client.Load[metadata](ctx, i.Target, it.Kind, it.Name)
	if client.IsNotFound(err) {
		return nil, i.checkRemoved(ctx, it)
	} else if err != nil {
		return nil, err
	}
	it.here = have.MetadataLocation
	relocated := path.Dir(it.here) != path.Dir(it.file)
	if it.Kind == client.KindTable {
		err = i.chooseVersion(ctx, it, have)
	} else if origin, failed := i.origin(ctx, it); failed != nil {
		return nil, failed
	} else if !origin.Unchanged || relocated || isLater(it.here, it.file) {
		it.file = it.here
	}
	if relocated && it.file == it.here {
		it.remark(fmt.Sprintf("it is now in %s, to which the metastore's clients need access; it replaces %s", have.Metadata.Location, it.listed.file))
	}
	return have, err
}

func isLater(file, other string) bool {
	return iceberg.MetadataVersion(file) > iceberg.MetadataVersion(other)
}

// checkRemoved checks why a table is missing from the warehouse. If the cause may be an interrupted --unfence, checkRemoved returns nil. If it
// finds another cause, such as a drop or a rename, it returns an error.
func (i *Import) checkRemoved(ctx context.Context, it *Item) error {
	if it.Kind == client.KindView {
		it.remark("it was no longer here: if you have dropped or renamed it, do the same in the metastore")
		return nil
	}
	raw, err := i.preview(ctx, it, false)
	if err != nil {
		return fmt.Errorf("it may have been renamed or purged here; give it this name again, or leave it out with --exclude: %w", err)
	}
	if it.fileLocations != nil && it.fileLocations.Unreadable != "" {
		return &itemError{Skipped, "its version in the metastore can no longer be read: " + it.fileLocations.Unreadable}
	}
	return i.checkNotDropped(ctx, it, raw)
}

// chooseVersion decides which metadata file the metastore's entry will point to. It prefers the warehouse's version, even if the table was
// rebuilt there. The exception is an interrupted move, after which the warehouse's version may lack the metastore's last commits.
func (i *Import) chooseVersion(ctx context.Context, it *Item, have *loaded) error {
	unadopted, err := i.adopt(ctx, it, true)
	if err != nil {
		return err
	}
	var verified management.Verification
	if err := i.Target.Verify(ctx, it.Name, &verified); err != nil {
		return err
	}
	if !descendsFrom(have, it.file) {
		raw, err := i.preview(ctx, it, true) // This is refused if the table was replaced or cleaned up in the warehouse.
		if err != nil && (!isRefusal(err) || client.IsForbidden(err)) {
			return err
		}
		old, err := it.listed.document(raw)
		sameTable := err == nil && strings.EqualFold(old.Metadata.TableUUID, have.Metadata.TableUUID)
		lacksCommits := sameTable && (!isLater(it.here, it.file) || shareFile(&old.Metadata, &have.Metadata))
		trialCopy := unadopted && old.Metadata.UpdatedMs >= have.Metadata.UpdatedMs // If the warehouse's table is newer, someone registered it by hand.
		switch {
		case (lacksCommits || trialCopy) && verified.AsRegistered:
			it.remark("the metastore keeps its own version; the unchanged copy here was " + it.here)
			return nil
		case lacksCommits:
			return &itemError{Skipped, "it lacks commits of the metastore: copy the rows that were written here, run floeberg table register --overwrite with " + it.file + ", and repeat the command"}
		case unadopted:
			return &itemError{Skipped, "it may lack commits of the metastore: run floeberg table register --overwrite with " + it.file +
				" to return that version, or floeberg table maintain --adopt to return this one, and repeat the command"}
		}
	}
	if verified.Problem != nil || len(verified.Differences) > 0 {
		return &itemError{Skipped, "its metadata file is unreadable or differs from the catalog: run floeberg table verify"}
	}
	it.file = it.here
	return i.checkBorrowed(ctx, verified.OutsideFolders)
}

// checkBorrowed checks a table that is about to return to the metastore. It returns an error if this table has files in the directory of
// another table. After the return, maintenance or a purge of the other table could delete those files.
func (i *Import) checkBorrowed(ctx context.Context, outside []management.OutsideFolder) error {
	if len(outside) == 0 {
		return nil
	}
	dropped, err := i.listDropped(ctx)
	for _, f := range outside {
		for _, d := range dropped {
			if d.Purge != "none" && strings.HasPrefix(f.Location+"/", d.Location+"/") {
				f.Obstacle = client.Name(d.Path).String() + " waits for its purge"
			}
		}
		if f.Obstacle != "" && !f.OutsideWarehouse {
			return &itemError{Skipped, fmt.Sprintf("it has files in %s, which this catalog could delete later (%s): first return their table, or rewrite this one", f.Location, f.Obstacle)}
		}
	}
	return err
}

// handOver saves the item's last metadata file in the metastore, and removes the item from the warehouse without
// deleting its files.
func (i *Import) handOver(ctx context.Context, it *Item, have *loaded) error {
	for range maxReturns {
		if err := i.metastore().SetReturn(ctx, it.Name[0], it.Name[1], it.file, have.Metadata.Location); err != nil {
			return ofMetastore(err)
		}
		err := repeat(func() error { return i.Target.RemoveAt(ctx, it.Kind, it.Name, it.here) })
		if it.inTransit = !isRefusal(err); !client.IsNotFound(err) {
			return err
		}
		if have, err = client.Load[metadata](ctx, i.Target, it.Kind, it.Name); client.IsNotFound(err) {
			// An earlier attempt has removed the item, or another client has removed or renamed it.
			return &itemError{Skipped, "it is no longer here under this name, and still FENCED in the metastore; repeat the command"}
		} else if err != nil {
			return err
		}
		if it.file != it.here { // The new commit is based on a version that lacks the metastore's commits.
			break
		}
		it.file, it.here = have.MetadataLocation, have.MetadataLocation
	}
	return &itemError{Skipped, "it keeps changing here: stop its writers, and repeat the command"}
}

// listLeftBehind adds an Omitted item for each table and view of the given databases that exists in the warehouse but
// not in the metastore.
func (i *Import) listLeftBehind(ctx context.Context, databases []string) error {
	known := map[string]client.Kind{}
	for _, it := range i.items {
		known[it.Name.String()] = it.Kind
	}
	nextStep := map[client.Kind]string{
		client.KindTable: "run floeberg table unregister, and register its metadata file in the metastore",
		client.KindView:  "create it again in the metastore",
	}
	for _, database := range databases {
		for _, kind := range []client.Kind{client.KindTable, client.KindView} {
			for name, err := range i.Target.Entries(ctx, kind, []string{database}) {
				if err != nil && !client.IsNotFound(err) {
					return err
				}
				if err == nil && known[name.String()] != kind {
					i.add(&Item{Kind: kind, Name: name, Status: Omitted, Reason: "it stays here, because the metastore lacks this name. If it is new, " + nextStep[kind]})
				}
			}
		}
	}
	return nil
}
