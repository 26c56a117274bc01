package timetext_test

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/internal/base/timetext"
)

func TestParseDuration(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"90d": 2160 * time.Hour, "1d12h": 36 * time.Hour, "0.5d": 12 * time.Hour, "-1d1h": -25 * time.Hour,
		"0": 0, "0d": 0, "1h30m": 90 * time.Minute, "2d1ms": 48*time.Hour + time.Millisecond,
	} {
		if got, err := timetext.ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", ".d", "90", "1d5", "1d0", "1d-1h", "1h1d", "1d1d", "1w", "1 d", "90days", "106752d", "106751d24h"} {
		if got, err := timetext.ParseDuration(text); err == nil {
			t.Errorf("%q was accepted as %v", text, got)
		}
	}
}

func TestFormatDuration(t *testing.T) {
	t.Parallel()
	if got := timetext.FormatDuration(36*time.Hour + time.Second); got != "1d12h1s" {
		t.Errorf("got %s", got)
	}
	rapid.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64().Draw(t, "d"))
		if got, err := timetext.ParseDuration(timetext.FormatDuration(d)); err != nil || got != d {
			t.Fatalf("%s became %s, %v", d, got, err)
		}
	})
}

func TestParsePointInTime(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 3, 7, 0, 0, 0, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"2026-12-01T06:00Z":           "2026-12-01T06:00:00Z",
		"2026-12-01T06:00:01.5+02:00": "2026-12-01T04:00:01.5Z",
		"2026-12-01 06:00-01:00":      "2026-12-01T07:00:00Z",
		"2026-12-01 06:00:01 UTC":     "2026-12-01T06:00:01Z",
		"2026-12-01":                  "2026-12-01T00:00:00Z",
		"2d":                          "2026-12-01T06:00:00Z",
		"10m":                         "2026-12-03T05:50:00Z",
	} {
		if got, err := timetext.ParsePointInTime(text, now); err != nil || got.Format(time.RFC3339Nano) != want {
			t.Errorf("%q: %v, %v; want %s", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"2026-12-01T06:00": "no zone", "2026-12-01 06:00:00": "no zone",
		"": "expected", "-1h": "expected", "2026-02-30": "expected", "yesterday": "expected", "9999-12-31T23:00-05:00": "expected",
	} {
		if _, err := timetext.ParsePointInTime(text, now); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v; want an error with %q", text, err, want)
		}
	}
}
