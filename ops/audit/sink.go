package audit

import (
	"context"
	"time"
)

// Sink receives lines. One goroutine uses it, which it may block; the log notices that.
type Sink interface {
	// Name is the sink's name for operators.
	Name() string
	// Write writes whole lines. After an error it is called with the same lines again, so it should not leave a part
	// of them.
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
	// first returns the number of the oldest line that will stay for a while, or 0 if that is unknown.
	first() uint64
	// began returns when the chain began in an empty data folder, or the zero time if that is unknown.
	began() time.Time
	// tail returns the last lines, the oldest first, of about the given size at most.
	tail(bytes int64) ([][]byte, error)
	// readBack calls visit with the lines that are not later than until, the newest first, until visit returns false.
	// A zero until means all lines. It may be called while lines are written.
	readBack(ctx context.Context, until time.Time, visit func(line []byte) bool) error
}
