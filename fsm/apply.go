package fsm

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/command"
)

// Apply applies one entry; see ApplyBatch.
func (m *Machine) Apply(log *raft.Log) any {
	return m.ApplyBatch([]*raft.Log{log})[0]
}

// ApplyBatch applies committed entries in order, as one write to the store. The result for an entry with commands is a
// []command.Result, one for each command. The result is nil for a configuration change and for an entry that was
// applied before.
//
// If this binary does not know an entry, or if the store fails, the machine halts: it applies the earlier entries, but neither
// the failing entry nor later ones. The result for each unapplied entry is the error.
func (m *Machine) ApplyBatch(logs []*raft.Log) []any {
	m.applying.Lock()
	defer m.applying.Unlock()
	results := make([]any, len(logs))
	applied, err := m.applyAll(logs, results)
	if err == nil {
		return results
	}
	for i := applied; i < len(logs); i++ {
		results[i] = err
	}
	if !errors.Is(err, ErrClosed) {
		m.halt(err)
	}
	return results
}

// applyAll applies the entries in order. It returns how many it applied, and the error that stopped it.
func (m *Machine) applyAll(logs []*raft.Log, results []any) (applied int, err error) {
	for applied < len(logs) && err == nil {
		var n int
		n, err = m.applyRun(logs[applied:], results[applied:])
		applied += n
	}
	return applied, err
}

// applyRun applies entries as one write to the store. It stops before an entry that replaces the store, because such
// an entry is applied alone.
func (m *Machine) applyRun(logs []*raft.Log, responses []any) (applied int, err error) {
	if err := m.Failure(); err != nil {
		return 0, err
	}
	s, err := m.acquire()
	if err != nil {
		return 0, err
	}
	defer s.release()

	b := newBatch(s, m.pos.Load(), m.nextExpiry)
	b.staging = staging{m, s.name}
	defer func() { err = errors.Join(err, b.close()) }()
	var refused error
	for i, log := range logs {
		if log.Index <= b.pos.index {
			continue
		}
		var entry *command.Entry
		if log.Type == raft.LogCommand {
			if entry, refused = command.Decode(log.Data, m.opts.NewestCommand); refused != nil {
				refused = fmt.Errorf("fsm: this binary can't apply entry %d: %w", log.Index, refused)
				logs = logs[:i]
				break
			}
		}
		if entry.Restores() && b.moved {
			logs = logs[:i]
			break
		}
		results, err := b.applyEntry(log.Index, log.Term, entry)
		if err != nil {
			return 0, errors.Join(fmt.Errorf("fsm: apply entry %d: %w", log.Index, err), m.discardStore(b.next))
		}
		if entry != nil {
			responses[i] = results
		}
		if b.next != nil {
			logs = logs[:i+1]
			break
		}
	}
	if err := m.commit(s, b); err != nil {
		return 0, err
	}
	return len(logs), refused
}

// commit writes a batch and wakes the goroutines that wait for it.
func (m *Machine) commit(s *store, b *batch) error {
	if !b.moved {
		return nil
	}
	if err := b.finish(); err != nil {
		return errors.Join(err, m.discardStore(b.next))
	}
	if b.next != nil {
		return m.commitRestored(s, b)
	}
	next := b.pos
	next.at = m.pos.Load().at
	if b.heard {
		next.at = m.opts.Now()
	}
	accesses.written.Add(uint64(b.rows.Count()))
	m.commits.Add(1)
	if err := b.rows.Commit(pebble.NoSync); err != nil {
		m.commits.Add(1)
		return fmt.Errorf("fsm: write entries up to %d: %w", next.index, err)
	}
	m.pos.Store(&next)
	m.commits.Add(1)
	m.stopSharing()
	m.nextExpiry = b.nextExpiry
	m.history.add(b.marks...)
	m.waiters.wake(next.index)
	return nil
}
