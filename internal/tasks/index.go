package tasks

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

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

// lateWrites is a grace period after a node with an older version has stopped. Transactions from that node may still be applied
// during this period. It exceeds the deadline of any request.
const lateWrites = 5 * time.Minute

// sweep finds the tasks that have no entry in the index. Older binaries write tasks without updating the index.
type sweep struct {
	restore  uint64 // revision of the record of the last restore
	revision uint64 // tasks up to this revision have been checked
	untilMs  uint64 // replicated time after which older binaries can no longer write tasks; 0 if not known yet
	finished bool
}

// missing returns the entries that the index lacks, and the sweep state to use after those entries are written. If it can't read a
// record, it continues with the next record.
func (s sweep) missing(v *state.View, nowMs uint64) (entries [][]byte, next sweep, err error) {
	restore, _, err := v.Get(state.RestoreKey())
	if err != nil {
		return nil, s, err
	}
	if restore.Revision != s.restore {
		s = sweep{restore: restore.Revision} // Start over, because an older version may have written the restored state.
	}
	if s.finished {
		return nil, s, nil
	}
	next = s
	var failed error
	err = v.Scan(state.SpaceRange(state.SpaceTask), func(key []byte, value state.Value) bool {
		if value.Revision <= s.revision {
			return true
		}
		next.revision = max(next.revision, value.Revision)
		task := &state.Task{}
		if err := state.Decode(value, task); err != nil {
			failed = fmt.Errorf("task %s: %w", idText(key[1:]), err)
		} else if entry := dueKey(task); entry != nil {
			// Writing an entry again does no harm, so one that can't be read counts as missing.
			if _, ok, _ := v.Get(entry); !ok {
				entries = append(entries, entry)
			}
		}
		return true
	})
	if err != nil {
		return nil, s, err
	}
	if v.CommandVersion >= command.TaskIndexVersion {
		next.untilMs = cmp.Or(s.untilMs, max(v.TimeMs, nowMs)+milliseconds(lateWrites))
		next.finished = v.TimeMs > next.untilMs
	}
	return entries, next, failed
}
