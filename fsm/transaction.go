package fsm

import (
	"bytes"
	"fmt"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// transaction applies one transaction as a whole or not at all, and remembers the outcome.
func (b *batch) transaction(t *command.Transaction) (command.Result, error) {
	if len(t.GetId()) != command.IDBytes {
		// Reject a transaction without a valid id, because its outcome could not be stored for a retry.
		return command.Result{Outcome: command.Rejected, Failed: command.Malformed, Index: b.pos.index}, nil
	}
	known, result, err := b.findOutcome(t.GetId())
	if err != nil || known {
		return result, err
	}
	if now := b.pos.steadyMs; t.GetDeadlineMs() < now {
		outcome := command.Expired
		if identityEnd(t.GetDeadlineMs()) <= now {
			outcome = command.Forgotten
		}
		return command.Result{Outcome: outcome, Index: b.pos.index}, nil
	}
	result, err = b.checkTransaction(t)
	if err != nil {
		return result, err
	}
	if result.Outcome == command.Applied && t.GetRestore() != nil {
		ok, err := b.restore(t)
		if err != nil {
			return result, err
		}
		if !ok {
			result = command.Result{Outcome: command.Rejected, Failed: command.Malformed, Index: b.pos.index}
		}
	}
	if result.Outcome == command.Applied && t.GetSkipRevisions() {
		if err := b.continueAfterRevert(t.GetId()); err != nil {
			return result, err
		}
	}
	if result.Outcome == command.Applied {
		if err := b.applyWrites(t); err != nil {
			return result, err
		}
		result.Revision = b.pos.revision
	}
	return result, b.storeOutcome(t, result)
}

// checkTransaction checks that a transaction is well-formed and that its preconditions hold. If so, the result has the outcome Applied.
// Otherwise it has the outcome Rejected.
func (b *batch) checkTransaction(t *command.Transaction) (command.Result, error) {
	result := command.Result{Outcome: command.Rejected, Index: b.pos.index}
	if t.WellFormed() != nil || t.GetRestore() != nil && !b.alone {
		result.Failed = command.Malformed
		return result, nil //nolint:nilerr // a malformed transaction is an outcome, not a failure of the machine
	}
	for i, p := range t.GetPreconditions() {
		ok, err := b.checkPrecondition(p)
		if err != nil {
			return result, fmt.Errorf("precondition %d: %w", i, err)
		}
		if !ok {
			result.Failed = i
			return result, nil
		}
	}
	result.Outcome = command.Applied
	return result, nil
}

func (b *batch) checkPrecondition(p *command.Precondition) (bool, error) {
	switch kind := p.GetKind().(type) {
	case *command.Precondition_Absent:
		_, live, err := b.revision(kind.Absent)
		return !live, err
	case *command.Precondition_Present:
		_, live, err := b.revision(kind.Present)
		return live, err
	case *command.Precondition_AtRevision:
		revision, live, err := b.revision(kind.AtRevision.GetKey())
		return live && revision == kind.AtRevision.GetRevision(), err
	case *command.Precondition_RangeEmpty:
		return b.isRangeEmpty(kind.RangeEmpty)
	default:
		// Decode rejects unknown preconditions. This catches a new kind without a case here.
		return false, fmt.Errorf("%w: precondition %T", command.ErrUnknownCommand, kind)
	}
}

// revision returns the revision of the live value under a key. live is false if there is none.
func (b *batch) revision(key []byte) (revision uint64, live bool, err error) {
	v, err := b.recent.read(b.rows, key, b.pos.index)
	return v.revision, err == nil && v.revision != 0 && v.live(b.pos.steadyMs), err
}

func (b *batch) isRangeEmpty(r *command.Range) (bool, error) {
	empty := true
	err := scanLive(b.rows, r.GetStart(), r.GetEnd(), b.pos.steadyMs, func([]byte, storedValue) bool {
		empty = false
		return false
	})
	return empty, err
}

// applyWrites makes the changes of a transaction.
func (b *batch) applyWrites(t *command.Transaction) error {
	if len(t.GetWrites()) > 0 || t.GetRestore() != nil {
		b.pos.revision++
	}
	if err := b.setTime(t.GetSetTime()); err != nil {
		return err
	}
	b.entry = state.TimelineEntry{Replaced: b.entry.Replaced[:0]}
	for i, w := range t.GetWrites() {
		if err := b.write(w); err != nil {
			return fmt.Errorf("write %d: %w", i, err)
		}
	}
	if b.pos.keepsHistory() {
		return b.record(t)
	}
	for i, e := range t.GetEvents() {
		if err := b.appendEvent(e); err != nil {
			return fmt.Errorf("event %d: %w", i, err)
		}
	}
	return nil
}

func (b *batch) write(w *command.Write) error {
	switch kind := w.GetKind().(type) {
	case *command.Write_Put:
		return b.putValue(kind.Put)
	case *command.Write_Delete:
		return b.deleteKey(kind.Delete)
	case *command.Write_DeleteRange:
		return b.deleteRange(kind.DeleteRange)
	default:
		return fmt.Errorf("%w: write %T", command.ErrUnknownCommand, kind)
	}
}

func (b *batch) putValue(p *command.Put) error {
	var wasExpiring uint64
	err := b.subtractFromChecksum(p.GetKey(), func(raw []byte) (err error) {
		wasExpiring, err = b.retire(p.GetKey(), raw)
		return err
	})
	if err != nil {
		return err
	}
	b.value = appendValue(b.value[:0], storedValue{
		revision:  b.pos.revision,
		expiresMs: p.GetExpiresMs(),
		data:      p.GetValue(),
	})
	if err := b.insert(p.GetKey(), b.value); err != nil {
		return err
	}
	if cap(b.value) > maxKeptBuffer {
		b.value = nil
	}
	if wasExpiring == p.GetExpiresMs() {
		return nil
	}
	if err := b.cancelExpiry(wasExpiring, p.GetKey()); err != nil {
		return err
	}
	return b.scheduleExpiry(p.GetExpiresMs(), p.GetKey())
}

func (b *batch) deleteKey(key []byte) error {
	var wasExpiring uint64
	err := b.remove(key, func(raw []byte) (err error) {
		wasExpiring, err = b.retire(key, raw)
		return err
	})
	if err != nil {
		return err
	}
	return b.cancelExpiry(wasExpiring, key)
}

// deleteRange deletes row by row, because each row must also be removed from the checksum and the expiry index. It
// collects the keys first, since deleting under an iterator of the same batch is unreliable.
func (b *batch) deleteRange(r *command.Range) error {
	b.pending = b.pending[:0]
	for row, err := range scan(b.rows, r.GetStart(), r.GetEnd()) {
		if err != nil {
			return err
		}
		b.pending = append(b.pending, bytes.Clone(row.key))
	}
	for _, key := range b.pending {
		if err := b.deleteKey(key); err != nil {
			return err
		}
	}
	return nil
}

// appendEvent appends an event and removes the oldest event if there are more than keepEvents.
func (b *batch) appendEvent(e *command.Event) error {
	b.pos.events++
	b.key = appendEventKey(b.key[:0], b.pos.events)
	b.value = appendValue(b.value[:0], storedValue{revision: b.pos.revision, data: e.GetPayload()})
	if err := b.insert(b.key, b.value); err != nil {
		return err
	}
	if b.pos.events <= keepEvents {
		return nil
	}
	b.key = appendEventKey(b.key[:0], b.pos.events-keepEvents)
	return b.remove(b.key, nil)
}

// findOutcome returns the outcome of an earlier copy of a transaction.
func (b *batch) findOutcome(id []byte) (known bool, result command.Result, err error) {
	b.key = appendIdentityKey(b.key[:0], id)
	err = readRow(b.rows, b.key, func(raw []byte) (err error) {
		known = true
		result, err = parseIdentity(raw)
		return err
	})
	return known, result, err
}

// storeOutcome stores a transaction's outcome. The outcome is kept until the transaction's deadline has passed, because until
// then a duplicate could still be applied.
func (b *batch) storeOutcome(t *command.Transaction, result command.Result) error {
	b.key = appendIdentityKey(b.key[:0], t.GetId())
	b.value = appendIdentity(b.value[:0], result)
	if err := b.insert(b.key, b.value); err != nil {
		return err
	}
	return b.scheduleExpiry(identityEnd(t.GetDeadlineMs()), b.key)
}
