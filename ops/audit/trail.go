package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/peers"
)

// Trail searches the audit logs of all nodes.
type Trail struct {
	// Peers reaches the Handle method of each node's log.
	Peers peers.Peers
	// Timeout is how long to wait for a node. Default 5 s.
	Timeout time.Duration
}

// Page is a page of search results.
type Page struct {
	Records []Record
	// Next is the start of the next page. It is nil on the last page.
	Next *Position
	// Missing are the nodes that did not respond. Their records are missing in the page.
	Missing []MissingNode
}

// MissingNode is a node that did not respond.
type MissingNode struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// request is a request from one node to another. Old and new binaries talk to each other, so fields may only be added.
type request struct {
	Find  *Query   `json:"find,omitempty"`
	After Position `json:"after"`
	Most  int      `json:"most,omitempty"`
	// Verify asks the node to check its audit files against these hash chain positions. The positions come from the replicated state.
	Verify *[]Head `json:"verify,omitempty"`
}

type response struct {
	Records []Record `json:"records,omitempty"`
	// Stopped is set only if the search ended because it reached the limit of bytes to search. It is the position of the last record that was
	// searched.
	Stopped *Position `json:"stopped,omitempty"`

	Verification *Verification `json:"verification,omitempty"`
}

// maxFound limits the records in one response.
const maxFound = 10_000

// Handle serves a request from another node.
func (l *Log) Handle(ctx context.Context, raw []byte) ([]byte, error) {
	var q request
	if err := json.Unmarshal(raw, &q); err != nil {
		return nil, fmt.Errorf("malformed question: %w", err)
	}
	switch {
	case q.Find != nil:
		found, err := l.Find(ctx, *q.Find, q.After, min(q.Most, maxFound))
		if err != nil {
			return nil, err
		}
		return json.Marshal(response{Records: found.Records, Stopped: found.Stopped})
	case q.Verify != nil:
		v, err := l.verify(ctx, *q.Verify)
		if err != nil {
			return nil, err
		}
		return json.Marshal(response{Verification: v})
	}
	return nil, fmt.Errorf("this version does not support the request %q", raw)
}

// Find returns the records of all nodes that come after a position, the newest first. If a node reaches its search
// limit, a page may be short or empty even though another page follows.
func (t *Trail) Find(ctx context.Context, q Query, after Position, most int) (*Page, error) {
	most = min(most, maxFound-1)
	// Ask each node for one extra record, to learn whether there is another page.
	page := &Page{Records: []Record{}, Missing: []MissingNode{}}
	for _, a := range t.ask(ctx, t.timeout(), q.Node, request{Find: &q, After: after, Most: most + 1}) {
		if a.Err != nil {
			page.Missing = append(page.Missing, MissingNode{a.Node, a.Err.Error()})
			continue
		}
		records, stopped := a.Response.Records, a.Response.Stopped
		if len(records) > most {
			last := PositionOf(&records[len(records)-1])
			stopped = &last
		}
		page.Records = append(page.Records, records...)
		if stopped != nil && (page.Next == nil || page.Next.after(*stopped)) {
			page.Next = stopped
		}
	}
	if page.Next != nil {
		// Drop the records beyond page.Next, because at least one node has not searched that far.
		page.Records = slices.DeleteFunc(page.Records, func(r Record) bool { return PositionOf(&r).after(*page.Next) })
	}
	slices.SortFunc(page.Records, func(a, b Record) int {
		return cmp.Or(b.Time.Compare(a.Time), strings.Compare(a.Node, b.Node))
	})
	if len(page.Records) > most {
		page.Records = page.Records[:most]
		next := PositionOf(&page.Records[most-1])
		page.Next = &next
	}
	return page, nil
}

// Nodes returns the ids of the nodes whose logs are searched.
func (t *Trail) Nodes() []string { return t.Peers.Nodes() }

// Decisions returns the last recorded decisions of all nodes, the newest first: denials and allowed changes. The records include
// principal, tenant, groups, action, resource and context, so that each decision can be evaluated again.
func (t *Trail) Decisions(ctx context.Context, most int) (*Page, error) {
	return t.Find(ctx, Query{Event: Decision}, Position{}, most)
}

func (t *Trail) timeout() time.Duration {
	if t.Timeout > 0 {
		return t.Timeout
	}
	return 5 * time.Second
}

// ask asks all nodes, or only one of them.
func (t *Trail) ask(ctx context.Context, timeout time.Duration, only string, q request) []peers.Reply[response] {
	nodes := slices.DeleteFunc(t.Peers.Nodes(), func(node string) bool { return only != "" && node != only })
	return peers.Ask[response](ctx, timeout, t.Peers, nodes, q)
}
