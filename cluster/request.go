package cluster

import (
	"context"

	"github.com/floeberg/floeberg/internal/base/trace"
)

// WithRequestID adds a client's request with this id to a context. Calls to other nodes send the id.
func WithRequestID(ctx context.Context, id string) context.Context {
	return trace.With(ctx, &trace.Request{ID: id})
}

// RequestID returns the id that WithRequestID added; "" if there is none.
func RequestID(ctx context.Context) string { return trace.Of(ctx).ID }
