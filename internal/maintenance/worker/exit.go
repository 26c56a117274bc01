package worker

import (
	"errors"
	"strings"
)

// ErrDied is returned if a worker ends before its run does.
var ErrDied = errors.New("the worker ended early")

// ErrOutOfMemory is returned if a worker has exceeded its memory limit. Its text is part of the protocol: workers of existing
// releases signal this error only by starting their exit message with the text.
var ErrOutOfMemory = errors.New("the table needs more memory")

// ExitError is the error with which a worker process has ended, on this machine or on another.
type ExitError struct {
	// Message is the first line of the process's standard error.
	Message string
}

// Error implements error.
func (e *ExitError) Error() string { return ErrDied.Error() + ": " + e.Message }

// Unwrap returns ErrDied, and ErrOutOfMemory if the worker has reported it.
func (e *ExitError) Unwrap() []error {
	if strings.HasPrefix(e.Message, ErrOutOfMemory.Error()) {
		return []error{ErrDied, ErrOutOfMemory}
	}
	return []error{ErrDied}
}
