package state

import (
	"bytes"
	"encoding/binary"
)

// TaskKindPurge is the kind of task that deletes the files of a dropped table.
const TaskKindPurge = "purge"

// TaskDueKey returns the key of an unfinished task's entry in the index of due times.
func TaskDueKey(kind string, dueMs uint64, id []byte) []byte {
	return append(binary.BigEndian.AppendUint64(tasksDue(kind), dueMs), id...)
}

// TasksDue returns the range of the entries of one kind of task, sorted by due time.
func TasksDue(kind string) KeyRange { return prefixRange(tasksDue(kind)) }

func tasksDue(kind string) []byte { return appendName([]byte{byte(SpaceTaskDue)}, kind) }

// TaskDue returns the parts of a key of TaskDueKey.
func TaskDue(key []byte) (kind string, dueMs uint64, id []byte, err error) {
	if len(key) == 0 || Space(key[0]) != SpaceTaskDue {
		return "", 0, nil, ErrBadKey
	}
	kind, rest, err := cutName(key[1:])
	if err != nil || len(rest) <= 8 {
		return "", 0, nil, ErrBadKey
	}
	return kind, binary.BigEndian.Uint64(rest), bytes.Clone(rest[8:]), nil
}
