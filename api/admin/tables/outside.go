package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

func outsideFilesOf(found *catalog.OutsideFiles) management.OutsideFiles {
	out := management.OutsideFiles{Unreadable: found.Unreadable, Warning: found.Warning}
	for _, f := range found.Folders {
		out.OutsideFolders = append(out.OutsideFolders, management.OutsideFolder(f))
	}
	return out
}

// walkOutside implements catalog.WalkOutside. It is defined here because the code that reads manifests is in a higher layer than package catalog.
func walkOutside(
	ctx context.Context, store metadata.Store, folders []string, snapshots []iceberg.Snapshot, follow func(string) bool, visit func(string),
) (string, error) {
	return reach.OutsideFiles(ctx, store, folders, snapshots, follow, visit)
}
