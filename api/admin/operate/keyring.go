package operate

import (
	"context"
	"encoding/hex"
	"strings"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/ops/audit"
)

// Keyring manages the keys that encrypt gossip. Changes are idempotent.
type Keyring interface {
	// ListKeys returns the keys of every node. It works without a leader.
	ListKeys(ctx context.Context) ([]management.NodeKeys, error)
	// InstallKey adds a key to every node.
	InstallKey(ctx context.Context, key string) ([]management.NodeKeys, error)
	// UseKey makes every node encrypt with a key. The argument is the key's ID or the key itself.
	UseKey(ctx context.Context, key string) ([]management.NodeKeys, error)
	// RemoveKey removes a key from every node. The argument is the key's ID or the key itself.
	RemoveKey(ctx context.Context, key string) ([]management.NodeKeys, error)
}

func (a *API) listKeys(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.KeyringState], error) {
	return keyringReply(a.Cluster.ListKeys(ctx))
}

func (a *API) onKeyring(do func(context.Context, string) ([]management.NodeKeys, error)) route.Handler[management.KeyringChange, management.KeyringState] {
	return func(ctx context.Context, _ *serve.Call, payload route.Body[management.KeyringChange]) (*route.Reply[management.KeyringState], error) {
		var change management.KeyringChange
		if err := payload.Decode(&change); err != nil {
			return nil, err
		}
		if change.Key == "" {
			return nil, jsonbody.Fault("key", "must name a key")
		}
		return keyringReply(do(ctx, change.Key))
	}
}

func keyringReply(nodes []management.NodeKeys, err error) (*route.Reply[management.KeyringState], error) {
	if err != nil {
		return nil, err
	}
	return route.JSON(0, management.KeyringState{Nodes: nodes})
}

// gossipKey names a gossip key in the audit log by its id only. Unrecognized text is omitted, because it may be a mistyped key.
func gossipKey(c *serve.Call) []serve.Target {
	text, id := strings.TrimSpace(route.LenientBody[management.KeyringChange](c).Key), ""
	if key, err := cluster.ParseGossipKey(text); err == nil {
		id = cluster.GossipKeyID(key)
	} else if _, err := hex.DecodeString(text); err == nil && len(text) == len(cluster.GossipKeyID(nil)) {
		id = text
	}
	return route.Target(audit.Resource{Kind: audit.KindGossipKey, ID: id})
}
