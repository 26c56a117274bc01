// Package await polls for conditions that no channel or other event signals. It works in real time and in the virtual time
// of testing/synctest.
package await

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

const (
	// Timeout is how long a test waits. It is not a performance limit: it only ends a test that would hang.
	Timeout = 2 * time.Minute
	// longestPause is the longest time between two checks.
	longestPause = 50 * time.Millisecond
)

// Check calls the given function until the function returns nil. If ctx ends first, the error names the awaited condition and includes the
// function's last error. Use Check in code without a testing.TB, or to set your own timeout.
func Check(ctx context.Context, what string, holds func(context.Context) error) error {
	began := time.Now()
	for {
		err := holds(ctx)
		if err == nil {
			return nil
		}
		// The pause grows with the time waited, so short waits end promptly and long waits use little CPU time.
		time.Sleep(min(max(time.Since(began)/10, time.Millisecond), longestPause))
		if ctx.Err() != nil {
			return fmt.Errorf("waited %s for %s: %w", time.Since(began).Round(time.Millisecond), what, err)
		}
	}
}

// Success calls the given function until the function returns nil. After Timeout, Success fails the test with the last error.
func Success(t testing.TB, what string, holds func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	if err := Check(ctx, what, func(context.Context) error { return holds() }); err != nil {
		t.Fatal(err)
	}
}

// True calls the given function until the function returns true. After Timeout, True fails the test.
func True(t testing.TB, what string, holds func() bool) {
	t.Helper()
	Success(t, what, func() error {
		if holds() {
			return nil
		}
		return errors.New("it did not happen")
	})
}
