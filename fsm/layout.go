package fsm

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// The numbers below are part of the replicated format: nodes with different numbers end up with different bytes. A
// change needs a new log command that switches all nodes at one index.
const (
	// keepEvents is how many recent events the state retains while the command version is below command.HistoryVersion.
	keepEvents = 4096
	// forgetRows limits how much history one transaction deletes. The deletion stops once it has reached this number of rows.
	forgetRows = 1024
	// patchFromBytes is the minimum size of an old value that may be stored as a patch. The values that an ordinary
	// append replaces are smaller.
	patchFromBytes = 2048
	// patchRowBytes is the overhead of reading one more row, expressed as an equivalent number of value bytes.
	patchRowBytes = 256
	// sweepPerCommand limits how many expired keys one command removes, so that many keys that expire together can't
	// stall the log. It is well above the number of keys that one transaction can add, so sweeping keeps up.
	sweepPerCommand = 32
	// identityGraceMs is how long the machine remembers a transaction's id and outcome after the transaction's deadline. A proposer stops
	// retrying at the deadline, but its last attempt may still be in flight.
	identityGraceMs = 60_000
	// identityStepMs rounds up the expiry of transaction ids. All ids that expire within a second are then swept
	// together, instead of a few with every entry.
	identityStepMs = 1_000
)

// valueVersion is the first byte of every stored value and identifies its layout:
//
//	version 1 | flags 1 | revision 8 | expires_ms 8, if flagExpires | data
//
// Only old values have flagPatch.
const (
	valueVersion   = 1
	flagExpires    = 0x01
	flagPatch      = 0x02
	valueFixed     = 2 + 8
	valueExpiresAt = valueFixed
)

type storedValue struct {
	revision  uint64
	expiresMs uint64
	patch     bool
	data      []byte
}

func appendValue(dst []byte, v storedValue) []byte {
	var flags byte
	if v.expiresMs != 0 {
		flags |= flagExpires
	}
	if v.patch {
		flags |= flagPatch
	}
	dst = append(dst, valueVersion, flags)
	dst = binary.BigEndian.AppendUint64(dst, v.revision)
	if v.expiresMs != 0 {
		dst = binary.BigEndian.AppendUint64(dst, v.expiresMs)
	}
	return append(dst, v.data...)
}

// parseValue parses a stored value. Its data points into raw.
func parseValue(raw []byte) (storedValue, error) {
	if len(raw) < valueFixed || raw[0] != valueVersion || raw[1]&^(flagExpires|flagPatch) != 0 {
		return storedValue{}, fmt.Errorf("%w: stored value of an unknown layout", ErrCorrupt)
	}
	v := storedValue{revision: binary.BigEndian.Uint64(raw[2:]), patch: raw[1]&flagPatch != 0, data: raw[valueFixed:]}
	if raw[1]&flagExpires == 0 {
		return v, nil
	}
	if len(v.data) < 8 {
		return storedValue{}, fmt.Errorf("%w: truncated stored value", ErrCorrupt)
	}
	v.expiresMs = binary.BigEndian.Uint64(raw[valueExpiresAt:])
	v.data = v.data[8:]
	return v, nil
}

// live reports whether a value has not expired at a point in steady time.
func (v storedValue) live(nowMs uint64) bool {
	return v.expiresMs == 0 || v.expiresMs > nowMs
}

// appendExpiryKey appends a key of the expiry index to dst. The index has one empty row for each expiring key, sorted
// by expiry time.
func appendExpiryKey(dst []byte, expiresMs uint64, key []byte) []byte {
	dst = append(dst, byte(state.SpaceExpiry))
	dst = binary.BigEndian.AppendUint64(dst, expiresMs)
	return append(dst, key...)
}

func parseExpiryKey(row []byte) (expiresMs uint64, key []byte, err error) {
	if len(row) < 10 || row[0] != byte(state.SpaceExpiry) {
		return 0, nil, fmt.Errorf("%w: malformed row %x of the expiry index", ErrCorrupt, row)
	}
	return binary.BigEndian.Uint64(row[1:]), row[9:], nil
}

func appendIdentityKey(dst, id []byte) []byte {
	return append(append(dst, byte(state.SpaceIdentity)), id...)
}

// identityEnd returns the time from which a transaction's id and outcome may be forgotten.
func identityEnd(deadlineMs uint64) uint64 {
	if deadlineMs > math.MaxUint64-identityGraceMs-identityStepMs {
		return math.MaxUint64
	}
	return (deadlineMs + identityGraceMs + identityStepMs) / identityStepMs * identityStepMs
}

// identityVersion is the first byte of a remembered outcome:
//
//	version 1 | outcome 1 | failed 4 | revision 8 | index 8
const (
	identityVersion = 1
	identityBytes   = 1 + 1 + 4 + 8 + 8
)

func appendIdentity(dst []byte, r command.Result) []byte {
	dst = append(dst, identityVersion, byte(r.Outcome))
	dst = binary.BigEndian.AppendUint32(dst, uint32(int32(r.Failed)))
	dst = binary.BigEndian.AppendUint64(dst, r.Revision)
	return binary.BigEndian.AppendUint64(dst, r.Index)
}

