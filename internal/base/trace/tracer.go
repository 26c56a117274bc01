package trace

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"
)

const (
	// queueLength is how many finished requests can wait for their spans to be sent, if the collector is slow.
	queueLength = 1024
	// A batch is sent when it is full (batchSpans), or when its first span has waited for batchPause.
	batchSpans = 2048
	batchPause = time.Second
)

// Options configure a Tracer.
type Options struct {
	// Collector is the base URL of a collector that accepts the OpenTelemetry protocol over HTTP.
	Collector string
	// Headers are sent with each call to the collector.
	Headers map[string]string
	// Ratio is the fraction of requests that are traced. It applies to the requests for which the caller has made no sampling decision.
	Ratio float64
	// IgnoreCaller applies Ratio also to requests whose caller has already made a sampling decision.
	IgnoreCaller bool
	// RetryFor limits how long a batch is retried after temporary failures. The default of 30 seconds gives a collector time to
	// restart.
	RetryFor time.Duration
	// Resource describes this node.
	Resource []slog.Attr
	Logger   *slog.Logger
}

// Tracer sends spans to a collector. Requests never wait for the Tracer. If the collector is slow or fails, the Tracer drops spans.
type Tracer struct {
	opts    Options
	queue   chan []*Span
	dropped atomic.Uint64
	failed  bool // was logged
}

// NewTracer returns a tracer that sends nothing before Run is called.
func NewTracer(opts Options) *Tracer {
	opts.RetryFor = cmp.Or(opts.RetryFor, 30*time.Second)
	return &Tracer{opts: opts, queue: make(chan []*Span, queueLength)}
}

// Dropped returns how many spans were lost.
func (t *Tracer) Dropped() uint64 {
	if t == nil {
		return 0
	}
	return t.dropped.Load()
}

func (t *Tracer) send(spans []*Span) {
	select {
	case t.queue <- spans:
	default:
		t.dropped.Add(uint64(len(spans)))
	}
}

// Run sends the spans of finished requests until the context ends. Then it tries once to send the remaining spans.
func (t *Tracer) Run(ctx context.Context) {
	var batch []*Span
	var due <-chan time.Time
	for ctx.Err() == nil {
		select {
		case spans := <-t.queue:
			if batch == nil {
				due = time.After(batchPause)
			}
			if batch = append(batch, spans...); len(batch) < batchSpans {
				continue
			}
		case <-due:
		case <-ctx.Done():
			continue
		}
		err := t.export(ctx, batch)
		if ctx.Err() != nil && errors.As(err, new(*temporary)) {
			break
		}
		t.countFailure(batch, err)
		batch, due = nil, nil
	}
	for len(t.queue) > 0 {
		batch = append(batch, <-t.queue...)
	}
	if len(batch) > 0 {
		t.countFailure(batch, t.export(ctx, batch))
	}
}

// countFailure counts a batch as lost if err is not nil. Only the first loss is logged.
func (t *Tracer) countFailure(batch []*Span, err error) {
	if err == nil {
		return
	}
	t.dropped.Add(uint64(len(batch)))
	if !t.failed {
		t.failed = true
		t.opts.Logger.Warn("sending traces failed; check that the collector accepts OTLP over HTTP, usually on port 4318. Later failures are only counted", "error", err)
	}
}
