package route

import (
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/audit"
)

// Target returns one object as the result of serve.Route.Targets.
func Target(object audit.Resource) []serve.Target { return []serve.Target{{Object: object}} }

// LenientBody returns the body of a request, or the zero value if it is unread or invalid.
func LenientBody[T any](c *serve.Call) (body T) {
	if jsonbody.Decode(c.Body, &body) != nil {
		return *new(T)
	}
	return body
}

// Unnamed is for an object that the request does not name, because the change creates it.
func Unnamed(kind string) func(*serve.Call) []serve.Target {
	return func(*serve.Call) []serve.Target { return Target(audit.Resource{Kind: kind}) }
}

// InPath is for an object that a parameter of the path names.
func InPath(kind, param string) func(*serve.Call) []serve.Target {
	return func(c *serve.Call) []serve.Target { return Target(audit.Resource{Kind: kind, Name: c.Param(param)}) }
}
