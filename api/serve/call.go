package serve

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Call is one API request. Its body is read only after the request is authorized.
type Call struct {
	Route     *Route
	Request   *http.Request
	Principal authz.Principal
	// Warehouse, Namespace and Name are from the path; Name is a table or a view.
	Warehouse string
	Namespace catalog.Namespace
	Name      string
	Query     url.Values
	// Read is the consistency that a read requires.
	Read ledger.Read
	Body []byte

	server *server
	// prefix is the warehouse as the client has named it, optionally with a point in time.
	prefix string
	// account tracks the call's memory usage from its authorization until its reply is ready.
	account  budget.Account
	params   gin.Params
	accepted accepted
	// currentAt is when the state of a bounded or stale read was last known to be current; zero if unknown.
	currentAt time.Time
	// idempotencyKey is "" if the client sent none.
	idempotencyKey string
	// referencedBy lists the views through which the client claims to read the table or view.
	referencedBy  []authz.Resource
	authorization authorization
	authorizer    Authorizer
	// viewedAs is the id of the principal that wire.ViewAsHeader names, or "" if the caller reads as itself.
	viewedAs string
	// viewed is that principal, once the caller is authorized to view as it.
	viewed *authz.Principal
	// allowed is true once an audit record says that the change was allowed. denied is true once a record says that it
	// was denied.
	allowed, denied bool
	// targets lists the objects that the call changes, for the audit log. It is computed on first use.
	targets []Target
	// parsed is the last result of Parsed.
	parsed any
	// written waits until the audit records of a change are written. It is nil if none are pending.
	written func(context.Context) error
}

// authorization holds the results of the authorization checks of one attempt at a call.
type authorization struct {
	// checked is true once the handler has performed the permission check that Route.Checks declares.
	checked bool
	// readSet lists the records that the results depend on.
	readSet []authz.KeyRevision
	// loads lists the tables that the call was allowed to load, each with its read restrictions.
	loads []load
	// inapplicable lists the masks and filters that the call has ignored, because the table or view did not exist or lacked the restricted
	// columns.
	inapplicable []inapplicable
	// grantedIn is set if a grant, rather than a policy, has allowed a write in this call. It names the warehouse of that write.
	grantedIn *string
	// displaced is set if the name in the path stands for a table that no longer has that name. See FollowTable.
	displaced *displacedTable
}

// Param returns a parameter of the route's path.
func (c *Call) Param(name string) string { return c.params.ByName(name) }

// NodeID returns the id of the node that handles the call.
func (c *Call) NodeID() string { return c.server.opts.NodeID }

// Identifier returns the table or view that the path names.
func (c *Call) Identifier() catalog.Identifier {
	return catalog.Identifier{Namespace: c.Namespace, Name: c.Name}
}

// newCall parses a request except for its body.
func (s *server) newCall(g *gin.Context, r *Route) (*Call, error) {
	c := &Call{
		Route: r, Request: g.Request, server: s, params: g.Params,
		Warehouse: g.Param("prefix"), Namespace: SplitNamespace(g.Param("namespace")), Name: g.Param("table") + g.Param("view"),
	}
	for _, param := range g.Params {
		if param.Value == "" {
			// The router matches "//" as an empty parameter. Reject it, because no resource has an empty name, and an
			// empty warehouse name would select the default warehouse.
			return nil, errNoRoute
		}
	}
	var err error
	if query := g.Request.URL.RawQuery; query != "" {
		if c.Query, err = url.ParseQuery(query); err != nil {
			return nil, BadRequest("Invalid query: %v", err)
		}
	}
	if r.Path == ConfigPath {
		c.Warehouse = c.Query.Get("warehouse")
	}
	c.prefix = c.Warehouse
	for _, name := range r.Query {
		if n := len(c.Query[name]); n > 1 {
			// Refuse a repeated parameter, because it is unclear which value applies.
			return nil, BadRequest("Invalid query: parameter %s is given %d times", name, n)
		}
	}
	if c.accepted, err = accept(g.Request.Header); err != nil {
		return nil, err
	}
	if slices.Contains(r.Query, referencedBy) {
		if c.referencedBy, err = referringViews(c.Warehouse, c.Query.Get(referencedBy)); err != nil {
			return nil, err
		}
	}
	if r.Change {
		c.idempotencyKey, err = idempotencyKey(g.Request.Header)
	} else {
		c.Read, err = s.consistency(g.Request.Header)
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// SplitNamespace returns the levels of a namespace, or nil for "".
func SplitNamespace(joined string) catalog.Namespace {
	if joined == "" {
		return nil
	}
	return strings.Split(joined, wire.Separator)
}

// referencedBy is the name of a query parameter. If an engine reads a table through views, the engine lists these views in the parameter.
const referencedBy = "referenced-by"

// maxReferences limits the number of views in the query parameter referenced-by.
const maxReferences = 64

// referringViews parses the query parameter referenced-by. It returns the views through which the engine reads, outermost first.
func referringViews(warehouse, text string) ([]authz.Resource, error) {
	if text == "" {
		return nil, nil
	}
	if strings.Count(text, ",") >= maxReferences {
		return nil, BadRequest("Invalid query: %s names more than %d views", referencedBy, maxReferences)
	}
	var out []authz.Resource
	for item := range strings.SplitSeq(text, ",") {
		// Decode the item a second time. Clients percent-encode a comma in a name twice, so that it differs from the commas between the items.
		name, err := url.PathUnescape(item)
		levels := SplitNamespace(name)
		if err != nil || len(levels) < 2 || slices.Contains(levels, "") {
			return nil, BadRequest("Invalid query: %s must be views with their namespaces, separated by commas, not %q", referencedBy, item)
		}
		last := len(levels) - 1
		out = append(out, authz.Resource{Kind: authz.KindView, Warehouse: warehouse, Namespace: levels[:last], Name: levels[last]})
	}
	return out, nil
}

func (s *server) consistency(h http.Header) (ledger.Read, error) {
	read := ledger.Read{Consistency: s.opts.Consistency, MaxStaleness: s.opts.MaxStaleness}
	values := h.Values(wire.ConsistencyHeader)
	switch {
	case len(values) == 0:
		return read, nil
	case len(values) > 1:
		return read, BadRequest("Header %s is given %d times", wire.ConsistencyHeader, len(values))
	}
	switch strings.ToLower(strings.TrimSpace(values[0])) {
	case "linearizable":
		read.Consistency = cluster.Linearizable
	case "bounded":
		read.Consistency = cluster.Bounded
	case "stale":
		read.Consistency = cluster.Stale
	default:
		return read, BadRequest("Header %s must be linearizable, bounded or stale, not %q", wire.ConsistencyHeader, values[0])
	}
	return read, nil
}

// UsesJava reports whether the client uses Iceberg's Java library.
func (c *Call) UsesJava() bool {
	return strings.HasPrefix(c.Request.Header.Get("X-Client-Version"), "Apache Iceberg")
}
