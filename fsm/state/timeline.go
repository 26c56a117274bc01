package state

import (
	"encoding/binary"
	"errors"
	"math"
)

// History describes the earlier states that can still be read.
type History struct {
	// Oldest is the oldest revision that can be read, and OldestMs is the time at which it became current. OldestID is the
	// id of that revision's timeline entry, which has been deleted.
	Oldest, OldestMs, OldestID uint64
	// Bytes is the size of the timeline and the old values, before compression.
	Bytes uint64
	// Continued is the revision at which the history continued after the last restore or recovery, or 0 if there was none.
	Continued uint64
	// Warehouse is set if this History describes a warehouse that has a shorter history than the cluster. Oldest is then the oldest readable
	// revision of that warehouse. See View.In.
	Warehouse string
}

// TimelineEntry describes one revision. The state machine writes it, so its encoding is a part of the replicated format:
//
//	layout 1 | time_ms 8 | id 8 | lost_from 8 | old_bytes 8 | events | replaced keys
//
// A list is encoded as its number of elements, followed by each element's length and bytes. Counts and lengths have four bytes.
type TimelineEntry struct {
	Revision, TimeMs uint64
	// ID is a part of the transaction's id. Two clusters that continue from the same state could use the same revision number for different
	// changes. ID distinguishes their entries.
	ID uint64
	// LostFrom is nonzero if the entry records a restore or a recovery. The restore or recovery skipped the revisions from
	// LostFrom up to this entry, so they don't belong to this history.
	LostFrom uint64
	// Events are encoded records of the type Event.
	Events [][]byte
	// Replaced lists the keys whose old values this revision added to the history. OldBytes is the total size of those values.
	Replaced [][]byte
	OldBytes uint64
}

const (
	timelineLayout = 1
	timelineFixed  = 1 + 4*8
	// timelineRow is the overhead of a stored entry in bytes: the row's key plus the header of the row's value.
	timelineRow = 9 + 10
)

// TimelineKey returns the key of a revision's entry.
func TimelineKey(revision uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{byte(SpaceTimeline)}, revision)
}

// Bytes returns the size of the entry with its old values.
func (e *TimelineEntry) Bytes() uint64 {
	size := timelineRow + timelineFixed
	for _, list := range [][][]byte{e.Events, e.Replaced} {
		size += 4 * (1 + len(list))
		for _, element := range list {
			size += len(element)
		}
	}
	return uint64(size) + e.OldBytes
}

// Append appends the encoded entry.
func (e *TimelineEntry) Append(dst []byte) []byte {
	dst = append(dst, timelineLayout)
	for _, n := range []uint64{e.TimeMs, e.ID, e.LostFrom, e.OldBytes} {
		dst = binary.BigEndian.AppendUint64(dst, n)
	}
	for _, list := range [][][]byte{e.Events, e.Replaced} {
		dst = binary.BigEndian.AppendUint32(dst, uint32(len(list)))
		for _, element := range list {
			dst = append(binary.BigEndian.AppendUint32(dst, uint32(len(element))), element...)
		}
	}
	return dst
}

var errTimelineEntry = errors.New("state: timeline entry of an unknown layout")

// ParseTimelineEntry parses an entry. Its lists point into the value.
func ParseTimelineEntry(v Value) (*TimelineEntry, error) {
	if len(v.Data) < timelineFixed || v.Data[0] != timelineLayout {
		return nil, errTimelineEntry
	}
	number := func(i int) uint64 { return binary.BigEndian.Uint64(v.Data[1+8*i:]) }
	e := &TimelineEntry{Revision: v.Revision, TimeMs: number(0), ID: number(1), LostFrom: number(2), OldBytes: number(3)}
	rest := v.Data[timelineFixed:]
	length := func() (int, bool) {
		if len(rest) < 4 {
			return 0, false
		}
		n := int(binary.BigEndian.Uint32(rest))
		rest = rest[4:]
		return n, n <= len(rest)
	}
	for _, list := range []*[][]byte{&e.Events, &e.Replaced} {
		count, ok := length()
		if !ok {
			return nil, errTimelineEntry
		}
		for range count {
			n, ok := length()
			if !ok {
				return nil, errTimelineEntry
			}
			*list, rest = append(*list, rest[:n:n]), rest[n:]
		}
	}
	return e, nil
}

// Timeline calls fn for the entries after a revision, in order, until fn returns false. An entry's Events and Replaced slices are valid only
// until fn returns.
func (v *View) Timeline(after uint64, fn func(*TimelineEntry) bool) error {
	if after >= v.Present().Revision {
		return nil
	}
	var failed error
	// Start after Oldest at the earliest, to avoid iterating over deleted rows.
	entries := KeyRange{Start: TimelineKey(max(after, v.History.Oldest) + 1), End: TimelineKey(math.MaxUint64)}
	err := v.Scan(entries, func(_ []byte, value Value) bool {
		var e *TimelineEntry
		e, failed = ParseTimelineEntry(value)
		return failed == nil && fn(e)
	})
	return errors.Join(err, failed)
}

// EntryAfter returns the first timeline entry after a revision, or nil if there is none. The result has no Events and no Replaced.
func (v *View) EntryAfter(revision uint64) (first *TimelineEntry, err error) {
	err = v.Timeline(revision, func(e *TimelineEntry) bool {
		e.Events, e.Replaced, first = nil, nil, e
		return false
	})
	return first, err
}

// RevisionAt returns the revision that was current at timeMs, which must not be before History.OldestMs. It ignores revisions
// that have no timeline entry, because they changed only records for which no history is kept.
func (v *View) RevisionAt(timeMs uint64) (uint64, error) {
	low, high := v.History.Oldest, v.Present().Revision
	for low < high {
		middle := low + (high-low)/2
		switch e, err := v.EntryAfter(middle); {
		case err != nil:
			return 0, err
		case e == nil || e.TimeMs > timeMs:
			high = middle
		default:
			low = e.Revision
		}
	}
	return low, nil
}
