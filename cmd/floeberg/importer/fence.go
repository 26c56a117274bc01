package importer

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
)

// A move has three steps: fence the table in the metastore, register the metadata file that the fence returns, and adopt the
// table for maintenance. Each step is idempotent, so the next run completes a move that was interrupted.

func (i *Import) isMetastore() bool {
	_, ok := i.Source.(metastoreSource)
	return ok
}

func (i *Import) metastore() *hive.Client { return i.Source.(metastoreSource).Client }

// destination returns the suffix of the fence message. The suffix names the warehouse to which the table has moved. It uses the
// warehouse's storage root, because a cluster has many addresses.
func (i *Import) destination() string { return fmt.Sprintf(" (warehouse in %s)", i.Warehouse.Root) }

// checkMovedHere returns an error for an entry that was moved to another warehouse.
func (i *Import) checkMovedHere(e *entry) error {
	if e.fenced && !strings.HasSuffix(e.movedTo, i.destination()) {
		return fmt.Errorf("it was moved to another warehouse, at %s: import it from there, or use --unfence there", e.movedTo)
	}
	return nil
}

// adopt declares to the cluster that no other catalog uses a table, so that maintenance may run on the table. The result needed is false if
// the table did not need this declaration.
func (i *Import) adopt(ctx context.Context, it *Item, dryRun bool) (needed bool, err error) {
	err = repeat(func() error {
		adoption, err := client.Send(ctx, i.Target, management.OpAdoptTable.Of(it.Name), management.AdoptTable{DryRun: dryRun})
		needed = err == nil && adoption.Needed
		return err
	})
	return needed, err
}

// checkMayAdopt returns an error if the cluster would refuse to adopt the table. Adoption is the last step of a move. checkMayAdopt also
// returns an error if a node may be too old to support conditional requests. A conditional request succeeds only if the table still has the
// metadata file that the request names.
func (i *Import) checkMayAdopt(ctx context.Context, it *Item) error {
	if _, err := i.adopt(ctx, it, true); err != nil && client.MissingKind(err) == "" {
		return fmt.Errorf("it can't be adopted for maintenance: %w", err)
	}
	return nil
}

// wasFenced reports whether the item had a fence before this import.
func (i *Item) wasFenced() bool { return i.listed != nil && i.listed.fenced }

// hasMoved reports whether an earlier import has completed the item's move to this warehouse, and the item has received commits
// since. Adoption alone does not show that the move is complete, because a user may have adopted the table before it was fenced.
func (i *Import) hasMoved(ctx context.Context, it *Item, e *entry, have *loaded) bool {
	if !it.wasFenced() || !isLater(have.MetadataLocation, e.file) {
		return false
	}
	if it.Kind == client.KindView {
		return true
	}
	needed, err := i.adopt(ctx, it, true)
	return err == nil && !needed
}

// holdBack applies only if Fence is set. If clients could not read a table's files through the warehouse, holdBack skips the table. Fencing
// such a table would make it unreadable in both catalogs.
func (i *Import) holdBack() {
	for _, it := range i.items {
		if problem := i.unreadable(it); i.Fence && !it.Fenced && it.isWanted() && problem != "" {
			it.Status, it.Reason = Skipped, "it is not fenced, because clients could not read it here: "+problem
		}
	}
}

// move fences an item in the metastore, and imports its final version into the warehouse.
func (i *Import) move(ctx context.Context, it *Item) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // an interruption must not leave the item in neither catalog
	wasFenced := it.Fenced
	it.inTransit = true
	t, err := i.metastore().Fence(ctx, it.Name[0], it.Name[1], i.Target.Addresses()[0]+i.destination())
	if err != nil {
		return i.fenceFailed(ctx, it, err)
	}
	e := entryOf(t)
	switch err := i.arrive(ctx, it, e, wasFenced); {
	case err == nil:
		it.inTransit = false
	case wasFenced, i.checkMovedHere(e) != nil, errors.Is(err, errUnknownOutcome):
		return err
	default:
		return i.liftFence(ctx, it, err)
	}
	if it.Kind != client.KindTable {
		return nil
	}
	if it.Status == Present {
		err = i.addFolders(ctx, it)
	}
	if err == nil {
		err = i.takeOver(ctx, it)
	}
	if err != nil {
		return fmt.Errorf("it is here, but its move is not complete: %w", err)
	}
	return nil
}

