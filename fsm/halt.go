package fsm

import (
	"errors"
	"fmt"
)

// halt stops the machine permanently. The machine applies no more entries, and calls that are waiting return the error. If halt is called
// again, the machine keeps the first error.
func (m *Machine) halt(err error) {
	if err = m.withHint(err); m.setFailed(err) {
		m.opts.Halt(err)
	}
}

// haltAsync is halt for callers that hold a lock of the storage engine.
func (m *Machine) haltAsync(err error) {
	if err = m.withHint(err); m.setFailed(err) {
		go m.opts.Halt(err)
	}
}

// withHint appends repair advice to err if it is an ErrCorrupt.
func (m *Machine) withHint(err error) error {
	if !errors.Is(err, ErrCorrupt) {
		return err
	}
	return fmt.Errorf("%w; %s", err, rebuildHint(m.opts.Dir))
}

func (m *Machine) setFailed(err error) bool {
	if m.closing.Load() {
		m.opts.Logger.Warn("storage error while closing", "error", err)
		return false
	}
	failure := fmt.Errorf("%w: %w", ErrHalted, err)
	if !m.failed.CompareAndSwap(nil, &failure) {
		return false
	}
	close(m.halted)
	m.opts.Logger.Error("state machine halted; restart the node after fixing the cause", "error", err, "applied_index", m.pos.Load().index)
	m.waiters.fail(failure)
	return true
}

// Failure returns the reason why the machine has halted, or nil.
func (m *Machine) Failure() error {
	if err := m.failed.Load(); err != nil {
		return *err
	}
	return nil
}
