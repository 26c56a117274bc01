package access

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/ops/audit"
)

// Default and maximum number of past decisions that a policy trial evaluates again.
const (
	defaultDecisions = 1000
	maxDecisions     = 10_000
	// maxTrialPages limits how many pages of the audit log a trial reads. Even an empty page may require the nodes to
	// read many files.
	maxTrialPages = 20
)

func (a *API) tryPolicies(ctx context.Context, c *serve.Call, payload route.Body[management.TryPolicies]) (*route.Reply[management.PolicyTrial], error) {
	scope := policyScope(c)
	var body struct {
		management.TryPolicies
		Text *string          `json:"text"`
		Last jsonbody.Integer `json:"last"`
	}
	if err := payload.DecodeEmbedded(&body, &body.TryPolicies); err != nil {
		return nil, err
	}
	switch {
	case body.Text == nil:
		return nil, jsonbody.Fault("text", "is missing")
	case body.Last < 0 || body.Last > maxDecisions:
		return nil, jsonbody.Fault("last", "must be 1 to %d", maxDecisions)
	case body.Last == 0:
		body.Last = defaultDecisions
	}
	// The result shows the requests of other principals, so it requires the permission to read the audit log.
	if err := c.Authorize(ctx, authz.ActionReadAudit, route.OnCluster(c)); err != nil {
		return nil, err
	}
	records, missing, err := a.lastDecisions(ctx, audit.Query{Event: audit.Decision, Warehouse: scope, Tenant: c.Principal.Tenant}, int(body.Last))
	if err != nil {
		return nil, err
	}
	requests, evaluated := make([]authz.Request, 0, len(records)), make([]*audit.Record, 0, len(records))
	for i := range records {
		if request, ok := recordedRequest(&records[i]); ok {
			requests, evaluated = append(requests, request), append(evaluated, &records[i])
		}
	}
	replay, err := a.Policies.Replay(ctx, c.Read, scope, *body.Text, requests)
	if err != nil {
		return nil, err
	}
	out := trialOf(replay, evaluated)
	out.Missing = append(out.Missing, missing...)
	if out.Incomplete = len(records) - len(evaluated); len(records) > 0 {
		out.Since = &records[len(records)-1].Time
	}
	return route.JSON(replay.Index, out)
}

// lastDecisions returns the newest records that match a query.
func (a *API) lastDecisions(ctx context.Context, q audit.Query, most int) (records []audit.Record, missing []audit.MissingNode, err error) {
	if a.Audit == nil {
		return nil, nil, nil
	}
	after := audit.Position{}
	for pages := 0; pages < maxTrialPages && len(records) < most; pages++ {
		page, err := a.Audit.Find(ctx, q, after, min(most-len(records), maxRecords))
		if err != nil {
			return nil, nil, err
		}
		// Skip the records of maintenance steps, which have no action.
		records, missing = append(records, slices.DeleteFunc(page.Records, func(r audit.Record) bool { return r.Action == "" })...), page.Missing
		if page.Next == nil {
			break
		}
		after = *page.Next
	}
	return records, missing, nil
}

// recordedRequest rebuilds the request of an audit record. ok is false if a part of the request was not recorded. Old records
// lack the request's context, and are assumed to come from an API key.
func recordedRequest(r *audit.Record) (request authz.Request, ok bool) {
	under, ok := r.Circumstances()
	if !ok {
		return request, false
	}
	request = authz.Request{
		Principal: authz.Principal{
			ID: r.Principal, Name: r.PrincipalName, VerifiedName: r.VerifiedName, Tenant: r.Tenant, Groups: r.Groups,
			AuthMethod: cmp.Or(authz.AuthMethod(under.Authentication), authz.AuthKey),
			// Old records lack the principal's type. Most of them come from API keys, so assume a service.
			Type: authz.PrincipalType(cmp.Or(r.PrincipalType, string(authz.TypeService))),
		},
		Action: authz.Action(r.Action), Context: authz.Context{Time: under.Time, Access: authz.Access(under.Access)},
	}
	if under.Time.IsZero() {
		request.Context.Time = r.Time
	}
	for i := range under.ReferencedBy {
		request.Context.ReferencedBy = append(request.Context.ReferencedBy, recordedResource(&under.ReferencedBy[i]))
	}
	if r.Resource != nil {
		request.Resource = recordedResource(r.Resource)
	}
	if addr, err := netip.ParseAddr(r.Source); err == nil {
		request.Context.Source = addr
	}
	return request, true
}

func recordedResource(r *audit.Resource) authz.Resource {
	return authz.Resource{Kind: authz.Kind(r.Kind), Warehouse: r.Warehouse, Namespace: r.Namespace, Name: r.Name}
}

func trialOf(replay *policy.Replay, records []*audit.Record) management.PolicyTrial {
	out := management.PolicyTrial{Decisions: replay.Requests, Changed: []management.ChangedDecision{}, More: replay.More, Missing: []audit.MissingNode{}}
	for _, changed := range replay.Changed {
		r := records[changed.Number]
		out.Changed = append(out.Changed, management.ChangedDecision{
			Time: r.Time, RequestID: r.RequestID, Principal: r.Principal, PrincipalName: r.PrincipalName, Action: r.Action, Resource: r.Resource,
			Allowed: changed.Then.Allowed, Policies: policyRefsOf(changed.Then.Policies), Now: policyRefsOf(changed.Now.Policies),
		})
	}
	return out
}

func policyRefsOf(refs []cedar.Ref) []management.PolicyRef {
	out := make([]management.PolicyRef, len(refs))
	for i, r := range refs {
		out[i] = policyRefOf(r)
	}
	return out
}
