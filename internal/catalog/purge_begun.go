package catalog

import (
	"cmp"
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ListHeldPurges returns one page of the tables at or below a path whose purge has begun, but waits for another table or fails.
func (h *History) ListHeldPurges(
	ctx context.Context, read ledger.Read, warehouse string, below Path, page ledger.Page, may Permissions,
) (list []*Dropped, next string, err error) {
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, "", err
	}
	defer v.Close()
	if isIdle, err := v.Empty(state.TasksDue(state.TaskKindPurge)); isIdle && err == nil {
		return nil, "", nil
	}
	isHeld, err := DeletionIsHeld(v, wh.Name)
	if err != nil {
		return nil, "", err
	}
	holds := map[string]deletion.Hold{} // by the table's id
	list, next, err = listTombstones(ctx, v, wh.Name, below, page, may, func(tombstone *state.Tombstone) (bool, error) {
		if len(tombstone.TaskId) == 0 {
			return false, nil
		}
		task, _, exists, err := v.Task(tombstone.TaskId)
		if err != nil {
			return false, ledger.Unreadable(err)
		}
		if !exists || task.FinishedMs != 0 {
			return false, nil
		}
		hold := holdOfTask(task, isHeld)
		holds[idText(tombstone.Dropped.Id)] = hold
		return hold.Code != "", nil
	})
	for _, d := range list {
		d.Purge, d.Purging, d.Until = true, true, d.At
		d.Hold, d.HoldCode = holds[d.ID].Reason, holds[d.ID].Code
	}
	return list, next, err
}

// holdOfTask returns why an unfinished purge task deletes no files, or the zero value. The reason names no table and no file.
func holdOfTask(task *state.Task, deletionIsHeld bool) deletion.Hold {
	problem := inheritedProblem(task)
	switch {
	case deletionIsHeld || WaitsForUnreadableTable(task):
		return deletion.Hold{Code: deletion.UnreadableTable, Reason: UnreadableHold}
	case task.Failures > 0:
		return deletion.Hold{Code: deletion.PurgeFails, Reason: "it has failed, and is retried; an admin finds the cause with floeberg task list"}
	case problem == "" && claims.WaitsForClone(task):
		return deletion.Hold{Code: deletion.OtherTable, Reason: "some files stay as long as a clone needs them"}
	case problem != "" || task.GetPurge().GetHoldCode() != "":
		return deletion.Hold{Code: deletion.OtherTable, Reason: cmp.Or(problem, "some files stay as long as another table needs them")}
	}
	return deletion.Hold{}
}

// WaitsForUnreadableTable reports whether a task continues a purge that an unreadable table has held, and has not failed since.
func WaitsForUnreadableTable(task *state.Task) bool {
	return task.GetPurge().GetHoldCode() == string(deletion.UnreadableTable) && task.Failures == 0
}
