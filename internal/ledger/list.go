package ledger

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"github.com/floeberg/floeberg/fsm/state"
)

// A listing reads in chunks. A chunk ends after listChunk visible entries or scanChunk scanned entries. The iterator is
// closed between chunks, so a slow client holds only the view open.
const (
	listChunk = 500
	scanChunk = 5000
)

// maxScanned limits the number of entries that are scanned for one page, in case a filter hides nearly all entries. Beyond the limit, the page
// ends as soon as another visible entry is found. The page can't end exactly at the limit, for two reasons:
//   - The page token would reveal a hidden entry.
//   - The page could be empty, and clients treat an empty page as the last one.
const maxScanned = 1_000_000

// List is a listing from one fixed state. Entries are streamed as they are read, so a response may be larger than a
// node's memory. Close it exactly once.
type List[T any] struct {
	// Index is the log index that the listing reflects.
	Index uint64

	view   *state.View
	all    state.KeyRange
	start  []byte
	size   int    // page size; 0 means unlimited
	most   int    // limit of scanned entries for one page; see maxScanned
	filter Filter // nil hides nothing
	entry  func(key []byte) (T, error)
}

// NewList makes a listing of one page of a range. The list owns the view from then on,
// unless an error is returned.
func NewList[T any](v *state.View, all state.KeyRange, page Page, entry func(key []byte) (T, error)) (*List[T], error) {
	start, err := pageStart(all, page.Token)
	if err != nil {
		return nil, err
	}
	if f, ok := page.Filter.(StateFilter); ok {
		f.SetState(v)
	}
	l := &List[T]{Index: v.Index, view: v, all: all, start: start, most: maxScanned, filter: page.Filter, entry: entry}
	if page.Paged {
		l.size = page.size()
	}
	return l, nil
}

// Close releases the view.
func (l *List[T]) Close() { l.view.Close() }

// Each calls fn for each entry in byte order until fn returns an error or ctx ends. It
// returns the token of the next page, or "" if this is the last. Call it once.
func (l *List[T]) Each(ctx context.Context, fn func(T) error) (next string, err error) {
	w := walk[T]{List: l, fn: fn}
	names := []state.NameRange{{}}
	if l.filter != nil {
		names = l.filter.Ranges()
	}
	for _, r := range names {
		if err := ctx.Err(); err != nil {
			return "", err
		}
		keys := state.KeysIn(l.all, r)
		if bytes.Compare(keys.End, l.start) <= 0 {
			continue
		}
		if r.IsSingle() && l.filter != nil {
			err = w.readOne(r.From)
		} else {
			err = w.readRange(ctx, keys)
		}
		if err != nil {
			return "", err
		}
		if w.full {
			return pageToken(l.all, w.last), nil
		}
	}
	return "", nil
}

// walk is the progress of one call of Each.
type walk[T any] struct {
	*List[T]
	fn      func(T) error
	last    []byte // key of the last visible entry
	visible int    // entries passed to fn
	scanned int    // entries read
	full    bool   // the page is full and another entry follows
}

func (w *walk[T]) readRange(ctx context.Context, keys state.KeyRange) error {
	if bytes.Compare(keys.Start, w.start) < 0 {
		keys.Start = w.start
	}
	chunk := make([]T, 0, min(listChunk, cmp.Or(w.size, listChunk)))
	for more := true; more && !w.full; {
		if err := ctx.Err(); err != nil {
			return err
		}
		chunk, more = chunk[:0], false
		var failed error
		var at []byte
		scanned := 0
		err := w.view.Scan(keys, func(key []byte, _ state.Value) bool {
			if more = len(chunk) == listChunk || scanned == scanChunk || ctx.Err() != nil; more {
				return false
			}
			at = append(at[:0], key...)
			scanned++
			w.scanned++
			var visible bool
			if visible, failed = w.allows(key); failed != nil || !visible {
				return failed == nil
			}
			// Report a next page only after finding a visible entry for it. An empty last page would reveal that hidden
			// entries exist.
			if w.full = w.isFull(); w.full {
				return false
			}
			var entry T
			if entry, failed = w.entry(key); failed != nil {
				return false
			}
			chunk = append(chunk, entry)
			w.last = append(w.last[:0], key...)
			w.visible++
			return true
		})
		if err := errors.Join(err, failed); err != nil {
			return Unreadable(err)
		}
		for _, entry := range chunk {
			if err := w.fn(entry); err != nil {
				return err
			}
		}
		keys.Start = after(at)
	}
	return nil
}

// isFull reports whether the page ends before the next visible entry.
func (w *walk[T]) isFull() bool {
	return w.size > 0 && (w.visible == w.size || w.visible > 0 && w.scanned > w.most)
}

func (w *walk[T]) allows(key []byte) (bool, error) {
	if w.filter == nil {
		return true, nil
	}
	name, err := state.NameIn(w.all, key)
	return err == nil && w.filter.Allows(name), err
}

// readOne reads the entry of one name. It checks the filter first, so that the response time does not reveal whether a
// hidden entry exists.
func (w *walk[T]) readOne(name string) error {
	key := state.KeyIn(w.all, name)
	if bytes.Compare(key, w.start) < 0 || !w.filter.Allows(name) {
		return nil
	}
	if _, ok, err := w.view.Get(key); err != nil {
		return Unreadable(err)
	} else if !ok {
		return nil
	}
	if w.full = w.isFull(); w.full {
		return nil
	}
	entry, err := w.entry(key)
	if err != nil {
		return Unreadable(err)
	}
	w.last = key
	w.visible++
	return w.fn(entry)
}