func parseIdentity(raw []byte) (command.Result, error) {
	if len(raw) != identityBytes || raw[0] != identityVersion {
		return command.Result{}, fmt.Errorf("%w: remembered outcome of an unknown layout", ErrCorrupt)
	}
	return command.Result{
		Outcome:  command.Outcome(raw[1]),
		Failed:   int(int32(binary.BigEndian.Uint32(raw[2:]))),
		Revision: binary.BigEndian.Uint64(raw[6:]),
		Index:    binary.BigEndian.Uint64(raw[14:]),
	}, nil
}

func appendEventKey(dst []byte, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(append(dst, byte(state.SpaceEvent)), seq)
}

// counters are the machine's replicated bookkeeping, in one row of SpaceSystem:
//
//	version 1 | revision 8 | time_ms 8 | events 8
type counters struct {
	// revision is the revision of the last transaction that wrote something.
	revision uint64
	// steadyMs is steady time; see package calendar.
	steadyMs uint64
	// events is the number of events so far, which is also the number of the last one.
	events uint64
}

const (
	countersVersion = 1
	countersBytes   = 1 + 3*8
)

var countersKey = []byte{byte(state.SpaceSystem), 0x01}

func (c counters) append(dst []byte) []byte {
	dst = append(dst, countersVersion)
	dst = binary.BigEndian.AppendUint64(dst, c.revision)
	dst = binary.BigEndian.AppendUint64(dst, c.steadyMs)
	return binary.BigEndian.AppendUint64(dst, c.events)
}

func parseCounters(raw []byte) (counters, error) {
	if len(raw) != countersBytes || raw[0] != countersVersion {
		return counters{}, fmt.Errorf("%w: counters of an unknown layout", ErrCorrupt)
	}
	return counters{
		revision: binary.BigEndian.Uint64(raw[1:]),
		steadyMs: binary.BigEndian.Uint64(raw[9:]),
		events:   binary.BigEndian.Uint64(raw[17:]),
	}, nil
}

// versionKey is the key of the row in SpaceSystem that stores the command version in use. If the cluster has never raised the version, the row
// does not exist.
//
//	layout 1 | version 4
var versionKey = []byte{byte(state.SpaceSystem), 0x02}

const (
	versionLayout = 1
	versionBytes  = 1 + 4
)

func appendVersion(dst []byte, version uint32) []byte {
	return binary.BigEndian.AppendUint32(append(dst, versionLayout), version)
}

func parseVersion(raw []byte) (uint32, error) {
	if len(raw) != versionBytes || raw[0] != versionLayout {
		return 0, fmt.Errorf("%w: command version of an unknown layout", ErrCorrupt)
	}
	return binary.BigEndian.Uint32(raw[1:]), nil
}

// pastKey is the row of SpaceSystem with the state.History, from command.HistoryVersion on.
//
//	layout 1 | oldest 8 | oldest_ms 8 | oldest_id 8 | bytes 8 | continued 8
var pastKey = []byte{byte(state.SpaceSystem), 0x03}

const (
	pastLayout = 1
	pastBytes  = 1 + 5*8
)

func appendPast(dst []byte, h state.History) []byte {
	dst = append(dst, pastLayout)
	for _, n := range []uint64{h.Oldest, h.OldestMs, h.OldestID, h.Bytes, h.Continued} {
		dst = binary.BigEndian.AppendUint64(dst, n)
	}
	return dst
}

func parsePast(raw []byte) (state.History, error) {
	if len(raw) != pastBytes || raw[0] != pastLayout {
		return state.History{}, fmt.Errorf("%w: extent of the history of an unknown layout", ErrCorrupt)
	}
	number := func(i int) uint64 { return binary.BigEndian.Uint64(raw[1+8*i:]) }
	return state.History{Oldest: number(0), OldestMs: number(1), OldestID: number(2), Bytes: number(3), Continued: number(4)}, nil
}

// position is the position of the state in the log. It is one row of SpaceMeta, written in the same batch as the
// state that it describes:
//
//	version 1 | index 8 | term 8 | checksum 16
type position struct {
	index, term uint64
	sum         Sum
}

const (
	positionVersion = 1
	positionBytes   = 1 + 8 + 8 + 16
)

var positionKey = []byte{byte(state.SpaceMeta), 0x01}

func (p position) append(dst []byte) []byte {
	dst = append(dst, positionVersion)
	dst = binary.BigEndian.AppendUint64(dst, p.index)
	dst = binary.BigEndian.AppendUint64(dst, p.term)
	sum := p.sum.Bytes()
	return append(dst, sum[:]...)
}

func parsePosition(raw []byte) (position, error) {
	if len(raw) != positionBytes || raw[0] != positionVersion {
		return position{}, fmt.Errorf("%w: applied index of an unknown layout", ErrCorrupt)
	}
	return position{
		index: binary.BigEndian.Uint64(raw[1:]),
		term:  binary.BigEndian.Uint64(raw[9:]),
		sum:   sumFromBytes([16]byte(raw[17:])),
	}, nil
}
