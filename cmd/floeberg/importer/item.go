package importer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

// importItem sets the item's status. It returns an error only if the import can't go on.
func (i *Import) importItem(ctx context.Context, it *Item) error {
	doc, err := client.Load[json.RawMessage](ctx, i.Source, it.Kind, it.Name)
	if err != nil {
		return i.skip(ctx, it, i.Source, err)
	}
	source := &loaded{MetadataLocation: doc.MetadataLocation, Labels: doc.Labels}
	if err := json.Unmarshal(doc.Metadata, &source.Metadata); err != nil {
		return i.skip(ctx, it, i.Source, err)
	}
	if doc.MetadataLocation == "" && it.Kind == client.KindTable {
		it.Status, it.Reason = Skipped, "the source names no metadata file"
		return nil
	}
	if err := i.adopt(ctx, it, doc, source); err != nil {
		return i.skip(ctx, it, i.Target, err)
	}
	return nil
}

// adopt adds an item to the warehouse, or compares it with the one that is there. It returns the
// errors of the cluster.
func (i *Import) adopt(ctx context.Context, it *Item, doc *client.Document[json.RawMessage], source *loaded) error {
	var have *loaded
	exists := func() (err error) {
		have, err = client.Load[metadata](ctx, i.Target, it.Kind, it.Name)
		return err
	}
	err := exists()
	if err == nil {
		it.Status = Present
		if it.Reason, err = compare(it.Kind, source, have); it.skipFor(err) {
			return nil
		}
		return i.completeLabels(ctx, it, source, have)
	}
	if !client.IsNotFound(err) {
		return err
	}
	labeled := len(labelSet(source.Labels)) > 0
	if labeled {
		if err := i.checkMayLabel(ctx, it); err != nil {
			return err
		}
	}
	if i.DryRun {
		it.Status = Importable
		it.skipFor(i.check(ctx, it, doc))
		return nil
	}
	if labeled {
		if err := ctx.Err(); err != nil {
			return err
		}
		ctx = context.WithoutCancel(ctx) // an interruption must not leave the item without its labels
	}
	if err := ensure(exists, func() error { return i.create(ctx, it, doc) }); err != nil {
		return err
	}
	if have != nil { // the request failed, so this may be another item of that name
		if _, err := compare(it.Kind, source, have); it.skipFor(err) {
			return nil
		}
	}
	if labeled {
		return i.labelNew(ctx, it, source)
	}
	return nil
}

// skipFor skips the item if there is an obstacle, and reports whether there is one.
func (i *Item) skipFor(obstacle error) bool {
	if obstacle != nil {
		i.Status, i.Reason = Skipped, obstacle.Error()
	}
	return obstacle != nil
}

// onlyCurrent is the note at a view that can't be registered.
const onlyCurrent = "created from its current version: the source names no metadata file"

// create registers an item, or creates a view of which the source has no metadata file.
func (i *Import) create(ctx context.Context, it *Item, doc *client.Document[json.RawMessage]) error {
	if doc.MetadataLocation != "" {
		it.Status = Registered
		return i.Target.Register(ctx, it.Kind, it.Name, doc.MetadataLocation, false)
	}
	it.Status, it.Reason = Created, onlyCurrent
	var view struct {
		Properties map[string]string `json:"properties"`
		VersionID  any               `json:"current-version-id"`
		Versions   []map[string]any  `json:"versions"`
		Schemas    []map[string]any  `json:"schemas"`
	}
	if err := json.Unmarshal(doc.Metadata, &view); err != nil {
		return err
	}
	for _, version := range view.Versions {
		for _, schema := range view.Schemas {
			if version["version-id"] == view.VersionID && schema["schema-id"] == version["schema-id"] {
				namespace, last := it.Name.Split()
				body := map[string]any{"name": last, "schema": schema, "view-version": version, "properties": view.Properties}
				return i.Target.PostCatalog(ctx, body, namespace, "views")
			}
		}
	}
	return errors.New("its metadata has no current version")
}

// check returns an error if an item can't be registered, as far as its metadata shows it.
func (i *Import) check(ctx context.Context, it *Item, doc *client.Document[json.RawMessage]) error {
	other := client.KindView
	if it.Kind == client.KindView {
		other = client.KindTable
	}
	if _, err := client.Load[metadata](ctx, i.Target, other, it.Name); err == nil {
		return fmt.Errorf("the name is taken by a %s", other)
	}
	if doc.MetadataLocation == "" {
		it.Reason = onlyCurrent
		return nil
	}
	var named []iceberg.NamedLocation
	if it.Kind == client.KindTable {
		table, err := iceberg.ParseTable(doc.Metadata)
		if err == nil {
			named, err = table.Locations()
		}
		if err != nil {
			return err
		}
	}
	for _, n := range append(named, iceberg.NamedLocation{Field: "metadata-location", Location: doc.MetadataLocation}) {
		if err := i.checkLocation(n.Location); err != nil {
			return fmt.Errorf("%s: %w", n.Field, err)
		}
	}
	return nil
}

// checkLocation returns an error if a location is outside of the warehouse.
func (i *Import) checkLocation(location string) error {
	canonical, err := storage.CanonicalFile(location)
	if err == nil && !slices.ContainsFunc(i.Roots, func(root string) bool { return root != canonical && storage.Within(root, canonical) }) {
		err = fmt.Errorf("%s is outside of the warehouse", location)
	}
	return err
}

// maxAttempts limits how often a change with an unknown outcome is made.
const maxAttempts = 4

// ensure makes a change. If that fails, it looks for the result. If the outcome is unknown, because
// a node was lost, it repeats the change if there is no result.
func ensure(exists, change func() error) error {
	for attempt := 1; ; attempt++ {
		failed := change()
		if failed == nil {
			return nil
		}
		err := exists()
		if !client.IsNotFound(err) {
			return err
		}
		if attempt == maxAttempts || isRefusal(failed) {
			return failed
		}
	}
}

// isRefusal reports whether a server has refused a request for good.
func isRefusal(err error) bool {
	var refusal *client.Error
	return errors.As(err, &refusal) && refusal.Status < http.StatusInternalServerError
}
