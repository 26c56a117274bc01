package tasks

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// Migrate adds an entry to the index for each unfinished task that has none. It reads this node's state, so call it on the leader.
// A record that can't be read causes an error, but does not keep the other tasks from getting their entries.
func (q *Queue) Migrate(ctx context.Context) error {
	missing, failed := q.missingEntries()
	for writes := range slices.Chunk(missing, maxRepairs) {
		// The transaction needs no preconditions. If a task has changed meanwhile, the new entry is merely stale, and a search repairs it.
		if _, err := q.ledger.Apply(ctx, &command.Transaction{Writes: writes}); err != nil {
			return err
		}
	}
	return failed
}

// missingEntries returns the writes that add the entries that the index lacks.
func (q *Queue) missingEntries() (writes []*command.Write, failed error) {
	v, err := q.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	err = v.Scan(state.SpaceRange(state.SpaceTask), func(key []byte, value state.Value) bool {
		task := &state.Task{}
		if err := state.Decode(value, task); err != nil {
			failed = fmt.Errorf("task %s: %w", idText(key[1:]), err)
		} else if entry := dueKey(task); entry != nil {
			// Writing an entry again does no harm, so one that can't be read counts as missing.
			if _, ok, _ := v.Get(entry); !ok {
				writes = append(writes, command.PutValue(entry, nil))
			}
		}
		return true
	})
	return writes, errors.Join(err, failed)
}
