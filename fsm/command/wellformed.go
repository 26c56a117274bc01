package command

import (
	"bytes"
	"errors"
	"fmt"
)

// FirstOpenSpace is the first keyspace that transactions may use. The keyspaces below it
// belong to the state machine.
const FirstOpenSpace byte = 0x10

// WellFormed returns an error if the transaction can't be applied to any state, for example because a key is in a
// reserved keyspace. The state machine rejects such a transaction. Never change these rules: binaries with different
// rules would diverge.
func (t *Transaction) WellFormed() error {
	if len(t.GetId()) != IDBytes {
		return fmt.Errorf("%w: identity of %d bytes instead of %d", ErrInvalid, len(t.GetId()), IDBytes)
	}
	for i, p := range t.GetPreconditions() {
		if err := checkKeys(p.keys()); err != nil {
			return fmt.Errorf("%w: precondition %d: %w", ErrInvalid, i, err)
		}
	}
	for i, w := range t.GetWrites() {
		if err := checkKeys(w.keys()); err != nil {
			return fmt.Errorf("%w: write %d: %w", ErrInvalid, i, err)
		}
	}
	if r := t.GetRestore(); r != nil {
		if err := checkKeys(r.GetStream().bounds()); err != nil {
			return fmt.Errorf("%w: restore: %w", ErrInvalid, err)
		}
	}
	return nil
}

// Restores reports whether the entry replaces the whole state. Such a transaction must be
// the only command of its entry; otherwise the state machine rejects it as malformed.
func (e *Entry) Restores() bool {
	return len(e.GetCommands()) == 1 && e.GetCommands()[0].GetTransaction().GetRestore() != nil
}

// keys returns the key of a precondition, or both bounds of its range. The end is nil for
// a single key.
func (p *Precondition) keys() (start, end []byte) {
	switch kind := p.GetKind().(type) {
	case *Precondition_Absent:
		return kind.Absent, nil
	case *Precondition_Present:
		return kind.Present, nil
	case *Precondition_AtRevision:
		return kind.AtRevision.GetKey(), nil
	case *Precondition_RangeEmpty:
		return kind.RangeEmpty.bounds()
	default:
		return nil, nil
	}
}

// keys returns the key of a write, or both bounds of its range. The end is nil for a
// single key.
func (w *Write) keys() (start, end []byte) {
	switch kind := w.GetKind().(type) {
	case *Write_Put:
		return kind.Put.GetKey(), nil
	case *Write_Delete:
		return kind.Delete, nil
	case *Write_DeleteRange:
		return kind.DeleteRange.bounds()
	default:
		return nil, nil
	}
}

// bounds returns both bounds of the range. The end is never nil, because nil stands for a
// single key.
func (r *Range) bounds() (start, end []byte) {
	if r.GetEnd() == nil {
		return r.GetStart(), []byte{}
	}
	return r.GetStart(), r.GetEnd()
}

func checkKeys(start, end []byte) error {
	if len(start) == 0 {
		return errors.New("empty key")
	}
	if start[0] < FirstOpenSpace {
		return fmt.Errorf("key in reserved keyspace %#02x", start[0])
	}
	if end != nil && bytes.Compare(start, end) >= 0 {
		return errors.New("range ends before it starts")
	}
	return nil
}
