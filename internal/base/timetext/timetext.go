// Package timetext parses durations and times as users write them. Flags, settings and API
// parameters all use it, so that they accept the same forms.
package timetext

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Day is the unit d: always 24 hours.
const Day = 24 * time.Hour

// withDays matches a duration that begins with days: the sign, the days, and the rest.
var withDays = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([-+]?)([0-9.]+)d([0-9.].*[^0-9])?$`) })

// ParseDuration is like time.ParseDuration, but also accepts days, which must come before the other units: 90d, 1d12h, 0.5d. The
// caller checks the range; the result may be negative.
func ParseDuration(text string) (time.Duration, error) {
	if d, ok := parseDuration(text); ok {
		return d, nil
	}
	return 0, fmt.Errorf("expected a duration of at most 290 years with the unit d, h, m, s or ms, such as 90d or 1h30m, not %q", text)
}

func parseDuration(text string) (time.Duration, bool) {
	parts := withDays().FindStringSubmatch(text)
	if parts == nil {
		d, err := time.ParseDuration(text)
		return d, err == nil
	}
	asHours, err := time.ParseDuration(parts[2] + "h")
	if err != nil {
		return 0, false
	}
	rest, err := time.ParseDuration("0s" + parts[3])
	if err != nil || asHours > (math.MaxInt64-rest)/24 {
		return 0, false
	}
	if parts[1] == "-" {
		return -(24*asHours + rest), true
	}
	return 24*asHours + rest, true
}

// FormatDuration returns the shortest text that ParseDuration parses to d, such as 90d or 1h30m.
func FormatDuration(d time.Duration) string {
	if d <= 0 {
		return d.String()
	}
	var out strings.Builder
	for i, unit := range []time.Duration{Day, time.Hour, time.Minute} {
		if d >= unit {
			fmt.Fprintf(&out, "%d%c", d/unit, "dhm"[i])
			d %= unit
		}
	}
	if d > 0 {
		out.WriteString(d.String())
	}
	return out.String()
}

// ParsePointInTime parses a time with its zone (2026-12-01T06:00Z or 2026-12-01 06:00 UTC, seconds are optional), a date
// (2026-12-01, which means 00:00 UTC), or an age before now (10m, 2d). The result is in UTC.
func ParsePointInTime(text string, now time.Time) (time.Time, error) {
	if age, ok := parseDuration(text); ok && age >= 0 {
		return now.Add(-age).UTC(), nil
	}
	// RFC 3339 allows a space in place of the T, and date(1) prints one.
	stamp := text
	if n := len(time.DateOnly); len(text) > n && text[n] == ' ' {
		stamp = text[:n] + "T" + text[n+1:]
	}
	if clock, isUTC := strings.CutSuffix(stamp, " UTC"); isUTC { // as the console prints it
		stamp = clock + "Z"
	}
	if t, ok := parseTime(stamp); ok {
		return t, nil
	}
	if _, ok := parseTime(stamp + "Z"); ok {
		return time.Time{}, fmt.Errorf("the time %q has no zone: add Z for UTC, or an offset such as +01:00", text)
	}
	return time.Time{}, fmt.Errorf("expected a time such as 2026-01-31T12:00Z, a date such as 2026-01-31, or an age such as 2d or 10m, not %q", text)
}

func parseTime(text string) (time.Time, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateOnly} {
		// An offset can move a time out of the years that JSON and RFC 3339 can hold.
		if t, err := time.Parse(layout, text); err == nil && t.UTC().Year() >= 0 && t.UTC().Year() <= 9999 {
			return t.UTC(), true
		}
	}
	return time.Time{}, false
}

// ParseRevision parses a point in the catalog's history that is written as a revision, such as r1234.
func ParseRevision(text string) (revision uint64, ok bool) {
	digits, ok := strings.CutPrefix(text, "r")
	revision, err := strconv.ParseUint(digits, 10, 63)
	return revision, ok && err == nil
}
