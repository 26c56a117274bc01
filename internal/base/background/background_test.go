package background_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/base/background"
)

// Work that panics is logged, counted and restarted, until it returns or its context ends.
func TestRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		logger := slog.New(slog.NewTextHandler(&log, nil))
		before, calls, begun := background.Panics(), 0, time.Now()
		background.Run(t.Context(), logger, func(context.Context) {
			if calls++; calls <= 8 {
				panic("a defect")
			}
		})
		// 1 + 2 + 4 + … + 32 s, and then a minute each time.
		if took := time.Since(begun); calls != 9 || took != 183*time.Second {
			t.Errorf("%d calls in %s", calls, took)
		}
		if n := background.Panics() - before; n != 8 {
			t.Errorf("%d panics are counted, want 8", n)
		}
		if text := log.String(); strings.Count(text, "a defect") < 8 || !strings.Contains(text, "background_test.go") {
			t.Errorf("the log has no panic or no stack: %s", text)
		}
		ctx, cancel := context.WithCancel(t.Context())
		background.Run(ctx, logger, func(context.Context) {
			cancel()
			panic("at the end")
		})
	})
}
