// Package trace measures how long a request waits for each part of the node, and sends the spans of traced requests to an OpenTelemetry
// collector. The measurements are carried in the request's context, so any package can add to them.
package trace

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"
)

// Phase is something that a request waits for.
type Phase uint8

// The phases in which a request waits. Authorization and writing the response are measured separately.
const (
	Body        Phase = iota // receiving the request's body
	Queue                    // waiting behind other changes of the same entity, or other large documents
	Freshness                // getting a read index, to confirm that the state is current
	Consensus                // writing a change to the logs of a majority
	NodeCall                 // calling other nodes, such as the leader when it combines appends
	ObjectStore              // the sum of all calls to object stores, which can overlap
	phases
)

var names = [phases]string{"body", "queue", "freshness", "consensus", "node_call", "object_store"}

// Request holds the ID of a client's request and the time that the request has spent in each phase.
type Request struct {
	ID string
	// Begun is when the node began to handle the request.
	Begun time.Time
	// Span is nil unless the request is traced.
	Span *Span
	// authorization and responseStart are only used by the goroutine that serves the request.
	authorization time.Duration
	responseStart time.Duration // from Begun to the start of the response
	spent         [phases]atomic.Int64
}

type key struct{}

// With adds a request to a context.
func With(ctx context.Context, r *Request) context.Context { return context.WithValue(ctx, key{}, r) }

// Of returns the request of a context, or an empty one if there is none.
func Of(ctx context.Context) *Request {
	if r, ok := ctx.Value(key{}).(*Request); ok {
		return r
	}
	return &Request{}
}

// Wait measures one wait of a request.
type Wait struct {
	// Span is nil unless the request is traced.
	Span    *Span
	request *Request // nil if the context carries no request
	phase   Phase
	begun   time.Time
}

// Begin starts to measure how long the request in ctx waits in phase p. The strings in detail are appended to the name of the span.
func Begin(ctx context.Context, p Phase, detail ...string) Wait {
	w := Wait{phase: p, begun: time.Now()}
	if w.request, _ = ctx.Value(key{}).(*Request); w.request != nil && w.request.Span != nil {
		w.Span = w.request.Span.begin(strings.Join(append([]string{names[p]}, detail...), " "), w.begun)
	}
	return w
}

// End adds the wait to its phase and returns how long it was.
func (w Wait) End() time.Duration {
	took := time.Since(w.begun)
	if w.request != nil {
		w.request.spent[w.phase].Add(int64(took))
	}
	w.Span.End()
	return took
}

// Authorized records the duration of authorization: the time from Begun to now, minus the time spent in other phases.
func (r *Request) Authorized(now time.Time) {
	if r.authorization > 0 {
		return // only the first attempt counts
	}
	r.authorization = now.Sub(r.Begun)
	for i := range r.spent {
		r.authorization -= time.Duration(r.spent[i].Load())
	}
	r.Span.Add("authorization", r.Begun)
}

// StartResponse is called when the node begins to write the response.
func (r *Request) StartResponse(now time.Time) { r.responseStart = now.Sub(r.Begun) }

// EndResponse ends the request's span. Span must not be nil.
func (r *Request) EndResponse(name string, failed bool, attrs ...slog.Attr) {
	if r.responseStart > 0 {
		r.Span.Add("answer", r.Begun.Add(r.responseStart))
	}
	r.Span.Name, r.Span.Attributes = name, attributes(attrs)
	if failed {
		r.Span.Status = map[string]int{"code": statusError}
	}
	r.Span.End()
}

// Attrs returns the request's timings as log attributes. elapsed is its total duration.
func (r *Request) Attrs(elapsed time.Duration) []slog.Attr {
	out := []slog.Attr{slog.Duration("authorization", r.authorization)}
	if r.Span != nil {
		out = append(out, slog.String("trace_id", r.Span.TraceID))
	}
	for i := range r.spent {
		if took := r.spent[i].Load(); took > 0 {
			out = append(out, slog.Duration(names[i], time.Duration(took)))
		}
	}
	if r.responseStart > 0 {
		out = append(out, slog.Duration("answer", elapsed-r.responseStart))
	}
	return out
}
