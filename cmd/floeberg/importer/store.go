package importer

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/floeberg/floeberg/api/client"
)

// carryOut makes the changes for an item that the first pass has accepted.
func (i *Import) carryOut(ctx context.Context, it *Item) error {
	switch {
	case i.Fence && it.file != "":
		return i.move(ctx, it)
	case it.Status == Present:
		return i.addFolders(ctx, it)
	}
	e, err := i.Source.load(ctx, it) // the first pass may be minutes ago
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

// store adds an item to the warehouse.
func (i *Import) store(ctx context.Context, it *Item, e *entry) error {
	labeled := len(labelSet(e.labels)) > 0
	if labeled {
		if err := ctx.Err(); err != nil {
			return err
		}
		ctx = context.WithoutCancel(ctx) // an interruption must not leave the item without its labels
	}
	var have *loaded
	exists := func() (err error) {
		have, err = client.Load[metadata](ctx, i.Target, it.Kind, it.Name)
		return err
	}
	if err := ensure(exists, func() error { return i.create(ctx, it, e) }); err != nil {
		return err
	}
	if have != nil { // the request failed, so this may be another item of that name
		if _, err := i.relate(ctx, it, e, have); err != nil {
			return err
		}
		if err := i.addFolders(ctx, it); err != nil {
			return err
		}
	}
	if labeled {
		return i.labelNew(ctx, it, e)
	}
	return nil
}

// create registers an item, or creates a view of which the source has no metadata file.
func (i *Import) create(ctx context.Context, it *Item, e *entry) error {
	if e.file == "" {
		it.Status = Created
		return i.createView(ctx, it, e.metadata)
	}
	it.Status = Registered
	if folders := i.foldersToAdd(it); it.Kind == client.KindTable {
		if err := i.Target.ImportTable(ctx, it.Name, e.file, folders); !isUnknownRoute(err) || len(folders) > 0 {
			return err
		}
	}
	return i.Target.Register(ctx, it.Kind, it.Name, e.file, false)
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
	for _, version := range view.Versions {
		for _, schema := range view.Schemas {
			if version["version-id"] == view.VersionID && schema["schema-id"] == version["schema-id"] {
				if version["timestamp-ms"] == nil {
					version["timestamp-ms"] = time.Now().UnixMilli()
				}
				namespace, last := it.Name.Split()
				body := map[string]any{"name": last, "schema": schema, "view-version": version, "properties": view.Properties}
				return i.Target.PostCatalog(ctx, body, namespace, "views")
			}
		}
	}
	return errors.New("its metadata has no current version")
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

// repeat makes an idempotent change until its outcome is known.
func repeat(change func() error) (err error) {
	for range maxAttempts {
		if err = change(); err == nil || isRefusal(err) {
			break
		}
	}
	return err
}

// isRefusal reports whether a server has refused a request for good.
func isRefusal(err error) bool {
	var refusal *client.Error
	return errors.As(err, &refusal) && refusal.Status < http.StatusInternalServerError
}
