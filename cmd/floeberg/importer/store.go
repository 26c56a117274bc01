package importer

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// carryOut makes the changes for an item that the first pass has accepted.
func (i *Import) carryOut(ctx context.Context, it *Item) error {
	if err := i.markImported(ctx, it); err != nil {
		return err
	}
	switch {
	case i.Fence && it.file != "":
		return i.move(ctx, it)
	case it.Status == Present:
		return i.addFolders(ctx, it)
	}
	e, err := i.Source.load(ctx, it) // reload, because the first pass may have run minutes ago
	if err != nil {
		return ofSource(err)
	}
	if e.file != it.file || e.unconvertible != nil {
		if err := i.examine(ctx, it, e); err != nil || it.Status != Importable {
			return err
		}
	}
	return i.store(ctx, it, e)
}

// markImported sets the "imported" flag on a table if a client has registered the table without the flag. A purge of a flagged table does not
// delete the source's files.
func (i *Import) markImported(ctx context.Context, it *Item) error {
	if it.Status != Present || it.Kind != client.KindTable {
		return nil
	}
	origin, err := i.origin(ctx, it)
	if err != nil || !origin.Unmarked {
		return err
	}
	return repeat(func() error {
		return i.Target.ImportTable(ctx, it.Name, origin.MetadataLocation, origin.MetadataLocation, nil)
	})
}

// store adds an item to the warehouse. If the warehouse already has the item, store replaces it, but only if the warehouse's version is still
// the one that the import examined.
func (i *Import) store(ctx context.Context, it *Item, e *entry) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	labeled := len(labelSet(e.labels)) > 0
	if labeled || it.here != "" {
		ctx = context.WithoutCancel(ctx) // an interruption must not leave the item removed, or without its labels
	}
	if failed := repeat(func() error { return i.create(ctx, it, e) }); failed != nil {
		if err := i.checkStored(ctx, it, e, failed); err != nil {
			return err
		}
	}
	if it.here != "" {
		it.Status, it.Reason = Updated, ""
	}
	if labeled {
		return i.labelNew(ctx, it, e)
	}
	return nil
}

// checkStored checks whether a failed attempt to store an item took effect anyway. If the warehouse has the source's version,
// checkStored continues by adding the item's directories. Otherwise it returns an error.
func (i *Import) checkStored(ctx context.Context, it *Item, e *entry, failed error) error {
	have, err := client.Load[metadata](ctx, i.Target, it.Kind, it.Name)
	switch {
	case err != nil && !client.IsNotFound(err):
		return err
	case err != nil, have.MetadataLocation == it.here:
		return failed
	case !descendsFrom(have, e.file) && (e.file != "" || !isAsCreated(have)):
		return &itemError{Skipped, "it was changed both here and at the source, here during the move"}
	}
	return i.addFolders(ctx, it)
}

// create registers an item, or creates a view if the source has no metadata file for it.
func (i *Import) create(ctx context.Context, it *Item, e *entry) error {
	if it.Kind == client.KindView && it.here != "" {
		// Remove the old view first. If it has changed meanwhile, it is not removed, and the next request fails with a
		// name conflict.
		if err := i.Target.RemoveAt(ctx, it.Kind, it.Name, it.here); err != nil && !client.IsNotFound(err) {
			return err
		}
	}
	if e.file == "" {
		it.Status = Created
		return i.createView(ctx, it, e.metadata)
	}
	it.Status = Registered
	if it.Kind != client.KindTable {
		return i.Target.Register(ctx, it.Kind, it.Name, e.file, false)
	}
	req := management.RegisterTable{MetadataLocation: e.file, AddFolders: i.foldersToAdd(it), Fenced: &it.Fenced}
	return i.Target.ImportTableWith(ctx, it.Name, req, it.here)
}

func (i *Import) createView(ctx context.Context, it *Item, raw json.RawMessage) error {
	var view struct {
		Properties map[string]string `json:"properties"`
		VersionID  any               `json:"current-version-id"`
		Versions   []map[string]any  `json:"versions"`
		Schemas    []map[string]any  `json:"schemas"`
	}
	if err := json.Unmarshal(raw, &view); err != nil {
		return err
	}
	i.omitUnknown(client.KindView, it.Name, view.Properties)
	for _, version := range view.Versions {
		for _, schema := range view.Schemas {
			if version["version-id"] == view.VersionID && schema["schema-id"] == version["schema-id"] {
				if version["timestamp-ms"] == nil {
					version["timestamp-ms"] = time.Now().UnixMilli()
				}
				if summary, ok := version["summary"].(map[string]any); ok {
					summary[createdByImport] = "true"
				}
				namespace, last := it.Name.Split()
				body := map[string]any{"name": last, "schema": schema, "view-version": version, "properties": view.Properties}
				return i.Target.PostCatalog(ctx, body, namespace, "views")
			}
		}
	}
	return errors.New("its metadata has no current version")
}

// maxAttempts limits the attempts at a change while its outcome is unknown.
const maxAttempts = 4

// repeat retries an idempotent change until its outcome is known.
func repeat(change func() error) (err error) {
	for range maxAttempts {
		if err = change(); err == nil || isRefusal(err) {
			break
		}
	}
	return err
}

// isRefusal reports whether a server has refused a request permanently.
func isRefusal(err error) bool {
	var refusal *client.Error
	return errors.As(err, &refusal) && refusal.Status < http.StatusInternalServerError
}
