package management

import (
	"context"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

// OutsideFiles describes the files of a table that lie outside of its folders. The catalog gives no access to them.
type OutsideFiles struct {
	OutsideFolders []OutsideFolder `json:"outside_folders,omitempty" doc:"Directories that have files of the table, but don't belong to it."`
	Unreadable     string          `json:"unreadable,omitempty" doc:"The problem of a manifest list or manifest that is missing or damaged."`
	Warning        string          `json:"warning,omitempty" doc:"Set if the search is incomplete, or if one credential may not reach all directories."`
}

// OutsideFolder is a folder with such files.
type OutsideFolder struct {
	Location         string `json:"location"`
	Files            int64  `json:"files" doc:"The number of the table's files in it."`
	Obstacle         string `json:"obstacle,omitempty" doc:"Why the directory can't be added to the table."`
	OutsideWarehouse bool   `json:"outside_warehouse,omitempty" doc:"The warehouse does not include the directory."`
}

func outsideFilesOf(found *catalog.OutsideFiles) OutsideFiles {
	out := OutsideFiles{Unreadable: found.Unreadable, Warning: found.Warning}
	for _, f := range found.Folders {
		out.OutsideFolders = append(out.OutsideFolders, OutsideFolder(f))
	}
	return out
}

// walkOutside is the catalog.WalkOutside. The walk through manifests stands above the catalog.
func walkOutside(
	ctx context.Context, store metadata.Store, folders []string, snapshots []iceberg.Snapshot, follow func(string) bool, visit func(string),
) (string, error) {
	return reach.OutsideFiles(ctx, store, folders, snapshots, follow, visit)
}
