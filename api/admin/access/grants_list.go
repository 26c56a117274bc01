package access

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog"
)

// seesGranted reports whether the object p exists and the caller may know that it exists.
func seesGranted(ctx context.Context, c *serve.Call, p grant.Place) bool {
	return p.Exists && (c.May(ctx, p.Kind.LoadAction(), p.Resource) || c.May(ctx, authz.ActionShowGrants, p.Resource))
}

// shownGrant converts a grant to its API type. If the caller may not see the grant's object, the result marks the object as missing and hides
// its kind.
func shownGrant(ctx context.Context, c *serve.Call, g grant.Grant) management.Grant {
	one := management.Grant{
		Level: string(g.Level), Holder: management.GrantHolder(g.Holder), On: grantPlace(g.On.Resource), Tenant: g.Tenant, Ended: g.Ended,
		CreatedAt: g.Created, By: management.Author{ID: g.AuthorID, Name: g.AuthorName},
	}
	if one.Missing = !seesGranted(ctx, c, g.On); one.Missing {
		one.On = grantPlace(authz.GrantedOn(g.On.GrantName("")))
	}
	return one
}

func (a *API) listGrants(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.GrantList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	complete, err := route.BoolParam(c, "complete")
	if err != nil {
		return nil, err
	}
	readings, err := a.readings(ctx, c, c.Read, serve.SplitNamespace(c.Query.Get("path")), c.Query.Get("kind"), "")
	if err != nil {
		return nil, err
	}
	if _, err := a.Catalog.Warehouse(ctx, localState, c.Param("warehouse")); err != nil {
		return nil, err
	}
	out := management.GrantList{Grants: []management.Grant{}, Warnings: []string{}}
	var asked, shown []authz.Resource
	for _, r := range readings {
		if asked = append(asked, r.Resource); c.Sees(ctx, authz.ActionShowGrants, r.Resource) {
			shown = append(shown, r.Resource)
		}
	}
	// "floeberg apply" interprets any warning in this response as "the name does not exist", so add no warning with another meaning.
	if !slices.ContainsFunc(readings, func(r grant.Reading) bool { return seesGranted(ctx, c, r.Place) }) {
		out.Warnings = append(out.Warnings, "no namespace, table or view that you may see has this name")
	}
	own, holder, hides := c.Reader().Holders(), c.Query.Get("holder"), false
	if out.OnlyOwn = len(shown) == 0; out.OnlyOwn && holder != "" {
		// Filtering by holder would let this caller probe for the names of API keys.
		return nil, &authz.Denial{Action: authz.ActionShowGrants, Resource: authz.GrantedOn(asked[0].GrantName(""))}
	}
	list, err := a.Grants.List(ctx, c.Read, grant.Query{
		Warehouse: c.Param("warehouse"), Holder: holder, By: c.Principal, Around: asked,
		Wanted: func(holder string, on authz.Resource) bool {
			related := func(r authz.Resource) bool { return on.Covers(r) || r.Covers(on) }
			return slices.ContainsFunc(shown, related) || slices.Contains(own, holder) && slices.ContainsFunc(asked, related)
		},
		Visible: func(holder string, on grant.Place) bool {
			showsOwn := slices.Contains(own, holder) && c.ShowsOwnGrants(ctx, on.Resource)
			visible := showsOwn || slices.ContainsFunc(shown, on.Covers) || c.May(ctx, authz.ActionShowGrants, on.Resource)
			hides = hides || !visible
			return visible
		},
	}, p)
	if err == nil && complete && hides {
		err = fmt.Errorf("%w, for some names below it: a policy hides some grants from you, so use a key that it exempts", &authz.Denial{Action: authz.ActionShowGrants, Resource: shown[0]})
	}
	if err != nil {
		return nil, err
	}
	for _, g := range list.Grants {
		// A grant to another tenant's group of the same name is not one of the caller's own grants.
		if g.Tenant == "" || g.Tenant == c.Reader().Tenant || c.May(ctx, authz.ActionShowGrants, g.On.Resource) || slices.ContainsFunc(shown, g.On.Covers) {
			out.Grants = append(out.Grants, shownGrant(ctx, c, g))
		}
	}
	out.NextPageToken = list.Next
	return route.JSON(list.Index, out)
}

