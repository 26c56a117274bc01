package audit

import (
	"context"
	"time"
)

// Sink is a destination for audit lines. A single goroutine calls its methods. The methods may block: the Log detects a hanging sink.
type Sink interface {
	// Name is the sink's name for operators.
	Name() string
	// Write writes whole lines. After an error, the Log calls Write again with the same lines, so a failed Write should not leave
	// some of them in the sink.
	Write(lines []byte) error
	// Sync makes the written lines survive a crash of the machine, if possible.
	Sync() error
	// Reopen opens the file or connection again.
	Reopen() error
	Close() error
}

// history is a sink that still has the lines of earlier processes.
type history interface {
	// last returns the end of the chain: the number and the hash of the last line.
	last() (seq uint64, prev Hash)
	// first returns the number of the oldest line that the next rotation keeps, or 0 if that is unknown.
	first() uint64
	// began returns the time at which the hash chain was started in an empty data directory. It returns the zero time if that time is unknown.
	began() time.Time
	// tail returns the last lines, the oldest first. The parameter bytes is an approximate limit for their total size.
	tail(bytes int64) ([][]byte, error)
	// readBack calls visit with each line whose time is at or before the parameter until, the newest first. It stops when visit
	// returns false. If until is zero, all lines qualify. readBack may be called while lines are written.
	readBack(ctx context.Context, until time.Time, visit func(line []byte) bool) error
}
