package history

import (
	"fmt"
	"sync"
	"time"
)

// History holds the operations on one cluster. Clients may record concurrently. An operation that was rejected before it
// was proposed to Raft is not recorded. If it takes effect anyway, the linearizability check fails.
type History struct {
	mu         sync.Mutex
	operations []Operation
}

// Record adds an operation that got a response, or that the client stopped waiting for.
func (h *History) Record(op Operation) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.operations = append(h.operations, op)
}

// Operations returns all recorded operations.
func (h *History) Operations() []Operation {
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]Operation(nil), h.operations...)
}

// Len returns the number of recorded operations.
func (h *History) Len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.operations)
}

// Written returns the acknowledgment times of the writes that succeeded between from and to. The result is not sorted.
func (h *History) Written(from, to time.Time) []time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	var at []time.Time
	for _, op := range h.operations {
		if op.Writes() && op.Outcome == Done && op.Returned.After(from) && op.Returned.Before(to) {
			at = append(at, op.Returned)
		}
	}
	return at
}

// Succeeded counts the successful changes and reads that began after the given time.
func (h *History) Succeeded(after time.Time) (writes, reads int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, op := range h.operations {
		switch {
		case op.Outcome != Done || !op.Called.After(after):
		case op.Writes():
			writes++
		default:
			reads++
		}
	}
	return writes, reads
}

// Writes reports whether the operation is a change.
func (op Operation) Writes() bool { return op.Kind != Load && op.Kind != Look }

// String formats the operation for test output.
func (op Operation) String() string {
	outcome := [...]string{"done", "refused", "unknown"}[op.Outcome]
	switch op.Kind {
	case Append:
		return fmt.Sprintf("%s append %d→%d: %s", op.Entity, op.Parent, op.ID, outcome)
	case Load:
		return fmt.Sprintf("%s load: %d", op.Entity, op.Current)
	default:
		return fmt.Sprintf("%s %s: %s", op.Entity, op.Kind, outcome)
	}
}
