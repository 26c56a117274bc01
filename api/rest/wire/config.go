// Package wire defines the bodies of the Iceberg REST protocol, parses requests and writes responses.
package wire

import (
	"fmt"
	"time"
)

// Config is the response to a client's first request.
type Config struct {
	Defaults  map[string]string `json:"defaults"`
	Overrides map[string]string `json:"overrides"`
	Endpoints []string          `json:"endpoints"`
	// IdempotencyKeyLifetime is an ISO 8601 duration, or "" if keys are not supported.
	IdempotencyKeyLifetime string `json:"idempotency-key-lifetime,omitempty"`
}

// Duration formats d as an ISO 8601 duration, rounded down to whole seconds. If d is less than a second, Duration returns "".
func Duration(d time.Duration) string {
	seconds := int64(d / time.Second)
	if seconds <= 0 {
		return ""
	}
	out := "PT"
	if h := seconds / 3600; h > 0 {
		out += fmt.Sprintf("%dH", h)
	}
	if m := seconds / 60 % 60; m > 0 {
		out += fmt.Sprintf("%dM", m)
	}
	if s := seconds % 60; s > 0 {
		out += fmt.Sprintf("%dS", s)
	}
	return out
}
