package operator

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ListKeys implements operate.Keyring.
func (c *Cluster) ListKeys(ctx context.Context) ([]management.NodeKeys, error) {
	return keysOf(c.Node.Keyring(ctx)), nil
}

// InstallKey implements operate.Keyring.
func (c *Cluster) InstallKey(ctx context.Context, key string) ([]management.NodeKeys, error) {
	raw, err := cluster.ParseGossipKey(key)
	if err != nil {
		return nil, &ledger.Error{Kind: ledger.KindInvalid, Message: "Invalid gossip key: " + err.Error()}
	}
	keys, err := c.Node.InstallGossipKey(ctx, raw)
	return keysOf(keys), keyringError(err)
}

// UseKey implements operate.Keyring.
func (c *Cluster) UseKey(ctx context.Context, key string) ([]management.NodeKeys, error) {
	keys, err := c.Node.UseGossipKey(ctx, keyID(key))
	return keysOf(keys), keyringError(err)
}

// RemoveKey implements operate.Keyring.
func (c *Cluster) RemoveKey(ctx context.Context, key string) ([]management.NodeKeys, error) {
	keys, err := c.Node.RemoveGossipKey(ctx, keyID(key))
	return keysOf(keys), keyringError(err)
}

// keyID returns the id of a key that is given by its id or in full.
func keyID(key string) string {
	if raw, err := cluster.ParseGossipKey(key); err == nil {
		return cluster.GossipKeyID(raw)
	}
	return key
}

func keysOf(keys []cluster.GossipKeys) []management.NodeKeys {
	out := make([]management.NodeKeys, 0, len(keys))
	for _, k := range keys {
		node := management.NodeKeys{Node: k.Node, Keys: append([]string{}, k.IDs...), Error: optional(k.Error)}
		if len(k.IDs) > 0 {
			node.Primary = &node.Keys[0]
		}
		out = append(out, node)
	}
	return out
}

func keyringError(err error) error {
	var refusal *cluster.Refusal
	switch {
	case errors.As(err, &refusal):
		return &ledger.Error{Kind: ledger.KindKeyringRefused, Message: "Refused: " + refusal.Reason}
	case errors.Is(err, cluster.ErrUnavailable):
		return &ledger.Error{Kind: ledger.KindUnavailable, Message: "The outcome is unknown; it is safe to retry: " + err.Error()}
	}
	return err
}
