package access

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/ops/audit"
)

func (a *API) createKey(ctx context.Context, c *serve.Call, payload route.Body[management.CreateKey]) (*route.Reply[management.NewKey], error) {
	var body struct {
		management.CreateKey
		ExpiresInSeconds *jsonbody.Integer `json:"expires_in_seconds"`
	}
	if err := payload.DecodeEmbedded(&body, &body.CreateKey); err != nil {
		return nil, err
	}
	q := identity.NewKey{Name: body.Name, Groups: body.Groups, Force: body.Force}
	if body.Tenant != nil {
		q.Tenant = *body.Tenant
	}
	lifetime, err := route.ParseSeconds("expires_in_seconds", body.ExpiresInSeconds, 1)
	if err != nil {
		return nil, err
	}
	if lifetime != nil {
		q.Lifetime = *lifetime
	}
	made, err := a.Keys.Create(ctx, c.Change(), c.Principal, q)
	if err != nil {
		return nil, err
	}
	c.Target().Object = *auditGroups(&made.Key)
	return newKeyReply(made)
}

func (a *API) listAPIKeys(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.KeyList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	var list *identity.List
	var untraced int
	switch creator := c.Query.Get("created_by"); {
	case creator != "":
		list, untraced, err = a.Keys.CreatedBy(ctx, c.Read, c.Principal, creator, p)
	case c.Query.Has("created_by"):
		err = serve.BadRequest("Invalid query: created_by is empty; leave it out for all keys")
	default:
		list, err = a.Keys.List(ctx, c.Read, c.Principal, p)
	}
	if err != nil {
		return nil, err
	}
	body := management.KeyList{Keys: make([]management.Key, 0, len(list.Keys)), NextPageToken: list.Next}
	if untraced > 0 {
		body.Warnings = []string{fmt.Sprintf("no creator is recorded for %d of the valid keys; check them in the list of all keys", untraced)}
	}
	for i := range list.Keys {
		body.Keys = append(body.Keys, keyOf(&list.Keys[i]))
	}
	return route.JSON(list.Index, body)
}

func (a *API) revokeKey(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Key], error) {
	force, err := route.BoolParam(c, "force")
	if err != nil {
		return nil, err
	}
	k, err := a.Keys.Revoke(ctx, c.Change(), c.Principal, c.Param("key"), force)
	if err != nil {
		return nil, err
	}
	c.Target().Object = *auditKey(k)
	return route.JSON(k.Index, keyOf(k))
}

func (a *API) rotateKey(ctx context.Context, c *serve.Call, payload route.Body[management.RotateKey]) (*route.Reply[management.NewKey], error) {
	var body struct {
		management.RotateKey
		OverlapSeconds   *jsonbody.Integer `json:"overlap_seconds"`
		ExpiresInSeconds *jsonbody.Integer `json:"expires_in_seconds"`
	}
	if err := payload.DecodeEmbedded(&body, &body.RotateKey); err != nil {
		return nil, err
	}
	overlap, err := route.ParseSeconds("overlap_seconds", body.OverlapSeconds, 0)
	if err != nil {
		return nil, err
	}
	q := identity.Rotation{Overlap: identity.DefaultOverlap, Force: body.Force}
	if overlap != nil {
		q.Overlap = *overlap
	}
	if q.Lifetime, err = route.ParseSeconds("expires_in_seconds", body.ExpiresInSeconds, 1); err != nil {
		return nil, err
	}
	made, err := a.Keys.Rotate(ctx, c.Change(), c.Principal, c.Param("key"), q)
	if err != nil {
		return nil, err
	}
	*c.Target() = serve.Target{Object: *auditKey(made.Replaced), To: auditKey(&made.Key)}
	return newKeyReply(made)
}

func auditKey(k *identity.Key) *audit.Resource {
	return &audit.Resource{Kind: audit.KindKey, Name: k.Name, ID: k.ID}
}

func newKeyReply(m *identity.Minted) (*route.Reply[management.NewKey], error) {
	body := management.NewKey{
		ID: m.ID, Name: m.Name, Key: m.Secret, Groups: append([]string{}, m.Groups...), Tenant: route.OptionalText(m.Tenant), ExpiresAt: route.OptionalTime(m.Expires), Warnings: m.Warnings,
	}
	if m.Principal != m.ID {
		body.Principal = m.Principal
	}
	if m.Replaced != nil {
		old := keyOf(m.Replaced)
		body.Replaces = &old
	}
	reply, err := route.JSON(m.Index, body)
	if err != nil {
		return nil, err
	}
	reply.Secret = true
	return reply, nil
}

func keyOf(k *identity.Key) management.Key {
	out := management.Key{
		ID: k.ID, Name: k.Name, Principal: k.Principal, Groups: append([]string{}, k.Groups...), Tenant: route.OptionalText(k.Tenant), Status: string(k.Status),
		CreatedAt: k.Created, ExpiresAt: route.OptionalTime(k.Expires), ExpiresSoon: k.ExpiresSoon, Renewable: k.Renewable,
		RevokedAt: route.OptionalTime(k.Revoked), LastUsedAt: route.OptionalTime(k.LastUsed),
	}
	if c := k.Creator; c != nil {
		out.CreatedBy, out.CreatedByName, out.CreatedWith = &c.Principal, route.OptionalText(c.Name), c.KeyID
	}
	return out
}

func createdKey(c *serve.Call) []serve.Target {
	return route.Target(audit.Resource{Kind: audit.KindKey, Name: c.NameInBody()})
}

// keyInPath returns the audit target for the key in the path. A client may send the secret by mistake, so the text is
// recorded only if it is a key id, or too short to be a secret.
func keyInPath(c *serve.Call) []serve.Target {
	key := audit.Resource{Kind: audit.KindKey}
	if text := c.Param("key"); authn.IsKeyID(text) {
		key.ID = text
	} else if len(text) < authn.MinKeyBytes {
		key.Name = text
	}
	return route.Target(key)
}
