package access

import (
	"context"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog"
)

var invokerViewProblems = map[catalog.InvokerView]string{
	catalog.CurrentInvokerView: "a view that Trino runs as its creator may not read this view, which runs as its reader. " +
		"Give both views the same SECURITY (dbt: view_security)",
	catalog.RecentInvokerView: "a view that Trino runs as this user may not read this name yet, because a view with SECURITY INVOKER had it recently. " +
		"This ends an hour after that view was replaced: wait, or use another name",
}

// invokerViewProblem checks for one problem: a Trino user can read a table or view directly, but the user's own SECURITY DEFINER views can't
// read it. This happens if the object's name belongs, or recently belonged, to a SECURITY INVOKER view. The result describes the problem, or
// is "" if there is none.
func (a *API) invokerViewProblem(ctx context.Context, c *serve.Call, e *policy.Explanation) (string, error) {
	on, action := e.Request.Resource, e.Request.Action
	user, isUser := trinoUser(e.Request.Principal)
	loads := action == authz.ActionLoadTable || action == authz.ActionLoadView
	if !isUser || !loads || !e.Allowed || !c.Sees(ctx, action, on) {
		return "", nil
	}
	v, err := a.Grants.Ledger.View(ctx, c.Read)
	if err != nil {
		return "", err
	}
	defer v.Close()
	found, err := catalog.FindInvokerView(ctx, v, on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, user)
	return invokerViewProblems[found], err
}

// trinoUser returns the name that a principal would have in Trino. If --trino-issuer is set, the id of a Trino user has the form
// oidc:ISSUER#NAME.
func trinoUser(p authz.Principal) (string, bool) {
	if user, ok := strings.CutPrefix(p.ID, authz.TrinoPrefix); ok {
		return user, true
	}
	_, user, ok := strings.Cut(p.ID, "#")
	return user, ok
}
