package rest

import (
	"context"
	"net/http"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

// unsupported returns the operations that the protocol defines and this catalog lacks. They are not in the list of endpoints. A
// client that tries such an operation anyway gets a "not supported" error. Without these routes it would get a 404, which looks
// like a missing table.
func unsupported() []serve.Route {
	const functions = "Functions are not supported"
	return []serve.Route{
		{Method: http.MethodGet, Path: pathNamespace + "/functions", Action: authz.ActionLoadNamespace, Resource: onNamespace, Handle: refuseUnsupported(functions)},
		{Method: http.MethodGet, Path: pathNamespace + "/functions/{function}", Action: authz.ActionLoadNamespace, Resource: onNamespace, Handle: refuseUnsupported(functions)},
	}
}

func refuseUnsupported(text string) serve.Handler {
	return func(context.Context, *serve.Call) (*serve.Reply, error) { return nil, serve.Unsupported(text) }
}
