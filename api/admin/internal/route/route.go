// Package route has the parts of routes that several subjects share: resources, audit targets, query parameters and replies.
package route

import (
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

// VerifyTimeout allows for reading whole disks. It is below the time limit for writing
// an answer.
const VerifyTimeout = 4 * time.Minute

// Bind completes a route by the declaration of its operation.
func Bind[Request, Response any](op management.Operation[Request, Response], r serve.Route) serve.Route {
	d := &op.Declaration
	r.Method, r.Path, r.Action, r.Body = d.Method, d.Path, authz.Action(d.Permission), d.Request != nil
	r.Change, r.Operation = d.Change != "", d.Change
	for _, p := range d.Query {
		r.Query = append(r.Query, p.Name)
	}
	return r
}
