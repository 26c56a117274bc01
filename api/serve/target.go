package serve

import (
	"io"
	"slices"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/ops/audit"
)

// Target is an object of a change, as the audit log names it.
type Target struct {
	Object audit.Resource
	// To is the change's second object: the new name in a rename, the new key in a key rotation, or the holder in a grant. It is nil for
	// other changes.
	To *audit.Resource
	// Mode names a variant of the change, such as a drop with a purge. It is empty for the plain form.
	Mode audit.Mode
}

const (
	// maxTargets is the number of tables that a transaction may have.
	maxTargets = 1000
	// maxDeniedTargets limits the audit records that a denied change can cause. maxDeniedBody limits the memory used
	// for its request body.
	maxDeniedTargets = 16
	maxDeniedBody    = 64 << 10
)

// Target returns the object of a change. The handler adds the details from the result, such as the id
// of a new key.
func (c *Call) Target() *Target { return &c.allTargets()[0] }

// SetTargets replaces the audit targets of a change by the objects that the handler has found. It does nothing if found is empty.
func (c *Call) SetTargets(found []Target) {
	if len(found) > 0 {
		c.targets = found[:min(len(found), maxTargets)]
	}
}

// allTargets returns the call's audit targets. There is always at least one.
func (c *Call) allTargets() []Target {
	if c.targets == nil {
		c.findTargets()
	}
	return c.targets
}

// findTargets derives the call's audit targets from the parts of the request that have been read so far.
func (c *Call) findTargets() {
	var found []Target
	if c.Route.Targets != nil {
		found = c.Route.Targets(c)
	}
	if len(found) == 0 {
		found = []Target{{Object: c.AuditResource(c.Route.Resource(c))}}
	}
	c.targets = found[:min(len(found), maxTargets)]
}

// readDeniedBody reads the small body of a denied change, because the body may name the object for the audit record.
func (c *Call) readDeniedBody() {
	r := c.Request
	if !c.Route.Body || c.Route.Targets == nil || c.Body != nil || r.ContentLength <= 0 || r.ContentLength > maxDeniedBody || r.Header.Get("Expect") != "" {
		return
	}
	body := make([]byte, r.ContentLength)
	if _, err := io.ReadFull(r.Body, body); err == nil {
		c.Body = body
		c.findTargets()
	}
}

// targetFor returns the audit target that matches r, or the first target if none matches.
func (c *Call) targetFor(r authz.Resource) *Target {
	targets := c.allTargets()
	i := slices.IndexFunc(targets, func(t Target) bool {
		return (r.Name == "" || r.Name == t.Object.Name) && slices.Equal(r.Namespace, t.Object.Namespace)
	})
	return &targets[max(i, 0)]
}

// Parsed parses the request body and caches the result, because both Route.Targets and the handler need it. The cached
// result is recognized by its type, so each type T must always be used with the same parse function.
func Parsed[T any](c *Call, parse func(body []byte) (T, error)) (T, error) {
	if earlier, ok := c.parsed.(T); ok {
		return earlier, nil
	}
	parsed, err := parse(c.Body)
	if err == nil {
		c.parsed = parsed
	}
	return parsed, err
}

// NameInBody returns the field "name" of the body, or "" if there is none.
func (c *Call) NameInBody() string {
	var body struct{ Name string }
	if jsonbody.Decode(c.Body, &body) != nil {
		return ""
	}
	return body.Name
}

// AuditResource converts r to its form in the audit log. It fills in the default warehouse if the request omitted it.
func (c *Call) AuditResource(r authz.Resource) audit.Resource {
	if r.Warehouse == "" && r.Kind != authz.KindCluster && r.Kind != authz.KindPolicySet && c.server.opts.DefaultWarehouse != nil {
		r.Warehouse = c.server.opts.DefaultWarehouse()
	}
	return audit.Resource{Kind: string(r.Kind), Warehouse: r.Warehouse, Namespace: r.Namespace, Name: r.Name}
}
