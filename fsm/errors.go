package fsm

import "errors"

var (
	// ErrClosed is returned by calls after Close.
	ErrClosed = errors.New("fsm: closed")
	// ErrHalted is returned when the machine has stopped applying entries; it wraps the reason.
	ErrHalted = errors.New("fsm: halted")
	// ErrNewerFormat is returned when a data directory or a snapshot was written by a newer binary.
	ErrNewerFormat = errors.New("fsm: written by a newer version")
	// ErrNewerCommands is returned when a state or a snapshot belongs to a cluster that uses a newer command version
	// than this binary supports.
	ErrNewerCommands = errors.New("fsm: the cluster uses newer commands than this binary supports")
	// ErrCorrupt is returned if stored data is damaged.
	ErrCorrupt = errors.New("fsm: corrupt state")
	// ErrBadSnapshot is returned when a stream is damaged, truncated or not a snapshot at all.
	ErrBadSnapshot = errors.New("fsm: damaged snapshot")
	// ErrForeignSnapshot is returned when a snapshot belongs to another cluster.
	ErrForeignSnapshot = errors.New("fsm: snapshot of another cluster")
	// ErrReservedKey is returned when a view is asked for a key that belongs to the machine.
	ErrReservedKey = errors.New("fsm: key in a reserved keyspace")
)

// rebuildHint explains how to repair a damaged state in the machine's directory.
func rebuildHint(dir string) string {
	return "move " + dir + " away and start again: the state is rebuilt from the log and the snapshot"
}
