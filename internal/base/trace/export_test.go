package trace_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// call is a request that a collector got.
type call struct {
	at   time.Time
	body string
}

// failOnce starts a fake collector, which responds to its first request by calling the function fail. failOnce returns tracer options for that
// collector, and a channel of the requests that the collector receives.
func failOnce(t *testing.T, fail func(http.ResponseWriter)) (trace.Options, <-chan call) {
	t.Helper()
	calls := make(chan call, 100)
	var failed atomic.Bool
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		calls <- call{time.Now(), string(body)}
		if !failed.Swap(true) {
			fail(w)
		}
	}))
	t.Cleanup(collector.Close)
	return trace.Options{Collector: collector.URL, Ratio: 1, Logger: slog.New(slog.DiscardHandler)}, calls
}

func respond(status int, retryAfter string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.Header().Set("Retry-After", retryAfter)
		w.WriteHeader(status)
	}
}

// next waits for the next request that the collector receives.
func next(t *testing.T, calls <-chan call) call {
	t.Helper()
	select {
	case c := <-calls:
		return c
	case <-time.After(await.Timeout):
		t.Error("the collector was not called")
		return call{}
	}
}

func TestWhichFailuresAreRetried(t *testing.T) {
	t.Parallel()
	var cases sync.WaitGroup // the cases mostly wait, so they run concurrently
	defer cases.Wait()
	for name, test := range map[string]struct {
		fail    func(http.ResponseWriter)
		retried bool
		pause   time.Duration // the minimum expected pause
	}{
		"429":                  {respond(429, ""), true, 0},
		"502":                  {respond(502, ""), true, 0},
		"503":                  {respond(503, ""), true, 0},
		"504":                  {respond(504, ""), true, 0},
		"no answer":            {func(http.ResponseWriter) { panic(http.ErrAbortHandler) }, true, 0},
		"invalid Retry-After":  {respond(503, "-1"), true, 0},
		"Retry-After a second": {respond(503, "1"), true, time.Second},
		"Retry-After some date": {func(w http.ResponseWriter) {
			respond(429, time.Now().Add(2*time.Second).UTC().Format(http.TimeFormat))(w)
		}, true, time.Second},
		"400": {respond(400, "1"), false, 0},
		"401": {respond(401, ""), false, 0},
		"500": {respond(500, ""), false, 0},
	} {
		opts, calls := failOnce(t, test.fail)
		cases.Go(func() {
			tracer := trace.NewTracer(opts)
			run(t, tracer, func(tracer *trace.Tracer) {
				tracer.Begin("first", "").End()
				first := next(t, calls)
				tracer.Begin("second", "").End()
				second := next(t, calls)
				if pause := second.at.Sub(first.at); (second.body == first.body) != test.retried || pause < test.pause {
					t.Errorf("%s: the call after %s has %s", name, pause, second.body)
				}
			})
			if (tracer.Dropped() == 0) != test.retried {
				t.Errorf("%s: %d spans dropped", name, tracer.Dropped())
			}
		})
	}
}

func TestRetriesEnd(t *testing.T) {
	t.Parallel()
	opts, calls := failOnce(t, respond(503, "3600"))
	var log output.Buffer
	opts.RetryFor, opts.Logger = 100*time.Millisecond, slog.New(slog.NewTextHandler(&log, nil))
	tracer := trace.NewTracer(opts)
	run(t, tracer, func(tracer *trace.Tracer) {
		tracer.Begin("first", "").End()
		next(t, calls)
		tracer.Begin("second", "").End()
		if c := next(t, calls); strings.Contains(c.body, "first") {
			t.Errorf("the batch was not given up: %s", c.body)
		}
	})
	if tracer.Dropped() != 1 || !strings.Contains(log.String(), "503") {
		t.Errorf("%d spans dropped: %s", tracer.Dropped(), log.String())
	}
}

func TestAStopEndsThePauseAndSendsOnceMore(t *testing.T) {
	t.Parallel()
	opts, calls := failOnce(t, respond(503, "3600"))
	opts.RetryFor = time.Hour
	tracer := trace.NewTracer(opts)
	run(t, tracer, func(tracer *trace.Tracer) {
		tracer.Begin("first", "").End()
		next(t, calls)
		tracer.Begin("second", "").End()
	})
	if c := next(t, calls); !strings.Contains(c.body, "first") || !strings.Contains(c.body, "second") || tracer.Dropped() != 0 {
		t.Errorf("%d spans dropped; the last call has %s", tracer.Dropped(), c.body)
	}
}
