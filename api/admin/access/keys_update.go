package access

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/ops/audit"
)

func (a *API) updateKey(ctx context.Context, c *serve.Call, payload route.Body[management.UpdateKey]) (*route.Reply[management.UpdatedKey], error) {
	var body management.UpdateKey
	if err := payload.Decode(&body); err != nil {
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
	return route.JSON(k.Index, management.UpdatedKey{Key: keyOf(&k.Key), Warnings: k.Warnings})
}

// auditGroups returns the audit resource for a key, including the key's groups.
func auditGroups(k *identity.Key) *audit.Resource {
	r := auditKey(k)
	r.Groups = k.Groups
	return r
}
