package storage

import (
	"bytes"
	"context"
	"io"
	"net/http"
)

// writeBufferBytes holds the headers and the body of most metadata files, so that one system call sends them.
const writeBufferBytes = 32 << 10

type putBodyKey struct{}

// withPutBody tells bodyInMemory the body of the PUT request that is made with a context.
func withPutBody(ctx context.Context, body []byte) context.Context {
	return context.WithValue(ctx, putBodyKey{}, body)
}

// bodyInMemory replaces the reader in which the client library wraps a body. For a reader of an unknown type, net/http
// sends the headers in a packet of their own, and allocates a buffer for the rest.
type bodyInMemory struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (b bodyInMemory) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := r.Context().Value(putBodyKey{}).([]byte)
	if len(body) == 0 || r.Method != http.MethodPut || r.ContentLength != int64(len(body)) {
		return b.RoundTripper.RoundTrip(r)
	}
	defer r.Body.Close()
	plain := *r
	plain.Body = io.NopCloser(bytes.NewReader(body))
	return b.RoundTripper.RoundTrip(&plain)
}
