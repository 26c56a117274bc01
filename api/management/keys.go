package management

import (
	"context"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/ops/audit"
)

// NewKey is a key that was just created. Only this answer has the secret.
type NewKey struct {
	ID     string   `json:"id"`
	Name   string   `json:"name"`
	Key    string   `json:"key" doc:"The secret. The cluster does not store it."`
	Groups []string `json:"groups"`
	// Tenant is null if the key belongs to no tenant.
	Tenant *string `json:"tenant"`
	// ExpiresAt is null if the key never expires.
	ExpiresAt *time.Time `json:"expires_at"`
	Principal string     `json:"principal,omitempty" doc:"The principal of the key, if that is not the key's id."`
	// Replaces is the key that it replaces.
	Replaces *Key     `json:"replaces,omitempty"`
	Warnings []string `json:"warnings,omitempty" doc:"Warnings for the person who creates the key."`
}

// Key is an API key without its secret.
type Key struct {
	ID            string     `json:"id"`
	Name          string     `json:"name" doc:"A name for people."`
	Principal     string     `json:"principal" doc:"The principal of the key. A rotation does not change it."`
	Groups        []string   `json:"groups"`
	Tenant        *string    `json:"tenant"`
	Status        string     `json:"status" schema:"enum: [active, rotated, expired, revoked]" doc:"A rotated key is valid until it expires."`
	CreatedAt     time.Time  `json:"created_at"`
	ExpiresAt     *time.Time `json:"expires_at"`
	RevokedAt     *time.Time `json:"revoked_at"`
	LastUsedAt    *time.Time `json:"last_used_at" doc:"Updated at most once an hour, up to a minute after the use."`
	CreatedBy     *string    `json:"created_by" doc:"The principal that created the key, or that rotated the key before it. Null for the first key, for keys of older versions, and if the caller has a tenant and the creator has none."`
	CreatedByName *string    `json:"created_by_name" doc:"The name of that principal."`
	CreatedWith   string     `json:"created_with,omitempty" doc:"The API key that this principal used, if any."`
}

// KeyList is a page of keys.
type KeyList struct {
	Keys          []Key    `json:"keys"`
	Warnings      []string `json:"warnings,omitempty" doc:"Why the keys of one creator may be incomplete."`
	NextPageToken string   `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// CreateKey is a request for a new key.
type CreateKey struct {
	Name             string   `json:"name" schema:"maxLength: 128, minLength: 1"`
	Groups           []string `json:"groups,omitempty" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32" doc:"Without a group, the key has no permissions until it gets a grant."`
	Tenant           *string  `json:"tenant,omitempty"`
	ExpiresInSeconds *int64   `json:"expires_in_seconds,omitempty" schema:"maximum: 3153600000, minimum: 1" doc:"Lifetime of the key. Null is unlimited."`
	Force            bool     `json:"force,omitempty" doc:"Accept names of groups that look misspelled."`
}

// RotateKey is a request to replace a key.
type RotateKey struct {
	OverlapSeconds   *int64 `json:"overlap_seconds,omitempty" schema:"maximum: 7776000, minimum: 0" doc:"How long the old key stays valid. Null is a day."`
	ExpiresInSeconds *int64 `json:"expires_in_seconds,omitempty" schema:"maximum: 3153600000, minimum: 1" doc:"Lifetime of the new key. Null is that of the old one."`
	Force            bool   `json:"force,omitempty" doc:"Rotate even if this shortens the time for which an admin has a key."`
}

func (a *api) createKey(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body struct {
		CreateKey
		ExpiresInSeconds *jsonbody.Integer `json:"expires_in_seconds"`
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	q := identity.NewKey{Name: body.Name, Groups: body.Groups, Force: body.Force}
	if body.Tenant != nil {
		q.Tenant = *body.Tenant
	}
	lifetime, err := parseSeconds("expires_in_seconds", body.ExpiresInSeconds, 1)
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
	c.Target().Object = *auditKey(&made.Key)
	return newKeyReply(made)
}

func (a *api) listAPIKeys(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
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
	body := KeyList{Keys: make([]Key, 0, len(list.Keys)), NextPageToken: list.Next}
	if untraced > 0 {
		body.Warnings = []string{fmt.Sprintf("older versions recorded no creator for %d of the valid keys; check them in the list of all keys", untraced)}
	}
	for i := range list.Keys {
		body.Keys = append(body.Keys, keyOf(&list.Keys[i]))
	}
	return serve.JSON(list.Index, body)
}

func (a *api) revokeKey(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	force, err := boolParam(c, "force")
	if err != nil {
		return nil, err
	}
	k, err := a.Keys.Revoke(ctx, c.Change(), c.Principal, c.Param("key"), force)
	if err != nil {
		return nil, err
	}
	c.Target().Object = *auditKey(k)
	return serve.JSON(k.Index, keyOf(k))
}

func (a *api) rotateKey(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body struct {
		RotateKey
		OverlapSeconds   *jsonbody.Integer `json:"overlap_seconds"`
		ExpiresInSeconds *jsonbody.Integer `json:"expires_in_seconds"`
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	overlap, err := parseSeconds("overlap_seconds", body.OverlapSeconds, 0)
	if err != nil {
		return nil, err
	}
	q := identity.Rotation{Overlap: identity.DefaultOverlap, Force: body.Force}
	if overlap != nil {
		q.Overlap = *overlap
	}
	if q.Lifetime, err = parseSeconds("expires_in_seconds", body.ExpiresInSeconds, 1); err != nil {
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

// parseSeconds parses a duration, or returns nil if it is missing.
func parseSeconds(field string, n *jsonbody.Integer, least jsonbody.Integer) (*time.Duration, error) {
	if n == nil {
		return nil, nil
	}
	const most = 1 << 33 // more than any allowed duration, and far from an overflow
	if *n < least || *n > most {
		return nil, jsonbody.Fault(field, "must be a number of seconds, %d or more and at most %d", least, int64(most))
	}
	d := time.Duration(*n) * time.Second
	return &d, nil
}

func newKeyReply(m *identity.Minted) (*serve.Reply, error) {
	body := NewKey{
		ID: m.ID, Name: m.Name, Key: m.Secret, Groups: append([]string{}, m.Groups...), Tenant: optionalText(m.Tenant), ExpiresAt: optionalTime(m.Expires), Warnings: m.Warnings,
	}
	if m.Principal != m.ID {
		body.Principal = m.Principal
	}
	if m.Replaced != nil {
		old := keyOf(m.Replaced)
		body.Replaces = &old
	}
	reply, err := serve.JSON(m.Index, body)
	if err != nil {
		return nil, err
	}
	reply.Secret = true
	return reply, nil
}

func keyOf(k *identity.Key) Key {
	out := Key{
		ID: k.ID, Name: k.Name, Principal: k.Principal, Groups: append([]string{}, k.Groups...), Tenant: optionalText(k.Tenant), Status: string(k.Status),
		CreatedAt: k.Created, ExpiresAt: optionalTime(k.Expires), RevokedAt: optionalTime(k.Revoked), LastUsedAt: optionalTime(k.LastUsed),
	}
	if c := k.Creator; c != nil {
		out.CreatedBy, out.CreatedByName, out.CreatedWith = &c.Principal, optionalText(c.Name), c.KeyID
	}
	return out
}
