package middleware

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Access logs each request and calls events.RequestDone. Server errors are logged at the level warn, and refused changes at info. All other
// requests are logged at debug, because a busy catalog has thousands a second.
//
// The parameter slow is a threshold. If a request takes at least that long, Access also logs a warning that shows where the time was spent. A
// threshold of 0 disables this warning. If tracer is nil, requests are not traced.
func Access(logger *slog.Logger, events Events, slow time.Duration, tracer *trace.Tracer) gin.HandlerFunc {
	slowRequests := &slowLog{limit: slow, logger: logger}
	return func(c *gin.Context) {
		start := time.Now()
		request := trace.Of(c.Request.Context())
		request.Begun = start
		if tracer != nil {
			request.Span = tracer.Begin("", c.Request.Header.Get(trace.ParentHeader))
		}
		// Use defer, because an aborted response ends with a panic.
		defer func() { accessed(c, logger, events, slowRequests, time.Since(start)) }()
		c.Next()
	}
}

// Waited subtracts d from the request's duration in the metrics. Call it after a wait that the client asked for.
func Waited(ctx context.Context, d time.Duration) { requestOf(ctx).waited += d }

func accessed(c *gin.Context, logger *slog.Logger, events Events, slow *slowLog, elapsed time.Duration) {
	ctx := c.Request.Context()
	r := requestOf(ctx)
	route, method, status := cmp.Or(r.route, "none"), knownMethod(c.Request.Method), c.Writer.Status()
	if events.RequestDone != nil {
		events.RequestDone(Done{
			Method: method, Route: route, Status: status,
			ErrorType: r.errorType, Elapsed: elapsed - r.waited,
		})
	}
	slow.add(ctx, r, route, method, status, elapsed)
	traced := trace.Of(ctx)
	if traced.Span != nil && !isProbe(route) {
		scheme := "http"
		if c.Request.TLS != nil {
			scheme = "https"
		}
		// The attributes follow OpenTelemetry's conventions. The client and the principal are only in the log.
		traced.EndResponse(strings.TrimSpace(method+" "+r.route), status >= http.StatusInternalServerError,
			slog.String("http.request.method", method), slog.String("http.route", r.route), slog.Int("http.response.status_code", status),
			slog.String("url.scheme", scheme), slog.String("url.path", c.Request.URL.EscapedPath()), slog.String("error.type", r.errorType),
			slog.String("floeberg.request_id", cluster.RequestID(ctx)))
	}
	level := accessLevel(route, method, status)
	if !logger.Enabled(ctx, level) {
		return
	}
	attrs := []slog.Attr{
		slog.String("request_id", cluster.RequestID(ctx)),
		slog.String("method", method),
		slog.String("route", route),
		slog.String("path", c.Request.URL.EscapedPath()),
		slog.Int("status", status),
		slog.Duration("elapsed", elapsed),
		slog.Int("bytes", max(0, c.Writer.Size())),
		slog.String("remote", c.Request.RemoteAddr),
	}
	// Behind a trusted proxy, the client's address differs from the remote address, so log both.
	if r.client != peerAddress(c.Request.RemoteAddr) {
		attrs = append(attrs, slog.String("client", r.client.String()))
	}
	if r.principal != "" {
		attrs = append(attrs, slog.String("principal", r.principal))
	}
	if traced.Span != nil {
		attrs = append(attrs, slog.String("trace_id", traced.Span.TraceID))
	}
	if last := c.Errors.Last(); last != nil {
		attrs = append(attrs, slog.String("error", ledger.Brief(last.Err.Error())))
	}
	logger.LogAttrs(ctx, level, "request", attrs...)
}

func accessLevel(route, method string, status int) slog.Level {
	switch {
	case isProbe(route):
		return slog.LevelDebug
	case status >= http.StatusInternalServerError:
		return slog.LevelWarn
	case method == http.MethodGet || method == http.MethodHead || status < http.StatusBadRequest:
		return slog.LevelDebug
	}
	return slog.LevelInfo
}

// isProbe reports whether a route is a health check. Health checks are logged only at debug level, because they are frequent and
// the prober sees the response anyway.
func isProbe(route string) bool { return route == "/ready" || route == "/health" }

// knownMethod returns a standard HTTP method unchanged, and a placeholder for any other method. This keeps arbitrary text from clients out of
// logs and metric labels.
func knownMethod(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch,
		http.MethodDelete, http.MethodOptions, http.MethodConnect, http.MethodTrace:
		return method
	}
	return "OTHER"
}
