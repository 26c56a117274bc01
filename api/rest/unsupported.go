package rest

import (
	"context"
	"net/http"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

// unsupported returns routes for the protocol's operations that this catalog does not implement. The config response does not advertise these
// operations. If a client tries one anyway, it gets a "not supported" error. Without these routes, the client would get a 404, which looks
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
