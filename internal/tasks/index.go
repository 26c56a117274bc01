package tasks

import (
	"bytes"
	"cmp"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// dueKey returns the key of a task's entry in the index, or nil for a finished task. The index is sorted by due time, and a leased
// task's due time is in the past. So other nodes see that task in every search, and notice when its lease expires.
func dueKey(task *state.Task) []byte {
	if task.FinishedMs != 0 {
		return nil
	}
	return state.TaskDueKey(task.Kind, cmp.Or(task.RetryMs, task.CreatedMs), task.Id)
}

// save returns the writes that store a task's record and update the task's entry in the index. oldEntry is the key that dueKey returned before
// the task was changed.
func (q *Queue) save(oldEntry []byte, task *state.Task) ([]*command.Write, error) {
	data, err := state.Encode(task)
	if err != nil {
		return nil, err
	}
	var expires uint64
	if task.FinishedMs != 0 {
		expires = task.FinishedMs + milliseconds(keepFinished)
		if task.Scheduled {
			expires = task.FinishedMs + milliseconds(keepScheduled)
		}
	}
	return append(moveEntry(oldEntry, dueKey(task)), command.PutExpiring(state.TaskKey(task.Id), data, q.ledger.Calendar().Steady(expires))), nil
}

// moveEntry returns the writes that replace an entry of the index. Each key may be nil.
func moveEntry(from, to []byte) (writes []*command.Write) {
	if from != nil && !bytes.Equal(from, to) {
		writes = append(writes, command.DeleteKey(from))
	}
	if to != nil {
		writes = append(writes, command.PutValue(to, nil))
	}
	return writes
}
