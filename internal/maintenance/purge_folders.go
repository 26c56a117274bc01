package maintenance

import (
	"context"

	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/tasks"
)

// removeEmptyFolders removes the directories that a purge has emptied, unless another table owns them.
// A failure only leaves empty directories behind, so it is logged and does not hold up the task.
func removeEmptyFolders(ctx context.Context, attempt *tasks.Attempt, store Store) {
	for _, folder := range attempt.Task.GetPurge().AllFolders() {
		unused := func() bool {
			v, err := attempt.View()
			if err != nil {
				return false
			}
			defer v.Close()
			owned, err := folders.HasOwner(v, folder)
			return err == nil && !owned
		}
		err := attempt.Guard(ctx, func(ctx context.Context) error { return store.RemoveEmptyFolders(ctx, folder, unused) })
		if err != nil && ctx.Err() == nil {
			attempt.Logger.Warn("kept empty directories of a dropped table; remove them by hand", "location", folder, "error", err)
		}
	}
}
