// Package healthtest runs health checks in tests.
package healthtest

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/health"
)

// Lines returns "code: message" for each problem of a check. It fails the test if the check fails.
func Lines(t testing.TB, check health.Check) []string {
	t.Helper()
	problems, err := check(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, p := range problems {
		lines = append(lines, p.String())
	}
	return lines
}

// Public concatenates the problems' public messages, which unauthenticated callers see.
func Public(problems []health.Problem) string {
	var text strings.Builder
	for _, p := range problems {
		text.WriteString(p.Public)
	}
	return text.String()
}
