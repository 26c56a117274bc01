package trace

import (
	"encoding/hex"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"
)

// ParentHeader is the header that carries the caller's span, as W3C Trace Context defines it.
const ParentHeader = "Traceparent"

// maxSpans limits the spans of one request on one node. A single request may read thousands of files.
const maxSpans = 256

// The values of the OpenTelemetry protocol that are used here.
const (
	kindInternal = 1
	kindServer   = 2
	statusError  = 2
)

// Span is a timed part of a traced request, in the format of the OpenTelemetry protocol. A request that is not traced has a nil Span,
// whose methods do nothing.
type Span struct {
	TraceID           string           `json:"traceId"`
	SpanID            string           `json:"spanId"`
	ParentSpanID      string           `json:"parentSpanId,omitempty"`
	Name              string           `json:"name"`
	Kind              int              `json:"kind"`
	StartTimeUnixNano int64            `json:"startTimeUnixNano,string"`
	EndTimeUnixNano   int64            `json:"endTimeUnixNano,string"`
	Attributes        []map[string]any `json:"attributes,omitempty"`
	Status            map[string]int   `json:"status,omitempty"`

	begun time.Time
	local *localTrace
}

// localTrace has the spans of one request on this node.
type localTrace struct {
	tracer *Tracer
	root   *Span

	mu    sync.Mutex
	spans []*Span // that have ended
	sent  bool
}

// Begin starts a request's root span on this node. If parentHeader is valid, its sampling flag decides whether the request is
// traced, unless Options.IgnoreCaller is set. Begin returns nil if the request is not traced, or if t is nil.
func (t *Tracer) Begin(name, parentHeader string) *Span {
	if t == nil {
		return nil
	}
	traceID, parent, sampled, ok := parseParent(parentHeader)
	if !ok {
		traceID = newID() + newID()
	}
	if !ok || t.opts.IgnoreCaller {
		sampled = inShare(traceID, t.opts.Ratio)
	}
	if !sampled {
		return nil
	}
	s := (&Span{TraceID: traceID, SpanID: parent, local: &localTrace{tracer: t}}).begin(name, time.Now())
	s.Kind, s.local.root = kindServer, s
	return s
}

// inShare reports whether a trace is sampled, if ratio is the fraction of traces to sample. For a given ratio, the result depends only
// on the trace ID, so that all nodes agree. It uses the last 7 bytes of the ID, which W3C Trace Context defines as random.
func inShare(traceID string, ratio float64) bool {
	random, err := strconv.ParseUint(traceID[len(traceID)-14:], 16, 56)
	return err == nil && random >= uint64((1-ratio)*(1<<56))
}

// begin starts a child span.
func (s *Span) begin(name string, start time.Time) *Span {
	return &Span{
		TraceID: s.TraceID, SpanID: newID(), ParentSpanID: s.SpanID, Name: name, Kind: kindInternal,
		StartTimeUnixNano: start.UnixNano(), begun: start, local: s.local,
	}
}

// Add adds a child span that began at start and ends now.
func (s *Span) Add(name string, start time.Time) {
	if s != nil {
		s.begin(name, start).End()
	}
}

// End ends the span. Ending a request's root span sends its trace, so child spans that end later are lost.
func (s *Span) End() {
	if s == nil {
		return
	}
	s.EndTimeUnixNano = s.StartTimeUnixNano + int64(time.Since(s.begun))
	l := s.local
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.sent:
	case s == l.root:
		l.sent = true
		l.tracer.send(append(l.spans, s))
	case len(l.spans) < maxSpans:
		l.spans = append(l.spans, s)
	default:
		l.tracer.dropped.Add(1)
	}
}

// Header returns the ParentHeader for calls to other nodes; "" if the request is not traced.
func (s *Span) Header() string {
	if s == nil {
		return ""
	}
	return "00-" + s.TraceID + "-" + s.SpanID + "-01"
}

// parseParent parses a ParentHeader, VERSION-TRACE-SPAN-FLAGS. Later versions may have more fields.
func parseParent(header string) (traceID, spanID string, sampled, ok bool) {
	fields := strings.SplitN(header, "-", 5)
	if len(fields) < 4 || fields[0] == "ff" || fields[0] == "00" && len(fields) > 4 || header != strings.ToLower(header) {
		return "", "", false, false
	}
	for i, size := range []int{1, 16, 8, 1} {
		if b, err := hex.DecodeString(fields[i]); err != nil || len(b) != size || size > 1 && strings.Trim(fields[i], "0") == "" {
			return "", "", false, false
		}
	}
	return fields[1], fields[2], strings.ContainsAny(fields[3][1:], "13579bdf"), true
}

// newID returns 16 random hexadecimal digits.
func newID() string { return fmt.Sprintf("%016x", rand.Uint64()) }

// attributes converts log attributes to OpenTelemetry attributes. It omits attributes with an empty value.
func attributes(attrs []slog.Attr) (out []map[string]any) {
	for _, a := range attrs {
		kind := "stringValue"
		if a.Value.Kind() == slog.KindInt64 {
			kind = "intValue"
		}
		if text := a.Value.String(); text != "" {
			out = append(out, map[string]any{"key": a.Key, "value": map[string]any{kind: text}})
		}
	}
	return out
}
