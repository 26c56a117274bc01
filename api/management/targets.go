package management

import (
	"cmp"
	"encoding/hex"
	"strings"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/ops/backup"
)

// The functions of this file are values of serve.Route.Targets, or return them.

func target(object audit.Resource) []serve.Target { return []serve.Target{{Object: object}} }

// lenientBody returns the body of a request, or the zero value if it is unread or invalid.
func lenientBody[T any](c *serve.Call) (body T) {
	if jsonbody.Decode(c.Body, &body) != nil {
		return *new(T)
	}
	return body
}

// unnamed is for an object that the request does not name, because the change creates it.
func unnamed(kind string) func(*serve.Call) []serve.Target {
	return func(*serve.Call) []serve.Target { return target(audit.Resource{Kind: kind}) }
}

// inPath is for an object that a parameter of the path names.
func inPath(kind, param string) func(*serve.Call) []serve.Target {
	return func(c *serve.Call) []serve.Target { return target(audit.Resource{Kind: kind, Name: c.Param(param)}) }
}

func createdWarehouse(c *serve.Call) []serve.Target {
	return target(audit.Resource{Kind: string(authz.KindWarehouse), Warehouse: c.NameInBody()})
}

func createdKey(c *serve.Call) []serve.Target {
	return target(audit.Resource{Kind: audit.KindKey, Name: c.NameInBody()})
}

// keyInPath records an id, or a name that is too short to be a secret: a client may send the key itself by mistake.
func keyInPath(c *serve.Call) []serve.Target {
	key := audit.Resource{Kind: audit.KindKey}
	if text := c.Param("key"); authn.IsKeyID(text) {
		key.ID = text
	} else if len(text) < authn.MinKeyBytes {
		key.Name = text
	}
	return target(key)
}

// gossipKey records the id of a key, never the key. Other text may be a mistyped key.
func gossipKey(c *serve.Call) []serve.Target {
	text, id := strings.TrimSpace(lenientBody[KeyringChange](c).Key), ""
	if key, err := cluster.ParseGossipKey(text); err == nil {
		id = cluster.GossipKeyID(key)
	} else if _, err := hex.DecodeString(text); err == nil && len(text) == len(cluster.GossipKeyID(nil)) {
		id = text
	}
	return target(audit.Resource{Kind: audit.KindGossipKey, ID: id})
}

func thisNode(c *serve.Call) []serve.Target {
	return target(audit.Resource{Kind: audit.KindNode, Name: c.NodeID()})
}

func newLeader(c *serve.Call) []serve.Target {
	return target(audit.Resource{Kind: audit.KindNode, Name: lenientBody[TransferRequest](c).To})
}

func loggingNodes(c *serve.Call) (out []serve.Target) {
	for _, node := range lenientBody[LogLevelChange](c).Nodes {
		out = append(out, serve.Target{Object: audit.Resource{Kind: audit.KindNode, Name: node}})
	}
	return out
}

func restoredBackup(c *serve.Call) []serve.Target {
	return target(audit.Resource{Kind: audit.KindBackup, Name: cmp.Or(lenientBody[struct{ Snapshot string }](c).Snapshot, backup.NewestID)})
}
