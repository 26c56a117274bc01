package management

import (
	"context"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/ops/audit"
)

// UpdateKey is a request to change the groups of a key.
type UpdateKey struct {
	Groups       []string `json:"groups,omitzero" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32" doc:"Replaces the groups; an empty list removes all. It excludes add_groups and remove_groups."`
	AddGroups    []string `json:"add_groups,omitempty" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32"`
	RemoveGroups []string `json:"remove_groups,omitempty" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32"`
	Force        bool     `json:"force,omitempty" doc:"Accept names of groups that look misspelled, and that no admin has a key afterwards."`
}

// UpdatedKey is a key after a change of its groups.
type UpdatedKey struct {
	Key
	Warnings []string `json:"warnings,omitempty" doc:"Warnings for the person who changes the key."`
}

func (a *api) updateKey(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body UpdateKey
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	q := identity.Update{Groups: body.Groups, Add: body.AddGroups, Remove: body.RemoveGroups, Force: body.Force}
	k, err := a.Keys.Update(ctx, c.Change(), c.Principal, c.Param("key"), q)
	if err != nil {
		return nil, err
	}
	target := serve.Target{Object: *auditKey(&k.Key)}
	if k.Before != nil {
		target = serve.Target{Object: *auditGroups(k.Before), To: auditGroups(&k.Key)}
	}
	*c.Target() = target
	return serve.JSON(k.Index, UpdatedKey{keyOf(&k.Key), k.Warnings})
}

// auditGroups returns a key with its groups.
func auditGroups(k *identity.Key) *audit.Resource {
	r := auditKey(k)
	r.Groups = k.Groups
	return r
}
