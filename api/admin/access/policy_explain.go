package access

import (
	"cmp"
	"context"
	"net/netip"
	"strings"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/ledger"
)

var policyKinds = map[string]authz.Kind{
	string(authz.KindCluster): authz.KindCluster, string(authz.KindWarehouse): authz.KindWarehouse, string(authz.KindNamespace): authz.KindNamespace,
	string(authz.KindTable): authz.KindTable, string(authz.KindView): authz.KindView, string(authz.KindPolicySet): authz.KindPolicySet,
}

// explainedRequest builds the authorization request that q asks to explain. If scope names a warehouse, the resource must be in that
// warehouse, because the permission to see one warehouse's policies does not extend to other warehouses.
func explainedRequest(q *management.ExplainPolicies, scope string) (authz.Request, error) {
	var r authz.Request
	groups, err := jsonbody.Names("principal.groups", q.Principal.Groups)
	if err != nil {
		return r, err
	}
	if q.Principal.ID == "" {
		return r, jsonbody.Fault("principal.id", "must name the principal")
	}
	r.Principal = authz.Principal{ID: q.Principal.ID, Name: q.Principal.Name, Tenant: q.Principal.Tenant, Groups: groups, AuthMethod: authz.AuthKey}
	if name, ok := strings.CutPrefix(q.Principal.ID, authz.TrinoPrefix); ok {
		r.Principal.Name, r.Principal.AuthMethod = cmp.Or(q.Principal.Name, name), authz.AuthTrino
	}
	if r.Action = authz.Action(q.Action); r.Action.Class() == authz.ClassNone {
		return r, jsonbody.Fault("action", "must be an action such as LoadTable, not %q", q.Action)
	}
	if r.Resource, err = explainedResource(&q.Resource); err != nil {
		return r, err
	}
	if scope != "" && r.Resource.Warehouse != scope {
		return r, jsonbody.Fault("resource.warehouse", "must be %q, whose policies are asked for", scope)
	}
	r.Context, err = explainedContext(&q.Context)
	if err != nil {
		return r, err
	}
	switch authMethod := authz.AuthMethod(q.Context.Authentication); authMethod {
	case "":
	case authz.AuthKey, authz.AuthToken, authz.AuthOIDC, authz.AuthCertificate, authz.AuthTrino, authz.AuthNone:
		r.Principal.AuthMethod = authMethod
	default:
		return r, jsonbody.Fault("context.authentication", "must be key, token, oidc, certificate, trino or none, not %q", q.Context.Authentication)
	}
	switch of := authz.PrincipalType(q.Principal.Type); of {
	case authz.TypeUser, authz.TypeService:
		r.Principal.Type = of
	case "":
		r.Principal.Type = authz.TypeService
		if r.Principal.AuthMethod == authz.AuthOIDC || r.Principal.AuthMethod == authz.AuthTrino || r.Principal.AuthMethod == authz.AuthNone {
			r.Principal.Type = authz.TypeUser
		}
	default:
		return r, jsonbody.Fault("principal.type", "must be user or service, not %q", q.Principal.Type)
	}
	return r, nil
}

func explainedResource(r *management.PolicyResource) (authz.Resource, error) {
	var out authz.Resource
	kind, ok := policyKinds[r.Type]
	if !ok {
		return out, jsonbody.Fault("resource.type", "must be Cluster, Warehouse, Namespace, Table, View or PolicySet, not %q", r.Type)
	}
	levels, err := jsonbody.Names("resource.namespace", r.Namespace)
	if err != nil {
		return out, err
	}
	inWarehouse := kind != authz.KindCluster && kind != authz.KindPolicySet
	inNamespace := inWarehouse && kind != authz.KindWarehouse
	named := kind == authz.KindTable || kind == authz.KindView
	for _, f := range []struct {
		field        string
		given, needs bool
	}{
		{"resource.warehouse", r.Warehouse != "", inWarehouse},
		{"resource.namespace", len(levels) > 0, inNamespace},
		{"resource.name", r.Name != "", named},
	} {
		switch {
		case f.needs && !f.given:
			return out, jsonbody.Fault(f.field, "is missing: a %s has one", kind)
		case f.given && !f.needs && (kind != authz.KindPolicySet || f.field != "resource.warehouse"):
			return out, jsonbody.Fault(f.field, "must not be there: a %s has none", kind)
		}
	}
	return authz.Resource{Kind: kind, Warehouse: r.Warehouse, Namespace: levels, Name: r.Name}, nil
}

func explainedContext(c *management.PolicyContext) (authz.Context, error) {
	var out authz.Context
	if c.Time != nil {
		out.Time = *c.Time
	}
	if c.SourceIP != "" {
		addr, err := netip.ParseAddr(c.SourceIP)
		if err != nil {
			return out, jsonbody.Fault("context.source_ip", "must be an IP address, not %q", c.SourceIP)
		}
		out.Source = addr
	}
	switch out.Access = authz.Access(c.Access); out.Access {
	case "", authz.AccessNone, authz.AccessRead, authz.AccessWrite:
		return out, nil
	}
	return out, jsonbody.Fault("context.access", "must be none, read or write, not %q", c.Access)
}

