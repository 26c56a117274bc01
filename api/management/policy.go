package management

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/ledger"
)

// PolicyVersion is a version of a policy set.
type PolicyVersion struct {
	Warehouse    *string    `json:"warehouse" doc:"Null for the cluster's policies."`
	Version      uint64     `json:"version"`
	Text         *string    `json:"text,omitempty" doc:"The policies, in Cedar. Missing in lists."`
	SHA256       string     `json:"sha256" doc:"Checksum of the text."`
	InForce      bool       `json:"in_force"`
	CreatedAt    *time.Time `json:"created_at" doc:"Null for version 0, the initial one."`
	Author       *string    `json:"author" doc:"The id of the author."`
	AuthorName   *string    `json:"author_name"`
	Comment      string     `json:"comment"`
	RolledBackTo *uint64    `json:"rolled_back_to" doc:"The earlier version that this one restored."`
	Forced       bool       `json:"forced" doc:"The change was forced."`
}

// PolicySets is a page of policy sets, each with its active version.
type PolicySets struct {
	Sets          []PolicyVersion `json:"sets"`
	NextPageToken string          `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// PolicyHistory is a page of a set's versions, newest first.
type PolicyHistory struct {
	Versions      []PolicyVersion `json:"versions"`
	NextPageToken string          `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// PutPolicies is a request to activate a text.
type PutPolicies struct {
	Text string `json:"text" doc:"The policies, in Cedar; at most 4 MiB."`
	PolicyTerms
}

// RollbackPolicies is a request to activate the text of an earlier version.
type RollbackPolicies struct {
	Version *uint64 `json:"version" nullable:"false"`
	PolicyTerms
}

// PolicyTerms are the conditions of a change.
type PolicyTerms struct {
	ExpectedVersion *uint64 `json:"expected_version,omitempty" doc:"This version must be active before the change. Null accepts any."`
	Comment         string  `json:"comment,omitempty" schema:"maxLength: 1024"`
	// Force makes the change even if its author then lacks the right to undo it.
	Force bool `json:"force,omitempty"`
}

// ValidatePolicies is a request to check a text.
type ValidatePolicies struct {
	Text string `json:"text"`
}

// PolicyVerdict is the result of a check.
type PolicyVerdict struct {
	Valid    bool            `json:"valid"`
	Policies int             `json:"policies" doc:"Number of policies. 0 if the text is invalid."`
	Problems []PolicyProblem `json:"problems"`
	More     int             `json:"more" doc:"Number of further problems."`
	PolicyWarnings
}

// PolicyChange is the version that a change has activated.
type PolicyChange struct {
	PolicyVersion
	PolicyWarnings
}

// PolicyWarnings are about the likely mistakes of a valid text.
type PolicyWarnings struct {
	Warnings  []PolicyProblem `json:"warnings" doc:"Likely mistakes of a valid text: ids that match nothing that the caller may see, permits whose holders can't connect or find the resource, and forbids that leave out the tables of a namespace. At most 100."`
	Unchecked int             `json:"unchecked" doc:"Number of ids that the caller may not look up, or that are too many."`
}

// PolicyProblem is an error or a warning in a text.
type PolicyProblem struct {
	Policy  *string `json:"policy" doc:"Null if the problem concerns the whole text."`
	Line    *int    `json:"line"`
	Column  *int    `json:"column"`
	Message string  `json:"message"`
}

// PolicyDiff is the difference between two versions of a set.
type PolicyDiff struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	Diff string `json:"diff" doc:"In the format of 'diff -u'. Empty if the versions are equal."`
}

const warehouseQuery = "warehouse"

// policyScope returns the warehouse whose policies are requested, or "" for the cluster's.
func policyScope(c *serve.Call) string { return c.Query.Get(warehouseQuery) }

// checkScope refuses an empty warehouse, which would select the cluster's policies by mistake.
func checkScope(handle serve.Handler) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		if c.Query.Has(warehouseQuery) && policyScope(c) == "" {
			return nil, serve.BadRequest("Invalid query: %s is empty; leave it out for the policies of the cluster", warehouseQuery)
		}
		return handle(ctx, c)
	}
}

func onClusterPolicies(*serve.Call) authz.Resource { return authz.Resource{Kind: authz.KindPolicySet} }

func onPolicies(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindPolicySet, Warehouse: policyScope(c)}
}

func (a *api) getPolicies(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	scope := policyScope(c)
	number, err := numberParam(c, "version")
	if err != nil {
		return nil, err
	}
	v, err := a.Policies.Get(ctx, c.Read, scope, number)
	if err != nil {
		return nil, err
	}
	return serve.JSON(v.Index, policyTextOf(v))
}

