package maintenance

import (
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

// finish cleans up after the last deletion of a purge.
func (p Purge) finish(ctx context.Context, attempt *tasks.Attempt, store Store) error {
	removeEmptyFolders(ctx, attempt, store)
	for _, directory := range attempt.Task.GetPurge().AllFolders() {
		if err := p.forgetRemains(ctx, attempt, store, directory); err != nil {
			return err
		}
	}
	return nil
}

// forgetRemains removes the purged table's state.Remains of a directory, unless a file is left there.
func (p Purge) forgetRemains(ctx context.Context, attempt *tasks.Attempt, store Store, directory string) error {
	v, err := attempt.View()
	if err != nil {
		return err
	}
	key := folders.RemainsKey(directory, attempt.Task.GetPurge().GetTableId())
	_, marked, err := v.Get(key)
	if v.Close(); err != nil || !marked {
		return err
	}
	for _, err := range store.List(ctx, directory) {
		return err
	}
	_, err = p.Ledger.Transact(ctx, ledger.Change{}, func(_ context.Context, plan *ledger.Plan) error {
		plan.Write(command.DeleteKey(key))
		return nil
	})
	return err
}
