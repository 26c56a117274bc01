package trace_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// span has the fields of a span that the tests read.
type span struct {
	TraceID, SpanID, ParentSpanID, Name string
	StartTimeUnixNano, EndTimeUnixNano  string
	Status                              struct{ Code int }
}

// collect runs a tracer while work runs, and returns the spans that a collector gets, by name.
func collect(t *testing.T, opts trace.Options, work func(*trace.Tracer)) map[string]span {
	t.Helper()
	got := make(map[string]span)
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct {
			ResourceSpans []struct{ ScopeSpans []struct{ Spans []span } }
		}
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil || r.URL.Path != "/v1/traces" || r.Header.Get("X-Tenant") != "lake" {
			t.Errorf("%s %v: %v", r.URL, r.Header, err)
			return
		}
		for _, s := range body.ResourceSpans[0].ScopeSpans[0].Spans {
			got[s.Name] = s
		}
	}))
	defer collector.Close()
	opts.Collector, opts.Headers = collector.URL, map[string]string{"X-Tenant": "lake"}
	run(t, trace.NewTracer(opts), work)
	return got
}

// run runs a tracer while work runs, and until it has sent everything.
func run(t *testing.T, tracer *trace.Tracer, work func(*trace.Tracer)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); tracer.Run(ctx) }()
	work(tracer)
	cancel()
	<-done
}

const traceID = "4bf92f3577b34da6a3ce929d0e0e4736"

func TestSpansOfARequest(t *testing.T) {
	t.Parallel()
	spans := collect(t, trace.Options{}, func(tracer *trace.Tracer) {
		r := &trace.Request{Begun: time.Now(), Span: tracer.Begin("", "00-"+traceID+"-00f067aa0ba902b7-01")}
		ctx := trace.With(t.Context(), r)
		r.Authorized(time.Now())
		wait := trace.Begin(ctx, trace.Consensus)
		other := tracer.Begin("propose", wait.Span.Header()) // as on another node
		other.Add("raft", time.Now())
		other.End()
		wait.End()
		trace.Begin(ctx, trace.ObjectStore, "put").End()
		r.StartResponse(time.Now())
		late := trace.Begin(ctx, trace.Queue)
		r.EndResponse("POST /x", true)
		late.End()
	})
	parents := map[string]string{
		"authorization": "POST /x", "consensus": "POST /x", "object_store put": "POST /x", "answer": "POST /x", "propose": "consensus", "raft": "propose",
	}
	for name, parent := range parents {
		s := spans[name]
		if s.TraceID != traceID || s.ParentSpanID != spans[parent].SpanID || s.SpanID == "" || s.StartTimeUnixNano > s.EndTimeUnixNano {
			t.Errorf("%s: %+v, want a part of %s", name, s, parent)
		}
	}
	if root := spans["POST /x"]; root.ParentSpanID != "00f067aa0ba902b7" || root.Status.Code != 2 || len(spans) != len(parents)+1 {
		t.Errorf("%+v in %d spans", root, len(spans))
	}
}

func TestWhoDecidesWhetherARequestIsTraced(t *testing.T) {
	t.Parallel()
	always, never := trace.NewTracer(trace.Options{Ratio: 1}), trace.NewTracer(trace.Options{})
	for _, test := range []struct {
		header  string
		decided bool // whether the client made the sampling decision
		sampled bool
	}{
		{"00-" + traceID + "-00f067aa0ba902b7-01", true, true},
		{"00-" + traceID + "-00f067aa0ba902b7-00", true, false},
		{"00-" + traceID + "-00f067aa0ba902b7-03", true, true},
		{"cc-" + traceID + "-00f067aa0ba902b7-01-later", true, true},
		{"00-" + traceID + "-00f067aa0ba902b7-01-later", false, false},
		{"ff-" + traceID + "-00f067aa0ba902b7-01", false, false},
		{"00-" + strings.ToUpper(traceID) + "-00f067aa0ba902b7-01", false, false},
		{"00-" + strings.Repeat("0", 32) + "-00f067aa0ba902b7-01", false, false},
		{"00-" + traceID + "-0000000000000000-01", false, false},
		{"00-" + traceID[2:] + "-00f067aa0ba902b7-01", false, false},
		{"", false, false},
		{"\x00---", false, false},
	} {
		want := map[*trace.Tracer]bool{always: !test.decided || test.sampled, never: test.decided && test.sampled, nil: false}
		for tracer, traced := range want {
			s := tracer.Begin("", test.header)
			if (s != nil) != traced || traced && (s.TraceID == traceID) != test.decided {
				t.Errorf("%q: span %+v, want traced %t by the client's decision %t", test.header, s, traced, test.decided)
			}
		}
	}
}

// With IgnoreCaller, a node continues the caller's trace, but decides from the trace ID whether to sample it. So all nodes make the same
// decision. OpenTelemetry's samplers without "parentbased" in their names behave this way.
func TestIgnoringTheCallersDecision(t *testing.T) {
	t.Parallel()
	const requests = 4000
	for _, ratio := range []float64{0, 0.25, 1} {
		opts := trace.Options{Ratio: ratio, IgnoreCaller: true}
		node, other := trace.NewTracer(opts), trace.NewTracer(opts)
		random := rand.New(rand.NewPCG(1, 2))
		traced := 0.0
		for range requests {
			id := fmt.Sprintf("%032x", random.Uint64())
			s := node.Begin("", "00-"+id+"-00f067aa0ba902b7-00")
			if (s == nil) != (other.Begin("", "00-"+id+"-00f067aa0ba902b7-01") == nil) {
				t.Fatalf("ratio %v: two nodes disagree about %s", ratio, id)
			}
			if s == nil {
				continue
			}
			if traced++; s.TraceID != id || s.ParentSpanID != "00f067aa0ba902b7" {
				t.Fatalf("%+v is no part of the trace %s", s, id)
			}
		}
		if math.Abs(traced/requests-ratio) > 0.1*ratio*(1-ratio) {
			t.Errorf("ratio %v: %v of %d requests traced", ratio, traced, requests)
		}
	}
}

func TestABrokenCollectorIsLoggedOnce(t *testing.T) {
	t.Parallel()
	collector := httptest.NewServer(http.RedirectHandler("/elsewhere", http.StatusTemporaryRedirect))
	defer collector.Close()
	var log output.Buffer
	tracer := trace.NewTracer(trace.Options{Collector: collector.URL, Ratio: 1, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	const rounds = 3
	for range rounds {
		run(t, tracer, func(tracer *trace.Tracer) { tracer.Begin("x", "").End() })
	}
	if lines := strings.Count(log.String(), "\n"); lines != 1 || !strings.Contains(log.String(), "307") || tracer.Dropped() != rounds {
		t.Errorf("%d lines, %d spans dropped: %s", lines, tracer.Dropped(), log.String())
	}
}

func TestRequestsNeverWaitForTheCollector(t *testing.T) {
	t.Parallel()
	tracer := trace.NewTracer(trace.Options{Ratio: 1}) // nothing is sent
	const requests = 5000
	for range requests {
		tracer.Begin("x", "").End()
	}
	if dropped := tracer.Dropped(); dropped == 0 || dropped >= requests {
		t.Errorf("%d of %d spans dropped", dropped, requests)
	}
}