func (a *API) explainPolicies(
	ctx context.Context, c *serve.Call, payload route.Body[management.ExplainPolicies],
) (*route.Reply[management.PolicyExplanation], error) {
	scope := policyScope(c)
	asOwner, err := authorizeExplanation(ctx, c)
	if err != nil {
		return nil, err
	}
	var body management.ExplainPolicies
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	q, err := explainedRequest(&body, scope)
	if err != nil {
		return nil, err
	}
	described := body.Principal.Groups != nil || strings.HasPrefix(body.Principal.ID, authz.TrinoPrefix) // Trino's users have no keys.
	person, err := a.Grants.FindPerson(ctx, c.Read, c.Principal, body.Principal.ID)
	if person != nil {
		q.Principal, err = explainedPerson(ctx, c, &body, q.Principal, *person, asOwner)
	} else if err == nil {
		q.Principal, err = a.explained(ctx, c, q.Principal, described, asOwner)
	}
	if err != nil {
		return nil, err
	}
	e, err := a.Policies.Explain(ctx, c.Read, q)
	if err != nil {
		return nil, err
	}
	if asOwner {
		e.HideUnrelated()
	}
	shown := explanationOf(e)
	if note := a.cloneNote(ctx, c, q.Resource); note != "" && e.Allowed {
		shown.Reason += ". " + note
	}
	if err := a.explainRestrictions(ctx, c, e, &shown); err != nil {
		return nil, err
	}
	return route.JSON(e.Index, shown)
}

// authorizeExplanation requires either ShowPolicies, or ShowGrants on the resource that the request body names. asOwner
// is true if the caller has only ShowGrants.
func authorizeExplanation(ctx context.Context, c *serve.Call) (asOwner bool, _ error) {
	if !c.Sees(ctx, authz.ActionShowPolicies, onPolicies(c)) {
		body := route.LenientBody[management.ExplainPolicies](c)
		on, err := explainedResource(&body.Resource)
		hasGrants := err == nil && on.Kind != authz.KindCluster && on.Kind != authz.KindPolicySet
		if hasGrants && c.Sees(ctx, authz.ActionShowGrants, on) {
			return true, c.Authorize(ctx, authz.ActionShowGrants, on)
		}
	}
	return false, c.Authorize(ctx, authz.ActionShowPolicies, onPolicies(c))
}

// explained looks up the API key of the principal to explain, and fills in the principal from that key. If the request lists the principal's
// groups, the parameter "described" is true. The key then need not exist, and an existing key supplies only the id and the name.
//
// The lookup reveals the key's groups and ids, so the caller needs the permission to list keys. The resource's owner (asOwner is true) does
// not need this permission, because owners can already refer to keys when they make grants.
func (a *API) explained(ctx context.Context, c *serve.Call, asked authz.Principal, described, asOwner bool) (authz.Principal, error) {
	findsKeys := asOwner || c.Sees(ctx, authz.ActionListKeys, route.OnCluster(c))
	switch {
	case described && (asked.Type == authz.TypeUser || !findsKeys):
		return asked, nil
	case described:
	case asked.Name != "" || asked.Tenant != "":
		return asked, jsonbody.Fault("principal.groups", "is missing: name and tenant are given")
	case !asOwner:
		if err := c.Authorize(ctx, authz.ActionListKeys, route.OnCluster(c)); err != nil {
			return asked, err
		}
	}
	found, err := a.Keys.Principal(ctx, c.Read, c.Principal, asked.ID)
	switch missing := ledger.KindOf(err) == ledger.KindNoSuchKey; {
	case missing && described:
		return asked, nil
	case missing:
		return asked, serve.BadRequest("No API key belongs to %q: check the name or id with floeberg key list, or name its groups in the request", ledger.Brief(asked.ID))
	case err != nil:
		return asked, err
	case !described:
		asked.Groups, asked.Tenant = found.Groups, found.Tenant
	}
	asked.ID, asked.Name = found.ID, cmp.Or(asked.Name, found.Name)
	return asked, nil
}

func explanationOf(e *policy.Explanation) management.PolicyExplanation {
	out := management.PolicyExplanation{
		Allowed: e.Allowed, Policies: policyRefsOf(e.Policies), Considered: []management.ConsideredPolicy{}, Total: e.Total,
		ClusterVersion: e.ClusterVersion, WarehouseVersion: e.WarehouseVersion, Restrictions: []management.PolicyRestriction{},
	}
	for _, p := range e.Considered {
		out.Considered = append(out.Considered, management.ConsideredPolicy{PolicyRef: policyRefOf(p.Ref), Outcome: string(p.Outcome), Message: route.OptionalText(p.Message)})
	}
	switch {
	case e.Allowed && len(e.Grants) == len(e.Policies):
		out.Reason = "allowed: a grant permits it and no policy forbids it"
	case e.Allowed:
		out.Reason = "allowed: a policy permits it and none forbids it"
	case len(e.Policies) > 0:
		out.Reason = "denied: a policy forbids it"
	default:
		out.Reason = "denied: no policy permits it"
	}
	return out
}

func policyRefOf(r cedar.Ref) management.PolicyRef {
	out := management.PolicyRef{Warehouse: route.OptionalText(r.Scope), Policy: r.Policy, Line: r.Line, Effect: "permit", Grant: r.Grant}
	if r.Forbid || r.Rule {
		out.Effect = "forbid"
	}
	return out
}
