package management

import (
	"context"
	"time"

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

// SecretStatus is the state of the keys that encrypt secrets.
type SecretStatus struct {
	DataKeys []DataKey        `json:"data_keys" doc:"The keys that encrypt secrets. There are several during a rotation."`
	Nodes    []NodeSecretKeys `json:"nodes"`
}

// DataKey describes a key that encrypts secrets, never the key itself.
type DataKey struct {
	ID         string    `json:"id"`
	ClusterKey string    `json:"cluster_key" schema:"example: 'local:0123456789abcdef'" doc:"The name of the secret key that encrypts it."`
	CreatedAt  time.Time `json:"created_at"`
	Seals      bool      `json:"seals" doc:"True if it encrypts new secrets."`
	Secrets    int       `json:"secrets" doc:"Number of secrets that it encrypts."`
}

// NodeSecretKeys has the IDs of one node's cluster keys, never the keys.
type NodeSecretKeys struct {
	Node       string   `json:"node" doc:"The id."`
	ClusterKey *string  `json:"cluster_key" doc:"The name of the node's secret key. Null if it has none or does not respond."`
	Previous   []string `json:"previous" doc:"Earlier secret keys that can still decrypt."`
	Open       int      `json:"open" doc:"Number of data keys that the node can decrypt."`
	Closed     int      `json:"closed" doc:"Number of data keys that it can't decrypt."`
	Problem    *string  `json:"problem" doc:"Why the node can't decrypt secrets or does not respond."`
}

// SecretRotation is the result of a rotation.
type SecretRotation struct {
	DataKey    string   `json:"data_key" doc:"The id of the new data key."`
	ClusterKey string   `json:"cluster_key" doc:"The name of the secret key that encrypts it."`
	Secrets    int      `json:"secrets" doc:"Number of secrets that it encrypts."`
	Left       int      `json:"left" doc:"Number of secrets that could not be decrypted and stay unchanged."`
	Forgotten  []string `json:"forgotten" doc:"The ids of the deleted data keys."`
}

func (a *api) showSecrets(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	out := SecretStatus{DataKeys: []DataKey{}, Nodes: []NodeSecretKeys{}}
	if a.Secrets == nil {
		return serve.JSON(0, out)
	}
	s, err := a.Secrets.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, k := range s.DataKeys {
		out.DataKeys = append(out.DataKeys, DataKey{ID: k.ID, ClusterKey: k.ClusterKey, CreatedAt: k.Created, Seals: k.Seals, Secrets: k.Secrets})
	}
	for _, n := range s.Nodes {
		out.Nodes = append(out.Nodes, NodeSecretKeys{
			Node: n.Node, ClusterKey: optionalText(n.ClusterKey), Previous: append([]string{}, n.Previous...), Open: n.Open, Closed: n.Closed, Problem: optionalText(n.Problem),
		})
	}
	return serve.JSON(s.Index, out)
}

func (a *api) rotateSecrets(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	force, err := boolParam(c, "force")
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
	return serve.JSON(r.Index, SecretRotation{
		DataKey: r.DataKey, ClusterKey: r.ClusterKey, Secrets: r.Secrets, Left: r.Left, Forgotten: append([]string{}, r.Forgotten...),
	})
}