func (a *API) previewRename(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.RenamePreview], error) {
	from, err := a.readings(ctx, c, c.Read, serve.SplitNamespace(c.Query.Get("path")), string(catalog.TableObject), "")
	if err != nil {
		return nil, err
	}
	kind, to := catalog.ObjectKind(grantPlace(from[0].Resource).Kind), serve.SplitNamespace(c.Query.Get("to"))
	if err := catalog.CheckPath(kind, to); err != nil {
		return nil, err
	}
	if _, err := a.Catalog.Warehouse(ctx, localState, c.Param("warehouse")); err != nil {
		return nil, err
	}
	q, out := grant.Rename{From: from[0].Resource, To: route.OnNamed(c, kind, to)}, management.RenamePreview{Warnings: []string{}}
	dropped, err := route.BoolParam(c, "dropped")
	if err != nil {
		return nil, err
	}
	allowed := c.Preview(ctx, authz.OpRename.Move(q.From, q.To)) == nil && from[0].Exists
	if dropped {
		allowed = c.May(ctx, authz.ActionLoadDropped, q.From) && c.Preview(ctx, authz.OpRestore.Move(q.From, q.To)) == nil
	}
	if !allowed {
		if dropped && c.May(ctx, q.To.Kind.LoadAction(), q.To) { // A writer can undrop its own drop, but may not see the old name's labels.
			ofLabels, err := a.Catalog.LabelWarnings(ctx, c.Read, c.Param("warehouse"), nil, identifierOf(q.To), c.Permissions())
			out.Warnings = append(out.Warnings, ofLabels...)
			return route.JSONReply(&out, err)
		}
		return route.JSON(0, out)
	}
	lifted, err := a.LiftedRestrictions(ctx, c, q.From, q.To, dropped)
	if err != nil {
		return nil, err
	}
	q.ShowsFrom, q.ShowsTo = c.Sees(ctx, authz.ActionShowGrants, q.From), c.Sees(ctx, authz.ActionShowGrants, q.To)
	ofGrants, err := a.Grants.RenameWarnings(ctx, c.Read, q)
	if err != nil {
		return nil, err
	}
	ofLabels, err := a.Catalog.LabelWarnings(ctx, c.Read, c.Param("warehouse"), new(identifierOf(q.From)), identifierOf(q.To), c.Permissions())
	out.Lifted = lifted
	out.Warnings = append(out.Warnings, slices.Concat(lifted, ofGrants, ofLabels)...)
	return route.JSONReply(&out, err)
}

func identifierOf(r authz.Resource) catalog.Identifier {
	return catalog.Identifier{Namespace: r.Namespace, Name: r.Name}
}

// LiftedRestrictions returns warnings about the masks and row filters that no longer apply after a table or view is
// renamed. This includes the masks and filters that policies define.
func (a *API) LiftedRestrictions(ctx context.Context, c *serve.Call, from, to authz.Resource, dropped bool) ([]string, error) {
	ofRules, err := a.rules(ctx, c).RenameWarnings(ctx, c.Read, from, to, dropped)
	if err != nil {
		return nil, err
	}
	move := policy.Rename{
		From: from, To: to, Dropped: dropped,
		ShowsPolicies: c.Sees(ctx, authz.ActionShowGrants, from) || c.Sees(ctx, authz.ActionShowPolicies, authz.Resource{Kind: authz.KindPolicySet, Warehouse: from.Warehouse}),
	}
	if from.Kind == authz.KindView && !dropped {
		move.ViewColumns, _ = c.SchemaHistory(ctx, from) // If the columns are unreadable, warn about every policy.
	}
	ofPolicies, err := a.Policies.RenameWarnings(ctx, c.Read, move)
	return append(ofRules, ofPolicies...), err
}
