package access

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/ledger"
)

// policyScope returns the warehouse whose policies are requested, or "" for the cluster's.
func policyScope(c *serve.Call) string { return c.Query.Get(route.WarehouseQuery) }

// checkScope wraps handle to reject an empty warehouse parameter, which would select the cluster's policies by mistake.
func checkScope[Request, Response any](handle route.Handler[Request, Response]) route.Handler[Request, Response] {
	return func(ctx context.Context, c *serve.Call, payload route.Body[Request]) (*route.Reply[Response], error) {
		if c.Query.Has(route.WarehouseQuery) && policyScope(c) == "" {
			return nil, serve.BadRequest("Invalid query: %s is empty; leave it out for the policies of the cluster", route.WarehouseQuery)
		}
		return handle(ctx, c, payload)
	}
}

func onClusterPolicies(*serve.Call) authz.Resource { return authz.Resource{Kind: authz.KindPolicySet} }

func onPolicies(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindPolicySet, Warehouse: policyScope(c)}
}

func (a *API) getPolicies(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.PolicyVersion], error) {
	scope := policyScope(c)
	number, err := route.NumberParam(c, "version")
	if err != nil {
		return nil, err
	}
	v, err := a.Policies.Get(ctx, c.Read, scope, number)
	if err != nil {
		return nil, err
	}
	return route.JSON(v.Index, policyTextOf(v))
}

func (a *API) putPolicies(ctx context.Context, c *serve.Call, payload route.Body[management.PutPolicies]) (*route.Reply[management.PolicyChange], error) {
	scope := policyScope(c)
	var body struct {
		management.PutPolicies
		Text            *string           `json:"text"`
		ExpectedVersion *jsonbody.Integer `json:"expected_version"`
	}
	if err := payload.DecodeEmbedded(&body, &body.PutPolicies); err != nil {
		return nil, err
	}
	if body.Text == nil {
		return nil, jsonbody.Fault("text", "is missing")
	}
	terms, err := parseTerms(body.PolicyTerms, body.ExpectedVersion)
	if err != nil {
		return nil, err
	}
	return a.changePolicies(ctx, c, *body.Text, func() (*policy.Version, error) {
		return a.Policies.Put(ctx, c.Change(), policyAuthor(c), policy.Put{Scope: scope, Text: *body.Text, Terms: terms})
	})
}

func (a *API) rollbackPolicies(
	ctx context.Context, c *serve.Call, payload route.Body[management.RollbackPolicies],
) (*route.Reply[management.PolicyChange], error) {
	scope := policyScope(c)
	var body struct {
		management.RollbackPolicies
		Version         *jsonbody.Integer `json:"version"`
		ExpectedVersion *jsonbody.Integer `json:"expected_version"`
	}
	if err := payload.DecodeEmbedded(&body, &body.RollbackPolicies); err != nil {
		return nil, err
	}
	if body.Version == nil {
		return nil, jsonbody.Fault("version", "is missing")
	}
	version, err := body.Version.Natural("version")
	if err != nil {
		return nil, err
	}
	terms, err := parseTerms(body.PolicyTerms, body.ExpectedVersion)
	if err != nil {
		return nil, err
	}
	text := ""
	if old, err := a.Policies.Get(ctx, ledger.Read{}, scope, &version); err == nil { // if Get fails, Rollback reports the error
		text = old.Text
	}
	return a.changePolicies(ctx, c, text, func() (*policy.Version, error) {
		return a.Policies.Rollback(ctx, c.Change(), policyAuthor(c), scope, version, terms)
	})
}

// changePolicies runs a change that activates a policy text, and responds with the warnings about that text.
func (a *API) changePolicies(
	ctx context.Context, c *serve.Call, text string, change func() (*policy.Version, error),
) (*route.Reply[management.PolicyChange], error) {
	// Validate the text before the change. Validation looks up the entities that the text names, and the new policies may hide
	// these entities from the author.
	result, err := a.Policies.Validate(ctx, ledger.Read{}, policyViewer(ctx, c), policyScope(c), text)
	if err != nil {
		return nil, err
	}
	if result.Refusal != nil {
		return nil, result.Refusal
	}
	v, err := change()
	if err != nil {
		return nil, err
	}
	return route.JSON(v.Index, management.PolicyChange{PolicyVersion: policyTextOf(v), PolicyWarnings: policyWarningsOf(result.Warnings)})
}

