package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/internal/base/spelling"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// readAuditQuery parses the filter of a request. It refuses a filter that no record can match, because the caller would mistake the empty
// result for a lack of activity.
func (a *API) readAuditQuery(ctx context.Context, c *serve.Call) (q audit.Query, err error) {
	q = audit.Query{
		Caller: c.Query.Get("principal"), Tenant: c.Query.Get("tenant"), Action: c.Query.Get("action"), ExceptAction: c.Query.Get("except_action"),
		Decision: audit.Verdict(c.Query.Get("decision")), Event: audit.Event(c.Query.Get("event")),
		RequestID: c.Query.Get("request_id"), Node: c.Query.Get("node"), Warehouse: c.Query.Get("warehouse"),
		Resource: serve.SplitNamespace(c.Query.Get("resource")),
	}
	if q.Changes, err = route.BoolParam(c, "changes"); err != nil {
		return q, err
	}
	if q.Since, err = route.TimeParam(c, "since"); err != nil {
		return q, err
	}
	if q.Until, err = route.TimeParam(c, "until"); err != nil {
		return q, err
	}
	actions := audit.Actions(cedar.Actions())
	if err := cmp.Or(
		checkChoice("action", q.Action, actions), checkChoice("except_action", q.ExceptAction, actions),
		checkChoice("decision", q.Decision, []audit.Verdict{audit.Allow, audit.Deny}), checkChoice("event", q.Event, audit.Events()),
		checkCombination(&q),
	); err != nil {
		return q, err
	}
	if a.Audit != nil && q.Node != "" {
		if err := checkChoice("node", q.Node, a.Audit.Nodes()); err != nil {
			return q, err
		}
	}
	q.KeyOwner, err = a.keyOwner(ctx, c, q.Caller)
	return q, err
}

// checkChoice refuses a parameter that is neither empty nor one of the known values.
func checkChoice[T ~string](param string, value T, known []T) error {
	if value == "" || slices.Contains(known, value) {
		return nil
	}
	names := make([]string, len(known))
	for i, name := range known {
		names[i] = string(name)
	}
	given := ledger.Brief(string(value))
	if suggestion := spelling.Suggest(given, names); suggestion != "" {
		return serve.BadRequest("Invalid query: unknown %s %q%s", param, given, suggestion)
	}
	return serve.BadRequest("Invalid query: %s must be one of %s, not %q", param, strings.Join(names, ", "), given)
}

// checkCombination refuses filters that exclude each other.
func checkCombination(q *audit.Query) error {
	var problem string
	switch {
	case !q.Until.IsZero() && !q.Since.Before(q.Until):
		problem = "since must be earlier than until"
	case q.Action != "" && q.Action == q.ExceptAction:
		problem = "action and except_action are the same"
	case q.Decision != "" && !slices.Contains([]audit.Event{"", audit.Authentication, audit.Decision, audit.Credentials}, q.Event):
		problem = fmt.Sprintf("records of the event %s have no decision; leave out one of the two filters", q.Event)
	case q.Changes && q.Decision == audit.Allow:
		problem = "an allowed change is listed by its outcome, which has no decision; filter by the event outcome instead"
	case q.Changes && !slices.Contains([]audit.Event{"", audit.Decision, audit.Outcome}, q.Event):
		problem = fmt.Sprintf("records of the event %s are not changes; leave out one of the two filters", q.Event)
	default:
		return nil
	}
	return serve.BadRequest("Invalid query: %s", problem)
}

// keyOwner returns the principal of the API key with the given id, or "" if there is no such key. Audit records from older versions name
// only the principal and not the key, so a search by key must look for the principal too. Rotating a key does not change its principal.
func (a *API) keyOwner(ctx context.Context, c *serve.Call, id string) (string, error) {
	if !authn.IsKeyID(id) {
		return "", nil
	}
	key, err := a.Keys.Get(ctx, localState, c.Principal, id)
	if ledger.KindOf(err) == ledger.KindNoSuchKey {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return key.Principal, nil
}

// lastMarkAge is the usual lag between a node's newest audit record and the newest record that the cluster knows of (see audit.Head).
const lastMarkAge = 2 * time.Minute

// formerNodes returns a warning for each former cluster member whose audit log may contain records that match q.
func (a *API) formerNodes(ctx context.Context, q *audit.Query) (out []string) {
	heads, err := a.Audit.Heads(ctx, localState)
	if err != nil || q.Node != "" {
		return nil // the search also works on a node that can't read its state
	}
	searched := a.Audit.Nodes()
	for _, head := range heads {
		recent := slices.ContainsFunc(head.Runs, func(r audit.RunHead) bool { return r.Time.Add(lastMarkAge).After(q.Since) })
		if recent && !slices.Contains(searched, head.Node) {
			out = append(out, fmt.Sprintf("node %s has left the cluster and was not searched; its records are in its audit files", head.Node))
		}
	}
	return slices.Compact(out)
}

// emptyReasons returns the likely reasons why a filter matched no record. An unknown name is not an error, because the
// audit log also names users of identity providers and deleted objects.
func (a *API) emptyReasons(ctx context.Context, c *serve.Call, q *audit.Query) (out []string) {
	if given := q.Caller; given != "" && c.Sees(ctx, authz.ActionListKeys, route.OnCluster(c)) {
		if names, err := a.Keys.Names(ctx, localState, c.Principal); err == nil && !slices.Contains(names, given) {
			out = append(out, fmt.Sprintf("no API key has the name or id %q%s", ledger.Brief(given), spelling.Suggest(given, names)))
		}
	}
	switch isOperation := slices.Contains(audit.Operations(), q.Action); {
	case isOperation && authz.Action(q.Action).Class() == authz.ClassNone:
		out = append(out, "records without an operation have only the action of the policies, such as ManageKeys for CreateKey")
	case !isOperation && authz.Action(q.Action).Class() == authz.ClassRead && q.Action != string(authz.ActionLoadTable):
		out = append(out, "allowed reads are only recorded for tables")
	}
	if len(q.Resource) > 0 {
		out = append(out, "the resource must be spelled exactly; the name of a table begins with its namespace, not with its warehouse")
	}
	if q.Warehouse != "" || c.Query.Get("tenant") != "" || q.RequestID != "" {
		out = append(out, "a warehouse, tenant or request id must be spelled exactly")
	}
	if q.Since.After(time.Now()) {
		out = append(out, "since is in the future; a date without a time is in UTC")
	}
	return out
}
