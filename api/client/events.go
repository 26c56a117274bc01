package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// EventQuery asks for a page of the change feed.
type EventQuery struct {
	Token string `json:"continuation-token,omitempty"`
	Size  int    `json:"page-size,omitempty"`
	// SinceMs is the time at which the feed begins if Token is empty.
	SinceMs int64 `json:"since-timestamp-ms,omitempty"`
	// Names limits the feed to these objects and everything below them.
	Names []Name `json:"catalog-objects-by-name,omitempty"`
	// After is a point in time. If the query has no token, the feed begins after this point. After overrides SinceMs.
	After string `json:"-"`
	// Wait is how long the server may wait for an event.
	Wait time.Duration `json:"-"`
}

// Event is a change in the feed.
type Event struct {
	TimestampMs int64 `json:"timestamp-ms"`
	Actor       struct{ ID, Name string }
	Operation   struct {
		Type                    string `json:"operation-type"`
		Namespace               Name
		Identifier, Destination *struct {
			Namespace Name
			Name      string
		}
		Updates []struct {
			Action  string
			RefName string `json:"ref-name"`
		}
	}
	Revision uint64 `json:"x-revision"`
	Summary  string `json:"x-summary"`
	// RowsChanged lists the branches whose rows may have changed. It is nil if the node is too old to send this field.
	RowsChanged []string `json:"x-rows-changed"`
	// JSON is the whole event.
	JSON json.RawMessage `json:"-"`
}

// Object returns the name of the event's namespace, table or view after the change.
func (e *Event) Object() Name {
	id := e.Operation.Identifier
	if id == nil {
		id = e.Operation.Destination
	}
	if id == nil {
		return e.Operation.Namespace
	}
	return append(append(Name{}, id.Namespace...), id.Name)
}

// ChangesRows reports whether the event may have changed the rows that a query returns from the given branch of the event's table.
func (e *Event) ChangesRows(branch string) bool {
	if e.RowsChanged != nil {
		return slices.Contains(e.RowsChanged, branch)
	}
	for _, u := range e.Operation.Updates {
		if u.Action == "set-snapshot-ref" && u.RefName == branch {
			return true
		}
	}
	return false
}

// Events returns one page of the change feed, and the token of the next page. If a node fails, the client retries on the next node, as for any
// read.
func (c *Client) Events(ctx context.Context, q EventQuery) (events []Event, token string, err error) {
	cfg, err := c.configured(ctx)
	if err != nil {
		return nil, "", err
	}
	r := &request{method: http.MethodPost, path: "/v1" + cfg.prefix, query: url.Values{"wait": {q.Wait.String()}}}
	if q.Token == "" && q.After != "" {
		r.path += "@" + Segment(q.After)
	}
	r.path += "/events"
	if r.body, err = json.Marshal(q); err != nil {
		return nil, "", err
	}
	var page struct {
		Events []json.RawMessage
		Token  string `json:"continuation-token"`
	}
	if err := c.call(ctx, r, &page); err != nil {
		return nil, "", err
	}
	events = make([]Event, len(page.Events))
	for i, raw := range page.Events {
		events[i].JSON = raw
		if err := json.Unmarshal(raw, &events[i]); err != nil {
			return nil, "", err
		}
	}
	return events, page.Token, nil
}
