package reach

import (
	"context"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// OutsideFiles visits the snapshots' files that lie outside of the given directories, and may visit a file more than once. It reads
// a manifest list or manifest outside of these directories only if the function follow returns true for it. The result unreadable
// describes the first manifest list or manifest that is missing or damaged.
func OutsideFiles(
	ctx context.Context, store Store, folders []string, snapshots []iceberg.Snapshot, follow func(file string) bool, visit func(file string),
) (unreadable string, err error) {
	err = Walker{Store: store, Folders: folders, Follow: follow}.Snapshots(ctx, Uncounted(snapshots), func(f File) error {
		if f.Outside || !Inside(folders, f.Location) {
			visit(f.Location)
		}
		switch {
		case unreadable != "":
		case f.Missing:
			unreadable = f.Location + " is missing"
		case f.Damage != nil:
			unreadable = f.Damage.Error()
		}
		return nil
	})
	return unreadable, err
}
