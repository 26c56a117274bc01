package fsm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// replicatedMs returns the state's current replicated time, which is the date that users see, in milliseconds since the Unix epoch.
func (m *appliedState) replicatedMs() uint64 { return m.calendar.Time(m.steadyMs) }

// calendarKey is the key of the row in SpaceSystem that stores the calendar. If a cluster's time was never set, this row does not exist. The
// row has the following fields, with their sizes in bytes:
//
//	layout 1 | offset_ms 8 | for each gap: from_ms 8 | to_ms 8 | off 1
var calendarKey = []byte{byte(state.SpaceSystem), 0x04}

const (
	calendarLayout = 1
	calendarBytes  = 1 + 8
	gapBytes       = 8 + 8 + 1
)

func appendCalendar(dst []byte, c calendar.Calendar) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, calendarLayout), uint64(c.OffsetMs))
	for _, g := range c.Gaps {
		var off byte
		if g.Off {
			off = 1
		}
		dst = append(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, g.FromMs), g.ToMs), off)
	}
	return dst
}

func parseCalendar(raw []byte) (c calendar.Calendar, err error) {
	if len(raw)%gapBytes != calendarBytes || raw[0] != calendarLayout {
		return c, fmt.Errorf("%w: calendar of an unknown layout", ErrCorrupt)
	}
	c.OffsetMs = int64(binary.BigEndian.Uint64(raw[1:]))
	for g := range slices.Chunk(raw[calendarBytes:], gapBytes) {
		c.Gaps = append(c.Gaps, calendar.Gap{FromMs: binary.BigEndian.Uint64(g), ToMs: binary.BigEndian.Uint64(g[8:]), Off: g[16] != 0})
	}
	return c, nil
}

// setTime applies a SetTime command, which changes the offset of replicated time from steady time.
func (b *batch) setTime(s *command.SetTime) error {
	if s == nil {
		return nil
	}
	from := b.pos.replicatedMs()
	b.pos.calendar.OffsetMs = s.GetOffsetMs()
	return b.leapFrom(from, s.GetAfterStart())
}

// leapFrom records in the calendar that replicated time has jumped from fromMs to its current value.
func (b *batch) leapFrom(fromMs uint64, off bool) error {
	c, to := &b.pos.calendar, b.pos.replicatedMs()
	before := c.Gaps
	c.Gaps = c.Gaps.Leap(fromMs, to, off)
	var err error
	if c.OffsetMs == 0 && len(c.Gaps) == 0 {
		err = b.remove(calendarKey, nil)
	} else {
		err = b.set(calendarKey, appendCalendar(nil, *c))
	}
	if err != nil || to >= fromMs {
		return err
	}
	return b.moveTimelineBack(to, fromMs-to, before)
}

// moveTimelineBack is called after replicated time was set back by byMs, to nowMs. It corrects the history's timeline entries that now lie in
// the future. Each timestamp moves back by byMs, minus the total length of the later gaps (see calendar.Gap). Subtracting the gaps keeps the
// timeline sorted.
func (b *batch) moveTimelineBack(nowMs, byMs uint64, gaps calendar.Gaps) error {
	var later []uint64
	var lowest uint64
	if b.pos.past.OldestMs <= nowMs {
		lowest = b.pos.past.OldestMs
	}
	err := eachEntry(b.rows, 0, func(e *state.TimelineEntry) (bool, error) {
		if e.TimeMs > nowMs {
			later = append(later, e.Revision)
		} else {
			lowest = e.TimeMs
		}
		return true, nil
	})
	if err != nil {
		return err
	}
	move := func(ms uint64) uint64 {
		if ms <= nowMs {
			return ms
		}
		back := byMs - min(gaps.After(ms), byMs)
		return min(max(ms-min(back, ms), lowest), nowMs)
	}
	b.pos.past.OldestMs = move(b.pos.past.OldestMs)
	for _, revision := range later {
		err := b.rewrite(state.TimelineKey(revision), func(v *storedValue) error {
			e, err := state.ParseTimelineEntry(state.Value{Data: v.data, Revision: v.revision})
			if err == nil {
				e.TimeMs = move(e.TimeMs)
				v.data = e.Append(nil)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	horizons, err := b.keysOf(state.SpaceHorizon)
	for _, key := range horizons {
		if err == nil {
			err = b.rewrite(key, func(v *storedValue) error {
				binary.BigEndian.PutUint64(v.data, move(binary.BigEndian.Uint64(v.data)))
				return nil
			})
		}
	}
	return err
}

// continueTime adopts the calendar gaps of a restored state. The cluster keeps its own steady time and offset. Expiry is stored
// in steady time, so continueTime converts the expiry of each restored value to this cluster's steady time. The value then
// expires at the same replicated time as before.
func (b *batch) continueTime(restored appliedState) error {
	if b.pos.version < command.SetTimeVersion {
		b.pos.steadyMs = max(b.pos.steadyMs, restored.steadyMs)
		return nil
	}
	b.pos.calendar.Gaps = restored.calendar.Gaps
	if err := b.leapFrom(restored.replicatedMs(), true); err != nil || b.pos.calendar.OffsetMs == restored.calendar.OffsetMs {
		return err
	}
	rows, err := b.keysOf(state.SpaceExpiry)
	if err != nil {
		return err
	}
	for _, row := range rows {
		was, key, err := parseExpiryKey(row)
		if err != nil {
			return err
		}
		if key[0] == byte(state.SpaceIdentity) {
			continue
		}
		expiresMs := b.pos.calendar.Steady(restored.calendar.Time(was))
		if err := b.cancelExpiry(was, key); err != nil {
			return err
		}
		if err := b.rewrite(key, func(v *storedValue) error { v.expiresMs = expiresMs; return nil }); err != nil {
			return err
		}
		if err := b.scheduleExpiry(expiresMs, key); err != nil {
			return err
		}
	}
	return nil
}

// keysOf returns copies of the keys in a keyspace.
func (b *batch) keysOf(space state.Space) (keys [][]byte, err error) {
	all := state.SpaceRange(space)
	for row, err := range scan(b.rows, all.Start, all.End) {
		if err != nil {
			return nil, err
		}
		keys = append(keys, bytes.Clone(row.key))
	}
	return keys, nil
}

// rewrite changes a stored value in place. The value keeps its revision.
func (b *batch) rewrite(key []byte, change func(*storedValue) error) error {
	var next []byte
	err := readRow(b.rows, key, func(raw []byte) error {
		v, err := parseValue(bytes.Clone(raw))
		if err == nil {
			err = change(&v)
		}
		next = appendValue(nil, v)
		return err
	})
	if err != nil || next == nil {
		return err
	}
	return b.set(key, next)
}
