package access

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/rule"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// rules returns the service that reads and changes masks and row filters with the caller's permissions.
func (a *API) rules(ctx context.Context, c *serve.Call) *rule.Rules {
	return &rule.Rules{
		Grants: a.Grants, By: c.Principal, Reaches: c.ByNamespace().Reaches,
		May:   func(action authz.Action, on authz.Resource) bool { return c.May(ctx, action, on) },
		Loads: func(p authz.Principal, on authz.Resource) bool { return c.OtherMay(ctx, p, on.Kind.LoadAction(), on) },
		LoadableNames: func(p authz.Principal, in authz.Resource, kind authz.Kind) ([]state.NameRange, error) {
			return c.OtherRanges(ctx, p, kind.LoadAction(), in, kind)
		},
		TableMetadata: func(on authz.Resource) ([][]byte, error) {
			t, err := a.Catalog.LoadTable(ctx, on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, catalog.LoadOptions{Read: localState, RefsOnly: true})
			if err != nil {
				return nil, err
			}
			return t.Metadata, nil
		},
	}
}

func isRestrictionType(text string) bool {
	return text == management.TypeMask || text == management.TypeFilter
}

// restrictionTarget returns the audit target of a change to a mask or filter. The target always describes the request's path as a namespace,
// because the object's real kind is unknown until the handler runs.
func restrictionTarget(c *serve.Call) []serve.Target {
	body := route.LenientBody[management.ChangeRestriction](c)
	if len(body.Path) == 0 || !isRestrictionType(body.Type) {
		return nil
	}
	return []serve.Target{{
		Object: c.AuditResource(route.OnNamed(c, catalog.NamespaceObject, body.Path)), Mode: audit.Mode(body.Type),
		To: &audit.Resource{Kind: audit.KindColumn, Name: ledger.Brief(body.Column)},
	}}
}

// restrictionRequest returns the change that the body describes. It does not check the caller's permission.
func (a *API) restrictionRequest(ctx context.Context, c *serve.Call, payload route.Body[management.ChangeRestriction], drops bool) (q rule.Change, _ error) {
	var body management.ChangeRestriction
	switch err := payload.Decode(&body); {
	case err != nil:
		return q, err
	case !isRestrictionType(body.Type):
		return q, jsonbody.Fault("type", "must be mask or filter, not %q", ledger.Brief(body.Type))
	case len(body.Path) == 0:
		return q, jsonbody.Fault("path", "must name a namespace, table or view")
	case body.AllowMissing && body.Kind == "":
		return q, jsonbody.Fault("kind", "is required with allow_missing")
	}
	readings, err := a.readings(ctx, c, ledger.Read{}, body.Path, body.Kind, "")
	if err == nil && drops {
		err = a.rules(ctx, c).MarkHeld(ctx, localState, readings)
	}
	if err != nil {
		return q, err
	}
	on, err := chooseReading(ctx, c, readings, drops)
	return rule.Change{
		Type: body.Type, On: on, ID: body.ID, Column: body.Column, Mask: body.With, Values: body.In, For: body.For, Except: body.Except,
		AllowDefinerViews: body.AllowDefinerViews, AllowMissing: body.AllowMissing, FutureColumn: body.FutureColumn,
	}, err
}

func (a *API) restrictionReply(res *rule.Result) (*route.Reply[management.RestrictionChange], error) {
	return route.JSON(res.Index, management.RestrictionChange{
		Restriction: shownRestriction(&res.Rule), Unchanged: res.Unchanged, Updated: res.Updated, Warnings: append([]string{}, res.Warnings...),
		NoSharedTrino: !a.Grants.SharedTrino,
	})
}

func (a *API) changeRestriction(drops bool) route.Handler[management.ChangeRestriction, management.RestrictionChange] {
	return func(ctx context.Context, c *serve.Call, payload route.Body[management.ChangeRestriction]) (*route.Reply[management.RestrictionChange], error) {
		q, err := a.restrictionRequest(ctx, c, payload, drops)
		if err != nil {
			return nil, err
		}
		c.Target().Object = c.AuditResource(q.On)
		if err := c.Authorize(ctx, authz.ActionManageGrants, q.On); err != nil {
			return nil, err
		}
		rules := a.rules(ctx, c)
		change := rules.Create
		if drops {
			change = rules.Drop
		}
		res, err := change(ctx, c.Change(), q)
		if err != nil {
			return nil, err
		}
		// The values of a filter are table data, which must never be written to the audit log.
		column := res.Rule.Record.Column
		c.Target().To = &audit.Resource{Kind: audit.KindColumn, Name: column, Rule: strings.TrimPrefix(res.Rule.Summary(false), column+" ")}
		return a.restrictionReply(res)
	}
}