// takeOver lets a fenced table take commits. It adopts the table, unless a table that stays at the source has files in its directories.
func (i *Import) takeOver(ctx context.Context, it *Item) error {
	if it.neighbour == nil {
		_, err := i.adopt(ctx, it, false)
		return err
	}
	origin, err := i.origin(ctx, it)
	if err != nil || !origin.Unfenced {
		return err
	}
	req := management.RegisterTable{MetadataLocation: origin.MetadataLocation, Fenced: new(true)}
	return repeat(func() error { return i.Target.ImportTableWith(ctx, it.Name, req, origin.MetadataLocation) })
}

// warnOfMaintenance warns that fenced tables may lose their old snapshots, if Fence is set and the warehouse has
// maintenance on.
func (i *Import) warnOfMaintenance() {
	if parts := i.Warehouse.Maintenance; i.Fence && parts != "" && parts != "off" {
		i.warn(cli.NamespaceExpiryWarning("in warehouse "+i.Warehouse.Name, "a fenced", i.Warehouse.Name))
	}
}

// errUnknownOutcome marks the error of a register request that may have taken effect, or may still take effect. After such an error, the fence
// must not be lifted.
var errUnknownOutcome = errors.New("it may be missing here")

// arrive brings the warehouse up to date with a fenced metastore entry, so that no commit is missing.
func (i *Import) arrive(ctx context.Context, it *Item, e *entry, wasFenced bool) (err error) {
	// A commit may have landed in either catalog since the first pass.
	if it.Fenced = true; e.file != it.file || it.here != "" {
		if err := i.examine(ctx, it, e); err != nil {
			return err
		}
	}
	switch problem := i.unreadable(it); {
	case problem != "" && !wasFenced:
		return &itemError{Skipped, "clients could not read it here: " + problem}
	case it.Status == Present:
		return nil
	case i.checkMovedHere(e) != nil:
		return skipped(i.checkMovedHere(e))
	}
	err = i.store(ctx, it, e)
	if _, certain := errors.AsType[*itemError](err); err != nil && !certain && !isRefusal(err) {
		return fmt.Errorf("%w: %w", errUnknownOutcome, err)
	}
	return err
}

// fenceFailed handles a failed attempt to fence an item. It reads the entry again, because the metastore may have set
// the fence despite the error.
func (i *Import) fenceFailed(ctx context.Context, it *Item, failed error) error {
	switch t, err := i.metastore().Table(ctx, it.Name[0], it.Name[1]); {
	case errors.Is(err, hive.ErrNotFound):
		it.Fenced, it.inTransit = false, false
	case err != nil:
		return sourceFailure{failed}
	default:
		it.Fenced, it.inTransit = t.Fenced, t.Fenced
	}
	return ofMetastore(failed)
}

// liftFence gives an item back to the metastore after the warehouse has refused it.
func (i *Import) liftFence(ctx context.Context, it *Item, refusal error) error {
	// Keep the fence if the table may be in the warehouse after all: an earlier attempt may have succeeded before the refusal.
	switch have, err := client.Load[metadata](ctx, i.Target, it.Kind, it.Name); {
	case err == nil && descendsFrom(have, it.file), err != nil && !client.IsNotFound(err):
		return refusal
	}
	if _, err := i.metastore().Unfence(ctx, it.Name[0], it.Name[1]); err != nil {
		return fmt.Errorf("%w; the fence could not be lifted: %w", refusal, ofMetastore(err))
	}
	it.Fenced, it.inTransit = false, false
	return fmt.Errorf("%w; its fence was lifted again", refusal)
}

// withTransit extends a fatal error with the names of the items that may be fenced in the metastore, but missing from the warehouse.
func (i *Import) withTransit(err error) error {
	var names []string
	for _, it := range i.items {
		if it.inTransit || it.Fenced && it.Status == Importable {
			names = append(names, it.Name.String())
		}
	}
	if len(names) == 0 {
		return err
	}
	return fmt.Errorf("%w; these may be FENCED in the metastore and missing here: %s", err, strings.Join(names, ", "))
}
