package fsm

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/command"
)

// Entry is one committed entry of the log in the form that an archive stores.
type Entry struct {
	Index, Term uint64
	// Type is raft's number for the type of the entry: a command, a configuration, or an internal one that no state
	// machine sees.
	Type uint8
	// Data is the content of the entry.
	Data []byte
}

// EntryOf converts an entry of raft's log.
func EntryOf(log *raft.Log) Entry {
	return Entry{Index: log.Index, Term: log.Term, Type: uint8(log.Type), Data: log.Data}
}

// TimeMs returns the replicated time in the entry, or 0 if it has none.
func (e Entry) TimeMs() (uint64, error) {
	if raft.LogType(e.Type) != raft.LogCommand {
		return 0, nil
	}
	return command.TimeMs(e.Data)
}

// Replay applies archived entries to a machine that is not attached to raft. It skips raft's internal entries, and
// entries that were already applied.
func (m *Machine) Replay(entries []Entry) error {
	logs := make([]*raft.Log, 0, len(entries))
	for _, e := range entries {
		switch t := raft.LogType(e.Type); t {
		case raft.LogCommand, raft.LogConfiguration:
			logs = append(logs, &raft.Log{Index: e.Index, Term: e.Term, Type: t, Data: e.Data})
		default:
		}
	}
	if len(logs) == 0 {
		return nil
	}
	for i, result := range m.ApplyBatch(logs) {
		if err, failed := result.(error); failed {
			return fmt.Errorf("fsm: replay entry %d: %w", logs[i].Index, err)
		}
	}
	return nil
}