func policyViewer(ctx context.Context, c *serve.Call) policy.Viewer {
	return policy.Viewer{Principal: c.Principal, May: func(action authz.Action, r authz.Resource) bool { return c.May(ctx, action, r) }}
}

func parseTerms(t management.PolicyTerms, expected *jsonbody.Integer) (policy.Terms, error) {
	out := policy.Terms{Comment: t.Comment, Force: t.Force}
	if expected == nil {
		return out, nil
	}
	version, err := expected.Natural("expected_version")
	out.Expect = &version
	return out, err
}

// policyAuthor returns the principal that changes policies, with the context of the request.
func policyAuthor(c *serve.Call) policy.By {
	return c.AuthzRequest(authz.ActionManagePolicies, onPolicies(c))
}

func (a *API) validatePolicies(
	ctx context.Context, c *serve.Call, payload route.Body[management.ValidatePolicies],
) (*route.Reply[management.PolicyVerdict], error) {
	scope := policyScope(c)
	var body struct {
		management.ValidatePolicies
		Text *string `json:"text"`
	}
	if err := payload.DecodeEmbedded(&body, &body.ValidatePolicies); err != nil {
		return nil, err
	}
	if body.Text == nil {
		return nil, jsonbody.Fault("text", "is missing")
	}
	result, err := a.Policies.Validate(ctx, c.Read, policyViewer(ctx, c), scope, *body.Text)
	if err != nil {
		return nil, err
	}
	return route.JSON(result.Index, management.PolicyVerdict{
		Valid: len(result.Problems) == 0, Policies: result.Policies, Problems: policyProblemsOf(result.Problems), More: result.More,
		PolicyWarnings: policyWarningsOf(result.Warnings),
	})
}

func policyWarningsOf(w policy.Warnings) management.PolicyWarnings {
	return management.PolicyWarnings{Warnings: policyProblemsOf(w.List), Unchecked: w.Unchecked}
}

func policyProblemsOf(problems []policy.Problem) []management.PolicyProblem {
	out := []management.PolicyProblem{}
	for _, p := range problems {
		shown := management.PolicyProblem{Policy: route.OptionalText(p.Policy), Message: p.Message}
		if p.Line > 0 {
			shown.Line = &p.Line
		}
		if p.Column > 0 {
			shown.Column = &p.Column
		}
		out = append(out, shown)
	}
	return out
}

func (a *API) listPolicySets(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.PolicySets], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	list, err := a.Policies.Sets(ctx, c.Read, p)
	if err != nil {
		return nil, err
	}
	return route.JSON(list.Index, management.PolicySets{Sets: policyVersionsOf(list.Sets), NextPageToken: list.Next})
}

func (a *API) listPolicyVersions(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.PolicyHistory], error) {
	scope := policyScope(c)
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	list, err := a.Policies.History(ctx, c.Read, scope, p)
	if err != nil {
		return nil, err
	}
	return route.JSON(list.Index, management.PolicyHistory{Versions: policyVersionsOf(list.Versions), NextPageToken: list.Next})
}

func (a *API) diffPolicies(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.PolicyDiff], error) {
	scope := policyScope(c)
	from, err := route.NumberParam(c, "from")
	if err != nil {
		return nil, err
	}
	if from == nil {
		return nil, serve.BadRequest("Invalid query: from is missing")
	}
	to, err := route.NumberParam(c, "to")
	if err != nil {
		return nil, err
	}
	d, err := a.Policies.Diff(ctx, c.Read, scope, *from, to)
	if err != nil {
		return nil, err
	}
	return route.JSON(d.To.Index, management.PolicyDiff{From: d.From.Number, To: d.To.Number, Diff: d.Diff})
}

// policyTextOf returns a version with its text.
func policyTextOf(v *policy.Version) management.PolicyVersion {
	shown := policyVersionOf(v)
	shown.Text = &v.Text
	return shown
}

func policyVersionsOf(all []*policy.Version) []management.PolicyVersion {
	out := make([]management.PolicyVersion, len(all))
	for i, v := range all {
		out[i] = policyVersionOf(v)
	}
	return out
}

func policyVersionOf(v *policy.Version) management.PolicyVersion {
	return management.PolicyVersion{
		Warehouse: route.OptionalText(v.Scope), Version: v.Number, SHA256: v.SHA256, InForce: v.InForce, CreatedAt: route.OptionalTime(v.Created),
		Author: route.OptionalText(v.AuthorID), AuthorName: route.OptionalText(v.AuthorName), Comment: v.Comment, RolledBackTo: v.RolledBackTo, Forced: v.Forced,
	}
}
