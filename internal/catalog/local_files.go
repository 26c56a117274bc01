package catalog

import (
	"context"

	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// checkLocalFiles refuses a snapshot whose manifest list is missing in the catalog's container. This happens if the warehouse is a
// local path that the client does not share with the container, so that the client writes the files to its own disk.
func (p *plan) checkLocalFiles(ctx context.Context, updates []iceberg.Update) error {
	if !p.core.opts.InContainer {
		return nil
	}
	for _, named := range iceberg.Locations(updates) {
		path, err := storepath.CanonicalFile(named.Location)
		isLocalList := err == nil && named.Field == "manifest-list" && storepath.Scheme(path) == storepath.SchemeFile
		if !isLocalList {
			continue
		}
		store, err := p.core.files.Store(ctx, p.wh.Name)
		if err != nil {
			return err
		}
		exists, err := store.Exists(ctx, path)
		if err != nil {
			return metadata.StoreFailed(err, "The manifest list can't be checked")
		}
		if !exists {
			return ledger.Refuse(ledger.KindInvalid, "The catalog's container lacks the manifest list %s, so the rows are only on the client's disk. "+
				"Use a warehouse in a bucket, or mount the catalog's volume at the same path in the client's container", path)
		}
	}
	return nil
}