func (a *api) putPolicies(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	scope := policyScope(c)
	var body struct {
		PutPolicies
		Text            *string           `json:"text"`
		ExpectedVersion *jsonbody.Integer `json:"expected_version"`
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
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

func (a *api) rollbackPolicies(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	scope := policyScope(c)
	var body struct {
		RollbackPolicies
		Version         *jsonbody.Integer `json:"version"`
		ExpectedVersion *jsonbody.Integer `json:"expected_version"`
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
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
	if old, err := a.Policies.Get(ctx, ledger.Read{}, scope, &version); err == nil { // otherwise Rollback has the error
		text = old.Text
	}
	return a.changePolicies(ctx, c, text, func() (*policy.Version, error) {
		return a.Policies.Rollback(ctx, c.Change(), policyAuthor(c), scope, version, terms)
	})
}

// changePolicies makes a change that activates a text, and answers with the warnings about it.
func (a *api) changePolicies(ctx context.Context, c *serve.Call, text string, change func() (*policy.Version, error)) (*serve.Reply, error) {
	// The ids are looked up first, because the new policies may hide their entities from the author.
	verdict, err := a.Policies.Validate(ctx, ledger.Read{}, policyViewer(ctx, c), policyScope(c), text)
	if err != nil {
		return nil, err
	}
	if verdict.Refusal != nil {
		return nil, verdict.Refusal
	}
	v, err := change()
	if err != nil {
		return nil, err
	}
	return serve.JSON(v.Index, PolicyChange{policyTextOf(v), policyWarningsOf(verdict.Warnings)})
}

func policyViewer(ctx context.Context, c *serve.Call) policy.Viewer {
	return policy.Viewer{Principal: c.Principal, May: func(action authz.Action, r authz.Resource) bool { return c.May(ctx, action, r) }}
}

func parseTerms(t PolicyTerms, expected *jsonbody.Integer) (policy.Terms, error) {
	out := policy.Terms{Comment: t.Comment, Force: t.Force}
	if expected == nil {
		return out, nil
	}
	version, err := expected.Natural("expected_version")
	out.Expect = &version
	return out, err
}

// policyAuthor returns the principal that changes policies, with the circumstances of the
// request.
func policyAuthor(c *serve.Call) policy.By {
	return c.AuthzRequest(authz.ActionManagePolicies, onPolicies(c))
}

func (a *api) validatePolicies(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	scope := policyScope(c)
	var body struct {
		Text *string `json:"text"`
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	if body.Text == nil {
		return nil, jsonbody.Fault("text", "is missing")
	}
	verdict, err := a.Policies.Validate(ctx, c.Read, policyViewer(ctx, c), scope, *body.Text)
	if err != nil {
		return nil, err
	}
	return serve.JSON(verdict.Index, PolicyVerdict{
		Valid: len(verdict.Problems) == 0, Policies: verdict.Policies, Problems: policyProblemsOf(verdict.Problems), More: verdict.More,
		PolicyWarnings: policyWarningsOf(verdict.Warnings),
	})
}

func policyWarningsOf(w policy.Warnings) PolicyWarnings {
	return PolicyWarnings{Warnings: policyProblemsOf(w.List), Unchecked: w.Unchecked}
}

func policyProblemsOf(problems []policy.Problem) []PolicyProblem {
	out := []PolicyProblem{}
	for _, p := range problems {
		shown := PolicyProblem{Policy: optionalText(p.Policy), Message: p.Message}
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

func (a *api) listPolicySets(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	list, err := a.Policies.Sets(ctx, c.Read, p)
	if err != nil {
		return nil, err
	}
	return serve.JSON(list.Index, PolicySets{Sets: policyVersionsOf(list.Sets), NextPageToken: list.Next})
}

func (a *api) listPolicyVersions(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	scope := policyScope(c)
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	list, err := a.Policies.History(ctx, c.Read, scope, p)
	if err != nil {
		return nil, err
	}
	return serve.JSON(list.Index, PolicyHistory{Versions: policyVersionsOf(list.Versions), NextPageToken: list.Next})
}

func (a *api) diffPolicies(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	scope := policyScope(c)
	from, err := numberParam(c, "from")
	if err != nil {
		return nil, err
	}
	if from == nil {
		return nil, serve.BadRequest("Invalid query: from is missing")
	}
	to, err := numberParam(c, "to")
	if err != nil {
		return nil, err
	}
	d, err := a.Policies.Diff(ctx, c.Read, scope, *from, to)
	if err != nil {
		return nil, err
	}
	return serve.JSON(d.To.Index, PolicyDiff{From: d.From.Number, To: d.To.Number, Diff: d.Diff})
}

// policyTextOf returns a version with its text.
func policyTextOf(v *policy.Version) PolicyVersion {
	shown := policyVersionOf(v)
	shown.Text = &v.Text
	return shown
}

func policyVersionsOf(all []*policy.Version) []PolicyVersion {
	out := make([]PolicyVersion, len(all))
	for i, v := range all {
		out[i] = policyVersionOf(v)
	}
	return out
}

func policyVersionOf(v *policy.Version) PolicyVersion {
	return PolicyVersion{
		Warehouse: optionalText(v.Scope), Version: v.Number, SHA256: v.SHA256, InForce: v.InForce, CreatedAt: optionalTime(v.Created),
		Author: optionalText(v.AuthorID), AuthorName: optionalText(v.AuthorName), Comment: v.Comment, RolledBackTo: v.RolledBackTo, Forced: v.Forced,
	}
}
