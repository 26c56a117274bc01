package cluster

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// memberRecords are the records of nodes in the replicated state: whether they were removed or demoted.
type memberRecords struct {
	machine viewer
	propose proposeFunc
}

// get returns a node's record.
func (r *memberRecords) get(id string) (rec *state.Member, known bool, err error) {
	view, err := r.machine.View()
	if err != nil {
		return nil, false, err
	}
	defer view.Close()
	return view.Member(id)
}

// put writes a node's record into the replicated state; nil deletes it.
func (r *memberRecords) put(ctx context.Context, id string, rec *state.Member) error {
	was, known, err := r.get(id)
	if err != nil {
		return err
	}
	if rec == nil && !known || rec != nil && known && rec.GetHeld() == was.GetHeld() && (rec.GetRemovedMs() > 0) == (was.GetRemovedMs() > 0) {
		return nil
	}
	write := command.DeleteKey(state.MemberKey(id))
	if rec != nil {
		value, err := state.Encode(rec)
		if err != nil {
			return err
		}
		write = command.PutValue(state.MemberKey(id), value)
	}
	result, err := r.propose(ctx, &command.Transaction{Writes: []*command.Write{write}})
	if err == nil && result.Outcome != command.Applied {
		err = fmt.Errorf("the record of %s could not be written: %v", id, result.Outcome)
	}
	return err
}
