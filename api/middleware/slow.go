package middleware

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// maxSlowLines limits how many slow requests are logged per second.
const maxSlowLines = 10

// slowLog logs requests that took longer than a limit.
type slowLog struct {
	limit  time.Duration // 0 disables the log
	logger *slog.Logger

	mu    sync.Mutex
	found int // in the current second
}

// MayBeSlow excludes a request from the log of slow requests. It is for requests that wait by design.
func MayBeSlow(ctx context.Context) { requestOf(ctx).mayBeSlow = true }

// add logs a request if it was slow, with a breakdown of where it spent its time.
func (s *slowLog) add(ctx context.Context, r *request, route, method string, status int, elapsed time.Duration) {
	if s.limit <= 0 || elapsed < s.limit || r.mayBeSlow || isProbe(route) || !s.admit() {
		return
	}
	attrs := []slog.Attr{
		slog.String("method", method), slog.String("route", route), slog.Int("status", status),
		slog.String("principal", r.principal), slog.Duration("elapsed", elapsed), slog.String("request_id", cluster.RequestID(ctx)),
	}
	s.logger.LogAttrs(ctx, slog.LevelWarn, "slow request", append(attrs, trace.Of(ctx).Attrs(elapsed)...)...)
}

// admit counts a slow request and reports whether it may be logged.
func (s *slowLog) admit() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.found == 0 {
		time.AfterFunc(time.Second, s.endSecond)
	}
	s.found++
	return s.found <= maxSlowLines
}

func (s *slowLog) endSecond() {
	s.mu.Lock()
	left := s.found - maxSlowLines
	s.found = 0
	s.mu.Unlock()
	if left > 0 {
		s.logger.Warn("more slow requests were not logged", "count", left)
	}
}
