package raftstore

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// FailureGrace is how long writes must have failed before the node refuses requests. A
	// single failure only costs a retry.
	FailureGrace = time.Second
	// slowWrite is the duration from which a write to the raft log is considered slow.
	slowWrite = 250 * time.Millisecond
	// slowWriteShown is how long the node's status shows a warning after a slow write.
	slowWriteShown = time.Minute
)

// Writes observes the writes to the raft log: whether they fail and how long they take.
type Writes struct {
	mu sync.Mutex
	// began is when the write in progress began; zero if there is none.
	began time.Time
	// slow is the duration of the last slow write, and slowAt is when it ended. slowRun counts consecutive slow writes.
	slow    time.Duration
	slowAt  time.Time
	slowRun int
	// failure is the error of the last write; nil if it succeeded. The failures began at
	// failedSince.
	failure     error
	failedSince time.Time
}

// Observe calls write and records its duration and its error.
func (w *Writes) Observe(write func() error) error {
	began := time.Now()
	w.mu.Lock()
	w.began = began
	w.mu.Unlock()
	err := write()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began = time.Time{}
	now := time.Now()
	if took := now.Sub(began); took >= slowWrite {
		w.slow, w.slowAt = took, now
		w.slowRun++
	} else {
		w.slowRun = 0
	}
	if err != nil && w.failure == nil {
		w.failedSince = now
	}
	w.failure = err
	return err
}

// Failed describes the failure of the last write; "" if it succeeded. Unauthenticated clients can see the description,
// so it contains no file path. The full error is logged on this node.
func (w *Writes) Failed() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure == nil {
		return ""
	}
	const failed = "the raft log can't be written"
	for _, cause := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS, syscall.EIO} {
		// Also compare the text, because bolt does not wrap some errors.
		if errors.Is(w.failure, cause) || strings.Contains(w.failure.Error(), cause.Error()) {
			return failed + ": " + cause.Error()
		}
	}
	return failed
}

// Failing reports whether writes have failed for longer than FailureGrace.
func (w *Writes) Failing() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failure != nil && time.Since(w.failedSince) > FailureGrace
}

// slowWrites is the number of consecutive slow writes after which the disk is considered slow, and not just briefly
// busy.
const slowWrites = 3

// TooSlow reports whether the disk is too slow to follow a busy leader.
func (w *Writes) TooSlow() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.slowRun >= slowWrites || !w.began.IsZero() && time.Since(w.began) >= slowWrites*slowWrite
}

// Warning returns a warning if a current or recent write is slow; otherwise "".
func (w *Writes) Warning() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	took := w.slow
	if !w.began.IsZero() && time.Since(w.began) >= slowWrite {
		took = time.Since(w.began)
	} else if time.Since(w.slowAt) > slowWriteShown {
		return ""
	}
	return fmt.Sprintf("slow disk: a write to the raft log took %s", took.Round(10*time.Millisecond))
}
