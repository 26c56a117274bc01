package ledger

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"errors"

	"github.com/floeberg/floeberg/fsm/state"
)

// Page selects a part of a listing.
type Page struct {
	// Paged reports whether the client sent a page token, even an empty one. Without a token, the client gets the whole listing.
	Paged bool
	// Token is the token from the page before, or "" for the first page.
	Token string
	// Size is the maximal number of entries. Default 1000.
	Size int
	// Filter hides entries that the caller may not see; nil hides none. Pages are
	// counted in visible entries, and no token reveals a hidden one.
	Filter Filter
	// Reversed makes ScanPage begin with the greatest key. Each page then costs a scan of all smaller keys.
	Reversed bool
}

// The default size of a page, and the largest.
const (
	defaultPageSize = 1000
	maxPageSize     = 10000
)

func (p *Page) size() int {
	if p.Size <= 0 {
		return defaultPageSize
	}
	return min(p.Size, maxPageSize)
}

// Filter decides which entries of a listing are visible.
type Filter interface {
	// Allows reports whether the entry of a name is visible. The name is the last
	// part of its path.
	Allows(name string) bool
	// Ranges returns disjoint ranges in byte order that contain all visible names.
	// Nothing outside of them is read.
	Ranges() []state.NameRange
}

// StateFilter is a filter that depends on more than names. A listing calls SetState before it asks the filter.
type StateFilter interface {
	Filter
	SetState(v *state.View)
}

// FilterFunc is a filter without ranges.
type FilterFunc func(name string) bool

// Allows implements Filter.
func (f FilterFunc) Allows(name string) bool { return f(name) }

// Ranges implements Filter: every name may be visible.
func (FilterFunc) Ranges() []state.NameRange { return []state.NameRange{{}} }

// tokenScopeBytes is the length of the hash in a page token. A token consists of this hash and the last key of the page. The hash identifies
// the listing, so that a listing can refuse a token that was issued for another namespace or another kind of entry.
const tokenScopeBytes = 8

func tokenScope(r state.KeyRange) []byte {
	sum := sha256.Sum256(append(append([]byte(nil), r.Start...), r.End...))
	return sum[:tokenScopeBytes]
}

func pageToken(r state.KeyRange, last []byte) string {
	return base64.RawURLEncoding.EncodeToString(append(tokenScope(r), last...))
}

// pageStart returns the key at which a page begins.
func pageStart(r state.KeyRange, token string) ([]byte, error) {
	if token == "" {
		return r.Start, nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(token)
	if err == nil && len(raw) > tokenScopeBytes && bytes.Equal(raw[:tokenScopeBytes], tokenScope(r)) {
		last := raw[tokenScopeBytes:]
		if bytes.Compare(last, r.Start) >= 0 && bytes.Compare(last, r.End) < 0 {
			return after(last), nil
		}
	}
	return nil, Refuse(KindInvalid, "Invalid page token: it does not belong to this listing; start again without a token")
}

// after returns the smallest key greater than key.
func after(key []byte) []byte { return append(bytes.Clone(key), 0) }

// ScanPage reads one page of a range in byte order. It returns the token of the next page, or "" if this page is the last. It calls
// the function read for each entry. If the entry belongs to the listing, read must return a function that adds the entry to the
// page. Otherwise read must return nil.
func ScanPage(v *state.View, all state.KeyRange, page Page, read func(key []byte, value state.Value) (add func(), err error)) (next string, err error) {
	if page.Reversed {
		return scanPageReversed(v, all, page, read)
	}
	return ScanPageIn(v, all, []state.KeyRange{all}, page, read)
}

// OneKey returns the range of a single key.
func OneKey(key []byte) state.KeyRange { return state.KeyRange{Start: key, End: after(key)} }

// ScanPageIn is like ScanPage, but scans only the given parts of the range. The parts must contain all entries of the listing, and must be
// sorted by their start keys. They may overlap.
func ScanPageIn(v *state.View, all state.KeyRange, parts []state.KeyRange, page Page, read func(key []byte, value state.Value) (add func(), err error)) (next string, err error) {
	start, err := pageStart(all, page.Token)
	if err != nil {
		return "", err
	}
	var failed error
	var last []byte
	added := 0
	visit := func(key []byte, value state.Value) bool {
		var add func()
		add, failed = read(key, value)
		switch {
		case failed != nil:
			return false
		case add == nil:
			return true
		case added == page.size():
			next = pageToken(all, last)
			return false
		}
		add()
		added++
		last = append(last[:0], key...)
		return true
	}
	for _, part := range parts {
		if next != "" || bytes.Compare(part.End, start) <= 0 {
			continue
		}
		if bytes.Compare(part.Start, start) < 0 {
			part.Start = start
		}
		err := v.Scan(part, visit)
		if err = errors.Join(err, failed); err != nil {
			return "", Unreadable(err)
		}
		start = part.End
	}
	return next, nil
}
