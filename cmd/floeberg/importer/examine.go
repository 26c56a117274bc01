package importer

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/api/client"
)

// plan checks whether an item can be imported. It runs in the import's first pass.
func (i *Import) plan(ctx context.Context, it *Item) (err error) {
	e := it.listed
	if e == nil {
		if e, err = i.Source.load(ctx, it); err != nil {
			return ofSource(err)
		}
	}
	if err := i.examine(ctx, it, e); err != nil || !i.Fence || it.Kind != client.KindTable {
		return err
	}
	return i.checkMayAdopt(ctx, it)
}

// examine compares a source entry with the warehouse, and sets the item's status to Importable or Present. It returns
// an error if the item can't be imported.
func (i *Import) examine(ctx context.Context, it *Item, e *entry) error {
	it.Status, it.Reason, it.Fenced, it.file, it.here = Importable, "", e.fenced, e.file, ""
	if e.file == "" && (it.Kind == client.KindTable || e.metadata == nil && e.unconvertible == nil) {
		return &itemError{Skipped, "the source names no metadata file"}
	}
	if err := i.checkMovedHere(e); err != nil {
		return skipped(err)
	}
	have, err := client.Load[metadata](ctx, i.Target, it.Kind, it.Name)
	switch {
	case err == nil:
		it.Status, it.here = Present, have.MetadataLocation
		it.keepsFiles = have.Metadata.keepsFiles()
		return i.examinePresent(ctx, it, e, have)
	case client.IsNotFound(err):
		return i.examineNew(ctx, it, e)
	}
	return err
}

// onlyCurrent is the Reason for a view that is recreated because it can't be registered.
const onlyCurrent = "created from its current version: the source names no metadata file"

func (i *Import) examineNew(ctx context.Context, it *Item, e *entry) error {
	if e.unconvertible != nil {
		return skipped(e.unconvertible)
	}
	if len(labelSet(e.labels)) > 0 {
		if err := i.checkMayLabel(ctx, it); err != nil {
			return err
		}
	}
	if e.file == "" {
		if it.Reason = onlyCurrent; i.isMetastore() {
			it.Reason = "" // Trino's views have no earlier versions
		}
	} else if err := i.checkLocations(it, e); err != nil && (i.DryRun || it.here != "") { // otherwise the node will report the reason
		return skipped(err)
	}
	if it.Kind == client.KindTable {
		raw, err := i.preview(ctx, it, it.here != "")
		if err != nil {
			return err
		}
		return i.checkNotDropped(ctx, it, raw)
	}
	if _, err := client.Load[struct{}](ctx, i.Target, client.KindTable, it.Name); err == nil {
		return &itemError{Skipped, "the name is taken by a table"}
	}
	return nil
}

func (i *Import) examinePresent(ctx context.Context, it *Item, e *entry, have *loaded) (err error) {
	switch it.Reason, err = i.relate(ctx, it, e, have); {
	case errors.Is(err, errBehind):
		return i.examineBehind(ctx, it, e, have)
	case err != nil:
		return err
	}
	if err := i.completeLabels(ctx, it, e, have); err != nil || it.Status != Present || it.Kind != client.KindTable {
		return err
	}
	return i.locatePresent(ctx, it)
}

// examineBehind handles an item that is newer at the source than in the warehouse. It checks that the source's version can replace the
// warehouse's version.
func (i *Import) examineBehind(ctx context.Context, it *Item, e *entry, have *loaded) error {
	it.Status, it.Reason = Importable, errBehind.Error()
	if len(labelsMissing(have.Labels, e.labels)) > 0 { // The source's labels must not overwrite those that were set here.
		if err := i.completeLabels(ctx, it, e, have); err != nil || it.Status == Skipped {
			return err
		}
	}
	return i.examineNew(ctx, it, e)
}
