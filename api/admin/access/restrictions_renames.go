package access

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/rule"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

func (a *API) listRecordedRenames(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.RecordedRenameList], error) {
	if err := c.Authorize(ctx, authz.ActionGetConfig, route.OnWarehouse(c)); err != nil {
		return nil, err
	}
	p, err := route.Page(c)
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
	var asked []authz.Resource
	for _, r := range readings {
		asked = append(asked, r.Resource)
	}
	rules := a.rules(ctx, c)
	rules.May = func(action authz.Action, on authz.Resource) bool { return c.Sees(ctx, action, on) }
	list, err := rules.ListRenames(ctx, c.Read, asked, p)
	if err != nil {
		return nil, err
	}
	out := management.RecordedRenameList{Renames: []management.RecordedRename{}, NextPageToken: list.Next}
	for i := range list.Renames {
		out.Renames = append(out.Renames, shownRename(&list.Renames[i]))
	}
	return route.JSON(list.Index, out)
}

// recordedRenameTarget returns the audit target of a drop of a recorded rename.
func recordedRenameTarget(c *serve.Call) []serve.Target {
	body := route.LenientBody[management.DropRecordedRename](c)
	if len(body.Path) == 0 {
		return nil
	}
	return []serve.Target{{
		Object: c.AuditResource(route.OnNamed(c, catalog.TableObject, body.Path)),
		To:     &audit.Resource{Kind: audit.KindColumn, Name: ledger.Brief(body.To), Rule: "renamed from " + ledger.Brief(body.From)},
	}}
}

// renameDropRequest returns the body, and the table or view that it names. It does not check the caller's permission.
func (a *API) renameDropRequest(
	ctx context.Context, c *serve.Call, payload route.Body[management.DropRecordedRename],
) (body management.DropRecordedRename, on authz.Resource, _ error) {
	err := payload.Decode(&body)
	switch {
	case err != nil:
		return body, on, err
	case len(body.Path) < 2:
		return body, on, jsonbody.Fault("path", "must name a table or view")
	case body.From == "":
		return body, on, jsonbody.Fault("from", "must be the column's old name")
	case body.To == "":
		return body, on, jsonbody.Fault("to", "must be the column's new name")
	}
	readings, err := a.readings(ctx, c, ledger.Read{}, body.Path, string(catalog.TableObject), "")
	if err != nil {
		return body, on, err
	}
	on, err = chooseReading(ctx, c, readings, false)
	return body, on, err
}

func (a *API) dropRecordedRename(
	ctx context.Context, c *serve.Call, payload route.Body[management.DropRecordedRename],
) (*route.Reply[management.DroppedRecordedRename], error) {
	body, on, err := a.renameDropRequest(ctx, c, payload)
	if err != nil {
		return nil, err
	}
	c.Target().Object = c.AuditResource(on)
	if err := c.Authorize(ctx, authz.ActionManageGrants, on); err != nil {
		return nil, err
	}
	rules := a.rules(ctx, c)
	rename, warnings, err := rules.PrepareRenameDrop(ctx, on, body.From, body.To)
	if err != nil {
		return nil, err
	}
	if rename.On.Kind != on.Kind { // The name belongs to a view, and the caller may manage only a table of that name.
		return nil, &authz.Denial{Action: authz.ActionManageGrants, Resource: on}
	}
	for _, extended := range rename.Extends {
		if err := c.Authorize(ctx, authz.ActionManageGrants, extended.On.Resource); err != nil {
			return nil, err
		}
	}
	index, err := rules.DropRename(ctx, c.Change(), rename)
	if err != nil {
		return nil, err
	}
	return route.JSON(index, management.DroppedRecordedRename{Rename: shownRename(rename), Warnings: append([]string{}, warnings...)})
}

func shownRename(r *rule.Rename) management.RecordedRename {
	out := management.RecordedRename{On: grantPlace(r.On.Resource), Missing: !r.On.Exists, From: r.From, To: r.To, Extends: []management.ExtendedRestriction{}}
	for _, extended := range r.Extends {
		out.Extends = append(out.Extends, management.ExtendedRestriction{ID: extended.ID, Type: extended.Type, On: grantPlace(extended.On.Resource)})
	}
	return out
}
