package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"iter"
	"math"
)

// HasHistory reports whether the state machine keeps the old values of a key. This is a part of the replicated format.
// Records with secrets or permissions have no history.
func HasHistory(key []byte) bool {
	switch Space(key[0]) {
	case SpaceNamespace, SpaceTable, SpaceView, SpaceHead, SpacePart, SpaceLabels:
		return true
	}
	return false
}

// AppendOldValueKey appends the key of a history row to dst. The row stores an old value of the given key. The parameter replacedBy is the
// revision that replaced or deleted that value.
func AppendOldValueKey(dst, key []byte, replacedBy uint64) []byte {
	return binary.BigEndian.AppendUint64(appendName(append(dst, byte(SpaceOldValue)), string(key)), replacedBy)
}

// At returns the view as it was at a revision, which must not be before History.Oldest. Keys without a history have
// their present values. Reading an object by name fails with a ForgottenError if its warehouse's history no longer
// covers the revision. The result is valid as long as v is open, and closing the result closes v.
func (v *View) At(revision uint64) *View {
	present := v.Present()
	then := *present
	then.Reader, then.Revision, then.PermissionsVersion = past{present.Reader, revision}, revision, 0
	then.present, then.release, then.Caches = present, present.Close, Caches{}
	return &then
}

// ReplacedAfter finds the old values of a key that were replaced or deleted after a revision. It returns the revisions at which
// those old values were written.
func (v *View) ReplacedAfter(key []byte, revision uint64) (written []uint64, err error) {
	later := KeyRange{Start: AppendOldValueKey(nil, key, revision+1), End: AppendOldValueKey(nil, key, math.MaxUint64)}
	err = v.Scan(later, func(_ []byte, old Value) bool {
		written = append(written, old.Revision)
		return true
	})
	return written, err
}

// Present returns the view from which At derived v. If v is not a view of the past, it returns v.
func (v *View) Present() *View {
	if v.present != nil {
		return v.present
	}
	return v
}

// IsPast reports whether v is a view of the past, as returned by [View.At].
func (v *View) IsPast() bool { return v.present != nil }

// past reads the state as of a revision. It returns a key's present value if that was written at or before the
// revision. Otherwise it looks up the old value that was current at the revision.
type past struct {
	present  Reader
	revision uint64
}

// Get implements Reader.
func (p past) Get(key []byte) (Value, bool, error) {
	if err := p.checkHorizon(key); err != nil {
		return Value{}, false, err
	}
	v, ok, err := p.present.Get(key)
	if err != nil || !HasHistory(key) || ok && v.Revision <= p.revision {
		return v, ok, err
	}
	v, ok = Value{}, false
	later := KeyRange{Start: AppendOldValueKey(nil, key, p.revision+1), End: AppendOldValueKey(nil, key, math.MaxUint64)}
	err = p.present.Scan(later, func(_ []byte, old Value) bool {
		if ok = old.Revision <= p.revision; ok {
			v = Value{Data: bytes.Clone(old.Data), Revision: old.Revision, Patch: old.Patch}
		}
		return false
	})
	if err == nil {
		v, err = p.whole(key, v)
	}
	return v, ok, err
}

// whole returns the full old value for a history row. If the row is a patch, it reconstructs the value from the key's
// newer values.
func (p past) whole(key []byte, row Value) (Value, error) {
	if !row.Patch {
		return row, nil
	}
	var chain patchChain
	later := KeyRange{Start: AppendOldValueKey(nil, key, p.revision+1), End: AppendOldValueKey(nil, key, math.MaxUint64)}
	more := true
	err := p.present.Scan(later, func(_ []byte, old Value) bool { more = chain.add(old); return more })
	if err == nil && more {
		var newest Value
		newest, _, err = p.present.Get(key)
		chain.add(newest)
	}
	if err != nil {
		return Value{}, err
	}
	data, err := chain.result()
	return Value{Data: data, Revision: row.Revision}, err
}

// Scan implements Reader, for a range in one keyspace.
func (p past) Scan(r KeyRange, fn func(key []byte, v Value) bool) error {
	if !HasHistory(r.Start) {
		return p.present.Scan(r, fn)
	}
	if err := p.checkHorizon(r.Start); err != nil {
		return err
	}
	var failed error
	next, stop := iter.Pull2(func(yield func([]byte, Value) bool) { failed = p.scanOld(r, yield) })
	defer stop()
	oldKey, old, hasOld := next()
	more := true
	// passOld calls fn for the remaining old values with keys that sort before the given key. If the given key is nil, passOld calls fn for all
	// remaining old values.
	passOld := func(before []byte) {
		for ; more && hasOld && (before == nil || bytes.Compare(oldKey, before) < 0); oldKey, old, hasOld = next() {
			more = fn(oldKey, old)
		}
	}
	err := p.present.Scan(r, func(key []byte, v Value) bool {
		if v.Revision <= p.revision {
			passOld(key)
			more = more && failed == nil && fn(key, v)
		}
		return more
	})
	if err == nil {
		passOld(nil)
	}
	return errors.Join(err, failed)
}

// seekAfter is how many old values of one key a scan steps over one by one. After that many, it seeks past the rest, which is faster.
const seekAfter = 16

// OldValuesOf returns the range of the old values of the keys in a range.
func OldValuesOf(r KeyRange) KeyRange {
	bound := func(key []byte) []byte { return appendEscaped([]byte{byte(SpaceOldValue)}, string(key)) }
	return KeyRange{Start: bound(r.Start), End: bound(r.End)}
}

// scanOld calls fn for the old values that the keys of a range had at the revision.
func (p past) scanOld(r KeyRange, fn func(key []byte, v Value) bool) error {
	all := OldValuesOf(r)
	var failed error
	for from := all.Start; from != nil && failed == nil; {
		rows := KeyRange{Start: from, End: all.End}
		from = nil
		last, repeats := "", 0
		err := p.present.Scan(rows, func(row []byte, v Value) bool {
			key, rest, err := cutName(row[1:])
			if err != nil || len(rest) != 8 {
				failed = ErrBadKey
				return false
			}
			replacedLater := binary.BigEndian.Uint64(rest) > p.revision
			if repeats++; key != last {
				last, repeats = key, 0
			}
			switch {
			case replacedLater && v.Revision <= p.revision:
				v, failed = p.whole([]byte(key), v)
				return failed == nil && fn([]byte(key), v)
			case repeats < seekAfter:
				return true
			case replacedLater:
				from = AppendOldValueKey(nil, []byte(key), math.MaxUint64)
			default:
				from = AppendOldValueKey(nil, []byte(key), p.revision+1)
			}
			return false
		})
		failed = errors.Join(failed, err)
	}
	return failed
}
