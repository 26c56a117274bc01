package route

import (
	"context"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

// Handler runs an operation that is declared with the same Request and Response types.
type Handler[Request, Response any] func(context.Context, *serve.Call, Body[Request]) (*Reply[Response], error)

// Bind completes a route with an operation's declaration and its handler. It compiles only if the declaration and the handler
// have the same request and response types.
func Bind[Request, Response any](op management.Operation[Request, Response], handle Handler[Request, Response], r serve.Route) serve.Route {
	r.Handle = func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		reply, err := handle(ctx, c, Body[Request]{data: c.Body})
		return (*serve.Reply)(reply), err
	}
	return serve.Bind(op, r)
}

// Body is a request body of type T that is not decoded yet. Decoding is left to the handler, so that the handler can check permissions first.
type Body[T any] struct {
	data []byte
}

// NoBody is the Body of an operation without a request body.
type NoBody = Body[management.None]

// Decode parses the body. Its error names the invalid field.
func (b Body[T]) Decode(into *T) error {
	return jsonbody.Decode(b.data, into)
}

// DecodeEmbedded parses the body into outer. The struct outer embeds T and overrides some of T's fields, for example to detect a missing
// value. Pass the address of the embedded T as the second argument. This argument is unused, but makes the compiler check the embedded type.
func (b Body[T]) DecodeEmbedded(outer any, _ *T) error {
	return jsonbody.Decode(b.data, outer)
}
