package archive

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/floeberg/floeberg/fsm"
)

// Position identifies an entry of the log by index and term.
type Position struct{ Index, Term uint64 }

// After yields the entries after a position in batches, in order and without gaps, up to the end of the archive. If entries are
// missing before the end of the archive, the sequence ends with ErrGap. If a segment is damaged and no other segment has its
// entries, the sequence ends with the damaged segment's error.
func (a *Archive) After(ctx context.Context, from Position) iter.Seq2[[]fsm.Entry, error] {
	return func(yield func([]fsm.Entry, error) bool) {
		r, err := a.newReader(ctx, from.Index)
		if err != nil {
			yield(nil, err)
			return
		}
		defer r.ahead.Stop()
		for {
			r.skipThrough(from.Index)
			next, err := r.entriesAfter(from)
			if err != nil {
				yield(nil, err)
				return
			}
			if len(next) == 0 || !yield(next, nil) {
				return
			}
			last := next[len(next)-1]
			from = Position{last.Index, last.Term}
		}
	}
}

// candidate is a segment that continues the log after a position.
type candidate struct {
	entries []fsm.Entry
	// certain is true if the entry just before this candidate's entries is known to have the position's term. Otherwise only its
	// index is known to match.
	certain bool
}

// entriesAfter returns entries that come after the position from. It takes them from a single segment. If several segments continue
// the log, it picks the segment with the highest term. If another segment has a higher term for one of the entries, the result ends
// before that entry.
func (r *reader) entriesAfter(from Position) ([]fsm.Entry, error) {
	var found []candidate
	var broken error
	later := uint64(0)
	for _, s := range r.segments {
		if s.First > from.Index+1 {
			if later == 0 {
				later = s.First
			}
			continue
		}
		h, entries, err := r.read(s)
		switch {
		case errors.Is(err, ErrDamaged):
			broken = errors.Join(broken, err)
			continue
		case err != nil:
			return nil, err
		}
		if c, ok := continues(h, entries, from); ok {
			found = append(found, c)
		}
	}
	switch {
	case len(found) > 0:
	case broken != nil:
		return nil, broken
	case later > 0:
		return nil, fmt.Errorf("%w: entries %d to %d are missing", ErrGap, from.Index+1, later-1)
	default:
		return nil, nil
	}
	return r.truncateDiverged(from, chooseHistory(found))
}

// truncateDiverged cuts off the entries in run at the first index for which another segment has an entry with a higher term.
func (r *reader) truncateDiverged(from Position, run []fsm.Entry) ([]fsm.Entry, error) {
	for _, s := range r.segments {
		last := run[len(run)-1]
		if s.First <= from.Index+1 || s.First > last.Index || s.Term <= last.Term {
			continue
		}
		_, entries, err := r.read(s)
		if errors.Is(err, ErrDamaged) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for i, e := range entries {
			at := s.First - run[0].Index + uint64(i)
			if at >= uint64(len(run)) {
				break
			}
			if e.Term > run[at].Term {
				run = run[:at]
				break
			}
		}
	}
	return run, nil
}

// continues returns the entries of a segment that come after the position from. It also reports whether the segment belongs to the
// same log history as that position.
func continues(h Header, entries []fsm.Entry, from Position) (candidate, bool) {
	if h.First > from.Index {
		known := h.PrevTerm != 0 && from.Term != 0
		return candidate{entries, known}, !known || h.PrevTerm == from.Term
	}
	at := entries[from.Index-h.First]
	return candidate{entries[from.Index-h.First+1:], true}, from.Term == 0 || at.Term == from.Term
}

// chooseHistory returns the entries of the candidate with the highest term. It compares two candidates at the first index at
// which their terms differ.
func chooseHistory(found []candidate) []fsm.Entry {
	best := found[0]
	for _, c := range found[1:] {
		n := min(len(best.entries), len(c.entries))
		i := 0
		for i < n && best.entries[i].Term == c.entries[i].Term {
			i++
		}
		switch {
		case i < n && c.entries[i].Term > best.entries[i].Term:
			best = c
		case i == n && (c.certain && !best.certain || c.certain == best.certain && len(c.entries) > len(best.entries)):
			best = c
		}
	}
	return best.entries
}
