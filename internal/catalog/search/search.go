// Package search finds namespaces, tables and views by their names, columns, comments, properties, labels,
// locations and UUIDs.
package search

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Kind is the type of a hit.
type Kind string

// The kinds, in the order in which results are sorted.
const (
	Namespace Kind = "namespace"
	Table     Kind = "table"
	View      Kind = "view"
)

// Hit is something that was found.
type Hit struct {
	Kind      Kind
	Warehouse string
	// Namespace has the levels above the name.
	Namespace []string
	Name      string
	// Matches lists the first few texts, other than the name, that contain a word of the query.
	Matches []Match
}

// Match is a text, such as a column name or a comment, that contains a word of the query.
type Match struct {
	Place Place
	// Column is the column that a comment or a label belongs to, or empty.
	Column string
	Text   string
}

// Place is the kind of text that matched.
type Place string

// The kinds of text in which a query can match.
const (
	InColumn   Place = "column"
	InComment  Place = "comment"
	InLocation Place = "location"
	InUUID     Place = "uuid"
	InProperty Place = "property"
	InLabel    Place = "label"
)

// Query describes a search.
type Query struct {
	// Text has one or more words. A hit contains all of them as substrings, ignoring case and accents.
	Text string
	// Warehouse restricts the search to the named warehouse. If it is empty, all warehouses are searched.
	Warehouse string
	// Token is Result.Next of the previous page. Size is the maximum number of hits, by default 50.
	Token string
	Size  int
}

// Result is one page. Hits whose names contain the words come first.
type Result struct {
	Index uint64
	Hits  []Hit
	// Next is the token of the next page, or empty.
	Next string
	// OnlyNames is true if only names were searched, because indexing the other texts would need too much memory.
	OnlyNames bool
}

const (
	defaultSize, maxSize = 50, 1000
	maxWords             = 8
	maxTextBytes         = 1024
	maxMatches           = 5
	// keptFor is how long the index stays in memory after the last search.
	keptFor = 15 * time.Minute
)

// Index serves queries from memory. The first query builds it.
type Index struct {
	ledger *ledger.Ledger
	bytes  int64

	lock    chan struct{} // a mutex with capacity 1 that guards the fields below
	content content
	forget  *time.Timer
}

// New returns an index that needs no more than about this many bytes. If the catalog's texts don't fit, only names are
// indexed.
func New(l *ledger.Ledger, bytes int64) *Index {
	x := &Index{ledger: l, bytes: bytes, lock: make(chan struct{}, 1)}
	x.forget = time.AfterFunc(keptFor, func() {
		x.lock <- struct{}{}
		x.content = content{}
		<-x.lock
	})
	return x
}

// Find returns the visible namespaces, tables and views that have all words of a query.
func (x *Index) Find(ctx context.Context, read ledger.Read, q Query, visible func(*Hit) bool) (*Result, error) {
	words := wordsOf(q.Text)
	switch {
	case len(words) == 0:
		return nil, ledger.Refuse(ledger.KindInvalid, "The query has no words: enter a part of a name, a column, a comment, a label, a location or a UUID")
	case len(words) > maxWords || len(q.Text) > maxTextBytes:
		return nil, ledger.Refuse(ledger.KindInvalid, "The query is too long: it may have %d words and %d bytes", maxWords, maxTextBytes)
	}
	after, err := parseToken(q.Token)
	if err != nil {
		return nil, err
	}
	c, err := x.current(ctx, read)
	if err != nil {
		return nil, err
	}
	out := &Result{Index: c.index, OnlyNames: c.onlyNames}
	size := min(cmp.Or(q.Size, defaultSize), maxSize)
	for _, f := range c.find(words) {
		if f.compare(after) <= 0 {
			continue
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		hit, err := parseKey(f.key)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if elsewhere := q.Warehouse != "" && hit.Warehouse != q.Warehouse; elsewhere || !visible(hit) {
			continue
		}
		// Set Next only after finding another visible hit, so that the token does not reveal hidden objects.
		if len(out.Hits) == size {
			out.Next = after.token()
			break
		}
		c.addMatches(hit, f.entry, words)
		out.Hits, after = append(out.Hits, *hit), f.place
	}
	return out, nil
}

// current updates the index and returns its content, which has all changes from before the call. Only one
// update runs at a time.
func (x *Index) current(ctx context.Context, read ledger.Read) (content, error) {
	v, err := x.ledger.View(ctx, read)
	if err != nil {
		return content{}, err
	}
	defer v.Close()
	select {
	case x.lock <- struct{}{}:
		defer func() { <-x.lock }()
	case <-ctx.Done():
		return content{}, ctx.Err()
	}
	x.forget.Reset(keptFor)
	if x.content.index >= v.Index { // a later search may have taken the lock first
		return x.content, nil
	}
	x.content, err = x.content.update(ctx, v, x.bytes) // keep the progress after an error, for the next search
	return x.content, err
}

// place is the position of a hit in a result: by rank, then by key.
type place struct {
	rank byte
	key  string
}

func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.rank, other.rank), cmp.Compare(p.key, other.key))
}

func (p place) token() string {
	return base64.RawURLEncoding.EncodeToString(append([]byte{p.rank}, p.key...))
}

func parseToken(token string) (place, error) {
	raw, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || token != "" && len(raw) < 2 {
		return place{}, ledger.Refuse(ledger.KindInvalid, "Invalid page token: use the one of the page before")
	}
	if token == "" {
		return place{}, nil
	}
	return place{raw[0], string(raw[1:])}, nil
}

var errUnknownKey = errors.New("search: unknown kind of key")

// parseKey converts the state key of a namespace, table or view into a Hit.
func parseKey(key string) (hit *Hit, err error) {
	hit = &Hit{}
	raw := []byte(key)
	switch state.Space(key[0]) {
	case state.SpaceNamespace:
		hit.Kind = Namespace
		hit.Warehouse, hit.Namespace, err = state.NamespacePath(raw)
		if last := len(hit.Namespace) - 1; last >= 0 {
			hit.Namespace, hit.Name = hit.Namespace[:last], hit.Namespace[last]
		}
	case state.SpaceTable:
		hit.Kind = Table
		hit.Warehouse, hit.Namespace, hit.Name, err = state.TableName(raw)
	case state.SpaceView:
		hit.Kind = View
		hit.Warehouse, hit.Namespace, hit.Name, err = state.ViewName(raw)
	default:
		return nil, errUnknownKey
	}
	return hit, err
}

// Path returns the levels of the hit's namespace, followed by its name.
func (h *Hit) Path() []string { return append(slices.Clip(h.Namespace), h.Name) }
