package warehouse

import (
	"context"
	"time"
)

// versioningTimeout is short, because a warehouse must also be shown while its store is down.
const versioningTimeout = time.Second

// StoreWarning asks the store whether deletions free space, and returns a warning if they don't. It returns "" if that is unknown.
func (w *Warehouses) StoreWarning(ctx context.Context, name string) string {
	if w.opts.Stores.Unusable(name) {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, versioningTimeout)
	defer cancel()
	if store, err := w.opts.Stores.Of(ctx, name); err != nil || !store.KeepsOldVersions(ctx, store.Root) {
		return ""
	}
	return "the bucket is versioned, so deleted files keep their space and are not erased; add a lifecycle rule that expires all noncurrent versions"
}
