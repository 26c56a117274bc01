package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/wording"
)

// typeNoEndpoint is the error type for an unknown path.
const typeNoEndpoint = "NoSuchEndpointException"

// Error is an error response from a server.
type Error struct {
	// Type is the name by which Iceberg's clients choose their exception.
	Status  int
	Type    string
	Message string
	// Address is the node that responded. RequestID identifies the request in that node's log.
	Address   string
	RequestID string
	// If the server refused a page of a listing, Page is that page's number, starting at 1. For other requests, Page is 0.
	Page int

	retryAfter time.Duration
	retryTold  bool
	anonymous  bool // the request had no credentials
}

// Error returns one line: the server's message, or a hint that is more useful at a
// terminal.
func (e *Error) Error() string {
	text := e.Message
	switch {
	case e.Status == http.StatusUnauthorized && e.anonymous:
		text = "no key is given: set one with --key or FLOEBERG_KEY, or run floeberg login"
	case e.Status == http.StatusUnauthorized:
		text = "the key is wrong, expired or revoked: set a valid one with --key or FLOEBERG_KEY"
	case e.Type != "" && e.Status >= http.StatusInternalServerError:
		text = fmt.Sprintf("%s (%d %s from %s)", text, e.Status, e.Type, e.Address)
	case e.Type == typeNoEndpoint:
		text = fmt.Sprintf("%s does not know this request: --addr takes a node's address without a path, and the node may be of another version than this command", e.Address)
	case e.Type == "" && e.Status == http.StatusBadRequest && strings.Contains(text, "HTTP request to an HTTPS server"):
		text = e.Address + " requires TLS: begin the address with https://"
	case e.Type == "":
		text = fmt.Sprintf("%s does not respond like a catalog: %d %s", e.Address, e.Status, text)
	}
	return text
}

// retryable reports whether another attempt may succeed. A change is retried only if the response has a Retry-After header, by
// which the server guarantees that the change had no effect.
func (e *Error) retryable(r *request) bool {
	switch e.Status {
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		return e.retryTold || !r.change()
	}
	return false
}

// IsNotFound reports whether a server responded that something does not exist.
func IsNotFound(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Status == http.StatusNotFound && e.Type != ""
}

// IsUnauthenticated reports whether a server has refused the credentials.
func IsUnauthenticated(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Status == http.StatusUnauthorized
}

// MissingKind returns the kind of object that a server reported as not found, or "".
func MissingKind(err error) Kind {
	var e *Error
	if !errors.As(err, &e) {
		return ""
	}
	return map[string]Kind{"NoSuchTableException": KindTable, "NoSuchViewException": KindView, "NoSuchNamespaceException": KindNamespace}[e.Type]
}

// IsForbidden reports whether a server responded that the caller lacks a permission.
func IsForbidden(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Status == http.StatusForbidden && e.Type != ""
}

// IsRateLimited reports whether a server still responded with 429 after the client's retries.
func IsRateLimited(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Status == http.StatusTooManyRequests
}

// IsUnsupported reports whether a server refused a listing because the namespace does not exist, or because the server lacks the feature.
// Catalogs without views or nested namespaces respond with various statuses, and all of these count. The result is false for an error after
// the first page, because the listing is then supported but incomplete.
func IsUnsupported(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Page <= 1 && slices.Contains([]int{http.StatusNotFound, http.StatusBadRequest,
		http.StatusMethodNotAllowed, http.StatusNotAcceptable, http.StatusNotImplemented}, e.Status)
}

// refusal parses the response of a failed request.
func refusal(base string, res *http.Response, raw []byte) *Error {
	e := &Error{Status: res.StatusCode, Address: base, RequestID: res.Header.Get("X-Request-Id"), anonymous: res.Request.Header.Get("Authorization") == ""}
	if text := res.Header.Get("Retry-After"); text != "" {
		e.retryTold = true
		if seconds, err := strconv.Atoi(text); err == nil && seconds > 0 {
			e.retryAfter = time.Duration(seconds) * time.Second
		} else if at, err := http.ParseTime(text); err == nil {
			e.retryAfter = time.Until(at)
		}
	}
	var body struct {
		Error struct {
			Message string `json:"message"`
			Type    string `json:"type"`
		} `json:"error"`
	}
	if err := json.Unmarshal(raw, &body); err == nil && body.Error.Type != "" {
		e.Type, e.Message = body.Error.Type, oneLine(body.Error.Message)
		return e
	}
	e.Message = wording.Shorten(oneLine(string(raw)), maxErrorText)
	return e
}

// oneLine replaces line breaks and control characters, which could manipulate a
// terminal.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7F {
			return ' '
		}
		return r
	}, strings.TrimSpace(strings.ToValidUTF8(text, "?")))
}
