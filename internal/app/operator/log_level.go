package operator

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/ledger"
)

// LogLevelService is the name of the service that Cluster.HandleLogLevel serves.
const LogLevelService = "log-level"

// ApplyLogLevel implements operate.LogLevels.
func (c *Cluster) ApplyLogLevel(ctx context.Context, change management.LogLevelChange) ([]management.NodeLogLevel, error) {
	var wanted *slog.Level // if nil, the levels are read but not changed
	if change.Level != "" {
		level, err := config.ParseLogLevel(change.Level)
		if err != nil {
			return nil, &ledger.Error{Kind: ledger.KindInvalid, Message: "Invalid log level: " + err.Error()}
		}
		wanted = &level
	}
	all := cluster.ServicePeers{Node: c.Node, Service: LogLevelService}
	nodes := all.Nodes()
	for _, id := range change.Nodes {
		if !slices.Contains(nodes, id) {
			return nil, membershipError(id, cluster.ErrNoSuchNode)
		}
	}
	if len(change.Nodes) > 0 {
		nodes = slices.Compact(slices.Sorted(slices.Values(change.Nodes)))
	}
	out := []management.NodeLogLevel{}
	for _, r := range peers.Ask[slog.Level](ctx, supportTimeout, all, nodes, wanted) {
		node := management.NodeLogLevel{Node: r.Node}
		if r.Err == nil {
			node.Level = optional(strings.ToLower(r.Response.String()))
		} else {
			node.Error = optional(r.Err.Error())
		}
		out = append(out, node)
	}
	return out, nil
}

// HandleLogLevel sets the log level of this node, unless the request is null, and returns the level.
func (c *Cluster) HandleLogLevel(ctx context.Context, request []byte) ([]byte, error) {
	var level *slog.Level
	if err := json.Unmarshal(request, &level); err != nil {
		return nil, err
	}
	if level != nil {
		c.LogLevel.Set(min(c.LogLevel.Level(), *level)) // log the next line if the old or the new level allows it
		c.Logger.InfoContext(ctx, "log level changed until this node restarts", "log_level", *level)
		c.LogLevel.Set(*level)
	}
	return json.Marshal(c.LogLevel.Level())
}
