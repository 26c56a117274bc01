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
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// granted returns the audit target of a grant or revocation. The target always describes the request's path as a namespace, because the
// object's real kind is unknown until the handler runs.
func granted(c *serve.Call) []serve.Target {
	body, on := route.LenientBody[management.ChangeGrant](c), route.OnWarehouse(c)
	if len(body.Path) > 0 {
		on = route.OnNamed(c, catalog.NamespaceObject, body.Path)
	}
	out := route.Target(c.AuditResource(on))
	if authz.Level(body.Level).Rank() >= 0 {
		out[0].Mode = audit.Mode(body.Level)
	}
	out[0].To = writtenHolder(body.Holder)
	return out
}

// writtenHolder converts the request's KIND:NAME text to an audit resource, without resolving the holder.
func writtenHolder(text string) *audit.Resource {
	kind, id, _ := strings.Cut(text, ":")
	if kind == grant.KindKey && len(id) >= authn.MinKeyBytes && !authn.IsKeyID(id) {
		id = "" // a client may send the key itself by mistake
	}
	return auditHolder(grant.Holder{Kind: kind, ID: ledger.Brief(id)})
}

func auditHolder(h grant.Holder) *audit.Resource {
	switch h.Kind {
	case grant.KindGroup:
		return &audit.Resource{Kind: audit.KindGroup, Name: h.ID}
	case grant.KindUser:
		return &audit.Resource{Kind: audit.KindUser, Name: h.ID}
	case grant.KindKey:
		return &audit.Resource{Kind: audit.KindKey, Name: h.KeyName, ID: h.ID}
	}
	return nil
}

func (a *API) giveGrant(ctx context.Context, c *serve.Call, payload route.Body[management.ChangeGrant]) (*route.Reply[management.GrantChange], error) {
	return a.changeGrant(ctx, c, payload, false, a.Grants.Give)
}

func (a *API) revokeGrant(ctx context.Context, c *serve.Call, payload route.Body[management.ChangeGrant]) (*route.Reply[management.GrantChange], error) {
	return a.changeGrant(ctx, c, payload, true, a.Grants.Revoke)
}

func (a *API) changeGrant(
	ctx context.Context, c *serve.Call, payload route.Body[management.ChangeGrant],
	revokes bool, change func(context.Context, ledger.Change, grant.Change) (*grant.Result, error),
) (*route.Reply[management.GrantChange], error) {
	var body management.ChangeGrant
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	q := grant.Change{Level: authz.Level(body.Level), Holder: body.Holder, By: c.Principal}
	if q.Level.Rank() < 0 {
		return nil, jsonbody.Fault("level", "must be read, write or own, not %q", ledger.Brief(body.Level))
	}
	readings, err := a.readings(ctx, c, ledger.Read{}, body.Path, body.Kind, body.Holder)
	if err != nil {
		return nil, err
	}
	if q.On, err = chooseReading(ctx, c, readings, revokes); err != nil {
		return nil, err
	}
	c.Target().Object = c.AuditResource(q.On)
	if err := c.Authorize(ctx, authz.ActionManageGrants, q.On); err != nil {
		return nil, err
	}
	q.ListsKeys = c.May(ctx, authz.ActionListKeys, route.OnCluster(c))
	res, err := change(ctx, c.Change(), q)
	if err != nil {
		return nil, err
	}
	c.Target().To = auditHolder(res.Holder)
	if revokes {
		res.Warnings = append(res.Warnings, a.remainingAccess(ctx, c, q.On, res.Holder)...)
	}
	return route.JSON(res.Index, management.GrantChange{
		Level: body.Level, Holder: management.GrantHolder(res.Holder), On: grantPlace(q.On), Unchanged: res.Unchanged, Warnings: append([]string{}, res.Warnings...),
	})
}

// readings returns the objects that a path could name: a namespace, and a table or view. A non-empty kind selects the object of
// that kind. The result has at least one element.
func (a *API) readings(ctx context.Context, c *serve.Call, read ledger.Read, path []string, kind, holder string) ([]grant.Reading, error) {
	of, err := catalog.NamespaceObject, error(nil)
	if kind != "" {
		of, err = route.ObjectKind(kind)
	}
	if err == nil && (len(path) > 0 || kind != "") {
		err = catalog.CheckPath(of, path)
	}
	if err != nil {
		return nil, err
	}
	all, err := a.Grants.Readings(ctx, read, c.Principal, c.Param("warehouse"), path, holder)
	return slices.DeleteFunc(all, func(r grant.Reading) bool { return kind != "" && (r.Name == "") != (of == catalog.NamespaceObject) }), err
}

// chooseReading selects the object that a grant or revocation applies to. The candidates, readings, are the objects that the request's path
// could name. An object that is hidden from the caller counts as missing.
func chooseReading(ctx context.Context, c *serve.Call, readings []grant.Reading, revokes bool) (authz.Resource, error) {
	var held, existing []authz.Resource
	for _, r := range readings {
		manages := c.May(ctx, authz.ActionManageGrants, r.Resource)
		if revokes && r.Held && manages {
			held = append(held, r.Resource)
		}
		if r.Exists && (manages || seesGranted(ctx, c, r.Place)) {
			existing = append(existing, r.Resource)
		}
	}
	for _, found := range [][]authz.Resource{held, existing} {
		switch len(found) {
		case 1:
			return found[0], nil
		case 2:
			return found[0], serve.BadRequest("Nothing was changed: the name means both %s and %s; choose one with --kind", found[0], found[1])
		}
	}
	// The result must not reveal whether a hidden object is a table or a view.
	return authz.GrantedOn(readings[0].GrantName("")), nil
}

func grantPlace(r authz.Resource) management.GrantPlace {
	out := management.GrantPlace{Kind: strings.ToLower(string(r.Kind)), Warehouse: r.Warehouse, Path: append([]string{}, r.Namespace...)}
	if r.Name != "" {
		out.Path = append(out.Path, r.Name)
	}
	return out
}
