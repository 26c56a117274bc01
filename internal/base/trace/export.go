package trace

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

const (
	// sendTimeout limits a call to the collector. It also limits how long a stopping node waits for its last call.
	sendTimeout = 3 * time.Second
	// The pause before a retry doubles from firstPause to lastPause. Random jitter makes each pause up to 50 % longer.
	firstPause = 250 * time.Millisecond
	lastPause  = 4 * time.Second
)

// temporary is a failure after which OTLP over HTTP tells clients to retry.
type temporary struct {
	error
	retryAfter time.Duration // not positive if the collector did not say
}

// export sends a batch. It retries temporary failures until Options.RetryFor has passed or the context ends.
func (t *Tracer) export(ctx context.Context, batch []*Span) error {
	type object = map[string]any
	body, err := json.Marshal(object{"resourceSpans": []object{{
		"resource":   object{"attributes": attributes(t.opts.Resource)},
		"scopeSpans": []object{{"scope": object{"name": "floeberg"}, "spans": batch}},
	}}})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, t.opts.RetryFor)
	defer cancel()
	pauses := backoff.Pauses{First: firstPause, Longest: lastPause}
	for {
		err := t.post(context.WithoutCancel(ctx), body)
		var failure *temporary
		if !errors.As(err, &failure) {
			return err
		}
		if pause := pauses.Next(); !backoff.Sleep(ctx, max(failure.retryAfter, pause+rand.N(pause/2))) {
			return err
		}
	}
}

// post calls the collector once.
func (t *Tracer) post(ctx context.Context, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(t.opts.Collector, "/")+"/v1/traces", bytes.NewReader(body))
	if err != nil {
		return err
	}
	for name, value := range t.opts.Headers {
		req.Header.Set(name, value)
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultTransport.RoundTrip(req) // follows no redirects, because the headers may be secret
	if err != nil {
		return &temporary{error: err}
	}
	defer func() { _ = res.Body.Close() }() // an error changes nothing
	// The connection is reused only if the body was read. The status alone decides the outcome.
	_, _ = io.Copy(io.Discard, io.LimitReader(res.Body, 1<<20))
	if res.StatusCode/100 == 2 {
		return nil
	}
	err = fmt.Errorf("the collector responded with %s", res.Status)
	switch res.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return &temporary{error: err, retryAfter: parseRetryAfter(res.Header.Get("Retry-After"))}
	}
	return err
}

// parseRetryAfter parses seconds or a date. It returns 0 for anything else.
func parseRetryAfter(header string) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if date, err := http.ParseTime(header); err == nil {
		return time.Until(date)
	}
	return 0
}
