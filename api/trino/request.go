package trino

import (
	"context"
	"errors"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/api/trino/setup"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// request is one request of Trino.
type request struct {
	ctx      context.Context
	opts     *Options
	mapping  setup.Mapping
	action   action
	identity identity
	user     serve.Delegate
	// state is a linearizable view, from which names and labels are read.
	state *state.View
	// audited is the permission check to write to the audit log. If the request has a denied check, audited holds that check. Otherwise audited
	// holds the request's first check.
	audited serve.DelegatedCheck
	// children caches the names of child namespaces, by the start of their key range. It is nil unless the request has many schemas.
	children map[string]foldedNames
}

// denial is the error for a denied request. Its text is the reason in the audit log.
type denial string

func (d denial) Error() string { return "denied: " + string(d) }

// The denials.
const (
	deniedByPolicy   denial = ""
	deniedUnknown    denial = "unknown_operation"
	deniedCatalog    denial = "other_catalog"
	deniedName       denial = "unusable_name"
	deniedAmbiguous  denial = "names_differ_only_in_case"
	deniedMissing    denial = "does_not_exist"
	deniedRestricted denial = "restricted_table"
	deniedNotApplied denial = "address_lacks_applies"
	deniedUnfit      denial = "restrictions_do_not_fit"
	deniedInvoker    denial = "invoker_view_in_definer_view"
	deniedDefiner    denial = "definer_view_reads_restricted_table"
	deniedSource     denial = "clone_of_unreadable_table"
	deniedPast       denial = "warehouse_of_the_past"
)

// allowed converts the result of a check to a bool. A denial becomes false without an error. Other errors are returned unchanged.
func allowed(err error) (bool, error) {
	if errors.As(err, new(denial)) {
		return false, nil
	}
	return err == nil, err
}

var onCluster = authz.Resource{Kind: authz.KindCluster}

// need returns a denial unless the user has a permission.
func (q *request) need(action authz.Action, on authz.Resource) error {
	_, err := q.needAccess(action, on, authz.AccessNone)
	return err
}

// Require implements authz.Checker.
func (q *request) Require(action authz.Action, on authz.Resource, _ bool) (authz.Decision, error) {
	return q.needAccess(action, on, authz.AccessNone)
}

// Decide implements authz.Checker.
func (q *request) Decide(action authz.Action, on authz.Resource) (authz.Decision, error) {
	return q.user.Decide(q.ctx, action, on, authz.AccessNone)
}

func (q *request) needAccess(action authz.Action, on authz.Resource, access authz.Access) (authz.Decision, error) {
	// Read the labels from the request's state, so that they belong to the same table that the name was resolved to.
	if _, err := on.ReadLabels(q.state); err != nil {
		return authz.Decision{}, ledger.Unreadable(err)
	}
	decision, err := q.user.Decide(q.ctx, action, on, access)
	if err != nil {
		return decision, err
	}
	if q.audited.Action == "" || !decision.Allowed {
		q.audited = serve.DelegatedCheck{Action: action, Resource: on, Access: access, Decision: decision}
	}
	if !decision.Allowed {
		return decision, deniedByPolicy
	}
	return decision, nil
}

// allow decides whether the user may do one operation, and writes the decision to the audit log.
func (q *request) allow() (any, error) {
	operation := q.action.Operation
	if strings.HasPrefix(operation, "Filter") {
		return nil, serve.BadRequest("Trino asks about each entry of a listing: set opa.policy.batched-uri, as floeberg trino config prints it")
	}
	result := q.check(operation, q.action.Resource)
	ok, err := allowed(result)
	if err != nil {
		return nil, err
	}
	// Trino sends AccessCatalog before every other request, so only its denials are recorded.
	isAudited := q.audited.Action != "" && operation != "AccessCatalog"
	if !ok || isAudited {
		var reason denial
		errors.As(result, &reason)
		if q.audited.Action == "" {
			q.audited.Resource = q.literally(q.action.Resource.subject())
		}
		q.audited.Operation, q.audited.Allowed, q.audited.Reason = operation, ok, string(reason)
		q.user.Record(q.audited)
	}
	if operation == "SelectFromColumns" || operation == "CreateViewWithSelectFromColumns" {
		return ok, unsettled(result, q.action.Resource.subject())
	}
	return ok, nil
}

// unsettled converts the denial for a missing or ambiguous table name into an error that fails the query. It returns nil for any other result.
// A plain denial is not safe, because Trino would continue without masks, or with the row filter "false". The name could become valid again
// before Trino's next check. Trino would then run the query with the wrong masks or filter.
func unsettled(result error, n name) error {
	switch {
	case errors.Is(result, deniedMissing):
		return serve.BadRequest("Table %s.%s was renamed or dropped while Trino planned the query, run it again", n.Schema, n.Table)
	case errors.Is(result, deniedAmbiguous):
		return serve.BadRequest("Several names differ from %s.%s only in case, rename one of them", n.Schema, n.Table)
	}
	return nil
}