func (a *API) previewRestriction(
	ctx context.Context, c *serve.Call, payload route.Body[management.ChangeRestriction],
) (*route.Reply[management.RestrictionChange], error) {
	q, err := a.restrictionRequest(ctx, c, payload, false)
	if err != nil {
		return nil, err
	}
	if err := c.Authorize(ctx, authz.ActionShowGrants, q.On); err != nil {
		return nil, err
	}
	res, err := a.rules(ctx, c).Preview(ctx, q)
	if err != nil {
		return nil, err
	}
	return a.restrictionReply(res)
}

func (a *API) listRestrictions(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.RestrictionList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	ofType := c.Query.Get("type")
	if ofType != "" && !isRestrictionType(ofType) {
		return nil, serve.BadRequest("Invalid type: it must be mask or filter, not %q", ledger.Brief(ofType))
	}
	readings, err := a.readings(ctx, c, c.Read, serve.SplitNamespace(c.Query.Get("path")), c.Query.Get("kind"), "")
	if err != nil {
		return nil, err
	}
	if _, err := a.Catalog.Warehouse(ctx, localState, c.Param("warehouse")); err != nil {
		return nil, err
	}
	var asked []authz.Resource
	out, owns := management.RestrictionList{Restrictions: []management.Restriction{}, Warnings: []string{}}, false
	for _, r := range readings {
		asked, owns = append(asked, r.Resource), c.Sees(ctx, authz.ActionShowGrants, r.Resource) || owns
	}
	if !slices.ContainsFunc(readings, func(r grant.Reading) bool { return seesGranted(ctx, c, r.Place) }) {
		out.Warnings = append(out.Warnings, "no namespace, table or view that you may see has this name")
	} else if !owns {
		out.Warnings = append(out.Warnings, "the list has only the masks and filters on names that you own; others may apply")
	}
	if c.TrustsClients() {
		out.Warnings = append(out.Warnings, "read-restrictions is on, so a restricted client gets all files of a table if it claims to apply the masks "+
			"and filters itself; to enforce them, run floeberg config set read-restrictions=off")
	}
	list, err := a.rules(ctx, c).List(ctx, c.Read, asked, ofType, p)
	if err != nil {
		return nil, err
	}
	for i := range list.Rules {
		out.Restrictions = append(out.Restrictions, shownRestriction(&list.Rules[i]))
	}
	out.Warnings, out.NextPageToken = append(out.Warnings, list.Warnings...), list.Next
	return route.JSON(list.Index, out)
}

func shownRestriction(r *rule.Rule) management.Restriction {
	holders := func(all []grant.Holder) []management.GrantHolder {
		out := []management.GrantHolder{}
		for _, h := range all {
			out = append(out, management.GrantHolder(h))
		}
		return out
	}
	rec := r.Record
	out := management.Restriction{
		ID: r.ID, Type: r.Type, On: grantPlace(r.On.Resource), Missing: !r.On.Exists, Column: rec.Column, With: rec.Mask, In: rec.Values,
		For: holders(r.For), Except: holders(r.Except), Tenant: rec.Tenant, Summary: r.Summary(true),
		CreatedAt: state.Time(rec.CreatedMs), By: management.Author{ID: rec.AuthorId, Name: rec.AuthorName}, AllowDefinerViews: !rec.DeniesDefinerViews(), Nested: rec.Nested,
	}
	if c := r.Coverage; c != nil {
		out.Coverage = &management.Coverage{
			Covered: management.NameSample(c.Covered), Uncovered: management.NameSample(c.Uncovered), Denied: management.NameSample(c.Denied), OwnerViews: management.NameSample(c.OwnerViews),
			NestedFields: management.NameSample(c.NestedFields), MissedFields: management.NameSample(c.MissedFields),
			StoppedViews: management.NameSample(c.StoppedViews), BypassingViews: management.NameSample(c.BypassingViews),
			Revealing: management.NameSample(c.Revealing), Keys: management.NameSample(c.Keys), Incomplete: c.Incomplete,
		}
	}
	return out
}
