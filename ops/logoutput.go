package ops

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// outputTimeout is how long Write waits for the destination.
	outputTimeout = 500 * time.Millisecond
	// maxWaitingBytes limits the size of the lines that are buffered while the destination hangs.
	maxWaitingBytes = 1 << 20
)

// LogOutput wraps a log destination that may hang, such as a file on a failing disk. Without this wrapper, a hang would block every goroutine
// that logs. Write returns when the line is written, or after outputTimeout. After a timeout, further lines are buffered, or dropped if the
// buffer is full.
type LogOutput struct {
	// To is the output.
	To io.Writer
	// Dropped is called with the number of dropped lines once the output works again. It may write to the log.
	Dropped func(lines int)

	mu      sync.Mutex
	waiting [][]byte
	size    int
	dropped int
	// written is closed and set to nil once all buffered lines are written. due is the deadline for writing them.
	written chan struct{}
	due     time.Time
}

// Write implements io.Writer. Each call must pass exactly one line.
func (o *LogOutput) Write(line []byte) (int, error) {
	o.mu.Lock()
	if o.size < maxWaitingBytes {
		o.waiting, o.size = append(o.waiting, bytes.Clone(line)), o.size+len(line)
	} else {
		o.dropped++
	}
	if o.written == nil {
		o.written, o.due = make(chan struct{}), time.Now().Add(outputTimeout)
		go o.drain()
	}
	written, late := o.written, time.NewTimer(time.Until(o.due))
	o.mu.Unlock()
	defer late.Stop()
	select {
	case <-written:
	case <-late.C:
	}
	return len(line), nil
}

func (o *LogOutput) drain() {
	o.mu.Lock()
	for len(o.waiting) > 0 {
		lines := o.waiting
		o.waiting, o.size = nil, 0
		o.mu.Unlock()
		for _, line := range lines {
			_, _ = o.To.Write(line) // there is no other place for the error
		}
		o.mu.Lock()
	}
	dropped := o.dropped
	close(o.written)
	o.written, o.dropped = nil, 0
	o.mu.Unlock()
	if dropped > 0 {
		o.Dropped(dropped)
	}
}
