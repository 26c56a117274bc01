package cluster

import (
	"context"

	"github.com/floeberg/floeberg/internal/base/trace"
)

// WithRequestID returns a context that carries the id of a client's request. Calls to other nodes pass this id on.
func WithRequestID(ctx context.Context, id string) context.Context {
	return trace.With(ctx, &trace.Request{ID: id})
}

// RequestID returns the id that WithRequestID added; "" if there is none.
func RequestID(ctx context.Context) string { return trace.Of(ctx).ID }
