package operate

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/secret"
)

// Secrets manages the encryption of secrets in the replicated state.
type Secrets interface {
	// Status returns the state of the encryption keys.
	Status(ctx context.Context) (*secret.Status, error)
	// Rotate encrypts all secrets again with a new data key.
	Rotate(ctx context.Context, force bool) (*secret.Rotation, error)
}

func (a *API) showSecrets(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.SecretStatus], error) {
	out := management.SecretStatus{DataKeys: []management.DataKey{}, Nodes: []management.NodeSecretKeys{}}
	if a.Secrets == nil {
		return route.JSON(0, out)
	}
	s, err := a.Secrets.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, k := range s.DataKeys {
		out.DataKeys = append(out.DataKeys, management.DataKey{ID: k.ID, ClusterKey: k.ClusterKey, CreatedAt: k.Created, Seals: k.Seals, Secrets: k.Secrets})
	}
	for _, n := range s.Nodes {
		out.Nodes = append(out.Nodes, management.NodeSecretKeys{
			Node: n.Node, ClusterKey: route.OptionalText(n.ClusterKey), Previous: append([]string{}, n.Previous...), Open: n.Open, Closed: n.Closed, Problem: route.OptionalText(n.Problem),
		})
	}
	return route.JSON(s.Index, out)
}

func (a *API) rotateSecrets(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.SecretRotation], error) {
	force, err := route.BoolParam(c, "force")
	if err != nil {
		return nil, err
	}
	if a.Secrets == nil {
		return nil, secret.ErrNoKey
	}
	r, err := a.Secrets.Rotate(ctx, force)
	if err != nil {
		return nil, err
	}
	c.Target().Object.ID = r.DataKey
	return route.JSON(r.Index, management.SecretRotation{
		DataKey: r.DataKey, ClusterKey: r.ClusterKey, Secrets: r.Secrets, Left: r.Left, Forgotten: append([]string{}, r.Forgotten...),
	})
}
