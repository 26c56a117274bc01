package route

import (
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/audit"
)

// Target returns a list of audit targets that contains only the given object. A serve.Route.Targets function can return this list.
func Target(object audit.Resource) []serve.Target { return []serve.Target{{Object: object}} }

// LenientBody returns the decoded body of a request. It returns the zero value if the body has not been read yet or is invalid.
func LenientBody[T any](c *serve.Call) (body T) {
	if jsonbody.Decode(c.Body, &body) != nil {
		return *new(T)
	}
	return body
}

// Unnamed returns a serve.Route.Targets function for a change that creates an object which the request does not name. The audit target
// has only a kind.
func Unnamed(kind string) func(*serve.Call) []serve.Target {
	return func(*serve.Call) []serve.Target { return Target(audit.Resource{Kind: kind}) }
}

// InPath returns a serve.Route.Targets function that takes the object's name from the given path parameter.
func InPath(kind, param string) func(*serve.Call) []serve.Target {
	return func(c *serve.Call) []serve.Target { return Target(audit.Resource{Kind: kind, Name: c.Param(param)}) }
}
