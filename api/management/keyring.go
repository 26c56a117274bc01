package management

import (
	"context"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
)

// Keyring manages the keys that encrypt gossip. Changes are idempotent.
type Keyring interface {
	// ListKeys returns the keys of every node. It works without a leader.
	ListKeys(ctx context.Context) ([]NodeKeys, error)
	// InstallKey adds a key to every node.
	InstallKey(ctx context.Context, key string) ([]NodeKeys, error)
	// UseKey makes every node encrypt with a key, given by its ID or in full.
	UseKey(ctx context.Context, key string) ([]NodeKeys, error)
	// RemoveKey removes a key from every node, given by its ID or in full.
	RemoveKey(ctx context.Context, key string) ([]NodeKeys, error)
}

// NodeKeys has the IDs of one node's gossip keys, never the keys.
type NodeKeys struct {
	Node string `json:"node" doc:"The id."`
	// Primary is null if the node does not answer or does not encrypt.
	Primary *string  `json:"primary" doc:"The id of the key that encrypts."`
	Keys    []string `json:"keys" doc:"The ids of all keys that can decrypt."`
	Error   *string  `json:"error" doc:"Why the node failed or does not respond."`
}

// KeyringState has the gossip keys of all nodes.
type KeyringState struct {
	Nodes []NodeKeys `json:"nodes"`
}

// KeyringChange names a key: in full to install it, otherwise by its ID or in full.
type KeyringChange struct {
	Key string `json:"key" schema:"minLength: 1" doc:"A key, base64 of 16, 24 or 32 bytes. Its id is enough to use or remove it."`
}

func (a *api) listKeys(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	return keyringReply(a.Cluster.ListKeys(ctx))
}

func (a *api) onKeyring(do func(context.Context, string) ([]NodeKeys, error)) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		var change KeyringChange
		if err := jsonbody.Decode(c.Body, &change); err != nil {
			return nil, err
		}
		if change.Key == "" {
			return nil, jsonbody.Fault("key", "must name a key")
		}
		return keyringReply(do(ctx, change.Key))
	}
}

func keyringReply(nodes []NodeKeys, err error) (*serve.Reply, error) {
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, KeyringState{Nodes: nodes})
}
