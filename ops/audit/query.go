package audit

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"
)

// Query selects records. An empty field matches all records.
type Query struct {
	// Caller is the id or the name of a principal, or the id of an API key. If Caller is the id of an API key, KeyOwner holds the key's
	// principal. In that case, a record without a KeyID matches if the record's principal equals KeyOwner.
	Caller   string `json:"caller,omitempty"`
	KeyOwner string `json:"key_owner,omitempty"`
	Tenant   string `json:"tenant,omitempty"`
	// Action selects the records with this action or operation. ExceptAction excludes the records with this action or
	// operation.
	Action       string `json:"action,omitempty"`
	ExceptAction string `json:"except_action,omitempty"`
	// Changes selects the outcomes of changes, and the denials of changes.
	Changes   bool    `json:"changes,omitempty"`
	Decision  Verdict `json:"decision,omitempty"`
	Event     Event   `json:"event,omitempty"`
	RequestID string  `json:"request_id,omitempty"`
	Node      string  `json:"node,omitempty"`
	// Warehouse and Resource are matched against a record's Resource, Object and To. Resource is a path, such as a namespace's
	// levels and a table's name. A query for a path also matches everything below that path.
	Warehouse string   `json:"warehouse,omitempty"`
	Resource  []string `json:"resource,omitempty"`
	// Since is inclusive, and Until is exclusive.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// matches reports whether the query selects a record.
func (q *Query) matches(r *Record) bool {
	for _, f := range [...]struct{ want, is string }{
		{q.Tenant, r.Tenant}, {string(q.Decision), string(r.Decision)},
		{string(q.Event), string(r.Event)}, {q.RequestID, r.RequestID}, {q.Node, r.Node},
	} {
		if f.want != "" && f.want != f.is {
			return false
		}
	}
	switch {
	case !q.matchesCaller(r),
		q.Action != "" && !r.hasAction(q.Action), q.ExceptAction != "" && r.hasAction(q.ExceptAction),
		q.Changes && !r.isChange(), !q.matchesResource(r):
		return false
	}
	return (q.Since.IsZero() || !r.Time.Before(q.Since)) && (q.Until.IsZero() || r.Time.Before(q.Until))
}

func (q *Query) matchesResource(r *Record) bool {
	if q.Warehouse == "" && len(q.Resource) == 0 {
		return true
	}
	for _, of := range [...]*Resource{r.Resource, r.Object, r.To} {
		switch {
		case of == nil, q.Warehouse != "" && of.Warehouse != q.Warehouse:
		case of.isWithin(q.Resource):
			return true
		case of == r.Object && len(of.Path()) == 0 && slices.Equal(q.Resource, []string{of.Warehouse}):
			return true // a change of the warehouse itself, or of its policies
		}
	}
	return false
}

func (r *Record) hasAction(name string) bool { return name == r.Action || name == r.Operation }

// isChange reports whether a record is the outcome or the denial of a change. A stored denial may have neither Operation
// nor KeyID, so isChange classifies such a denial by its action. A few reads need the same action as a change, so their
// denials are counted as changes too.
func (r *Record) isChange() bool {
	return r.Event == Outcome || r.Decision == Deny && (r.Operation != "" || r.KeyID == "" && slices.Contains(changeActions, r.Action))
}

// Position is a place in the list of all nodes' records, which is sorted newest first. Each record has its own Position.
type Position struct {
	Time time.Time `json:"t"`
	Node string    `json:"n"`
}

// ErrPosition is returned when a text is not a position.
var ErrPosition = errors.New("audit: not a position")

// ParsePosition parses the result of String. "" is the position before all records.
func ParsePosition(text string) (Position, error) {
	var p Position
	if text == "" {
		return p, nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(raw, &p) != nil || p.Time.IsZero() {
		return p, ErrPosition
	}
	return p, nil
}

// String returns the position as a token.
func (p Position) String() string {
	raw, err := json.Marshal(p)
	if err != nil { // a time beyond the year 9999
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(raw)
}

// PositionOf returns the position of a record.
func PositionOf(r *Record) Position { return Position{r.Time, r.Node} }

// after reports whether a position comes later in the list than another one.
func (p Position) after(other Position) bool {
	if other.Time.IsZero() {
		return true
	}
	if !p.Time.Equal(other.Time) {
		return p.Time.Before(other.Time)
	}
	return strings.Compare(p.Node, other.Node) > 0
}

// maxSearched limits how many bytes of its files a node searches for one request. The request for the next page resumes
// the search.
const maxSearched = 16 << 20

// A search skips lines that can't match, without parsing them. After skipping maxSkipped bytes, it parses one line anyway, to learn
// the timestamp that it has reached. Skipping is cheap, so skipDiscount skipped bytes count as one byte toward the search limit.
const maxSkipped, skipDiscount = 64 << 10, 8

// Found is the result of a search on one node.
type Found struct {
	// Records are sorted, the newest first.
	Records []Record
	// Stopped is set only if the search ended because it reached the limit of bytes to search. It is the position of the last record that was
	// searched.
	Stopped *Position
}

// Find returns this node's records that come after a position. The parameter most limits their number. Find searches the records
// in memory first, and then the audit files, if there are any.
func (l *Log) Find(ctx context.Context, q Query, after Position, most int) (*Found, error) {
	l.mu.Lock()
	recent := l.recent.all()
	l.mu.Unlock()
	out := &Found{Records: []Record{}}
	enough := false
	visit := func(r *Record) bool {
		if enough = len(out.Records) >= most || !q.Since.IsZero() && r.Time.Before(q.Since); enough {
			return false
		}
		if q.matches(r) && PositionOf(r).after(after) {
			out.Records = append(out.Records, *r)
		}
		return true
	}
	var oldest time.Time // time of the oldest record in memory
	if first := (Record{}); len(recent) > 0 && json.Unmarshal(recent[0], &first) == nil && !after.Time.IsZero() && first.Time.After(after.Time) {
		oldest, recent = first.Time, nil // all of these were already listed
	}
	required := q.requiredTexts()
	if len(recent) > 1 { // Don't filter out the oldest record: the search of the files begins at its time.
		recent = recent[:1+len(slices.DeleteFunc(recent[1:], required.missingIn))]
	}
	err := newestFirst(recent, func(r *Record) bool {
		oldest = r.Time
		return visit(r)
	})
	if err != nil || enough || l.history == nil {
		return out, err
	}
	looked, skipped := 0, 0
	err = l.history.readBack(ctx, earliest(oldest, after.Time, q.Until), func(raw []byte) bool {
		if skipped < maxSkipped && required.missingIn(raw) {
			skipped += len(raw)
			return true
		}
		looked, skipped = looked+skipped/skipDiscount, 0
		line, err := ParseLine(raw)
		switch {
		case err != nil || line.Node != l.opts.Node: // a verification reports invalid lines
			return true
		case !oldest.IsZero() && !line.Time.Before(oldest), !PositionOf(&line.Record).after(after):
			return true // it was already listed
		case !visit(&line.Record):
			return false
		}
		if looked += len(raw); looked < l.searchLimit {
			return true
		}
		at := PositionOf(&line.Record)
		out.Stopped = &at
		return false
	})
	return out, err
}

// earliest returns the earliest of the given times, ignoring zero ones.
func earliest(times ...time.Time) (out time.Time) {
	for _, t := range times {
		if out.IsZero() || !t.IsZero() && t.Before(out) {
			out = t
		}
	}
	return out
}
