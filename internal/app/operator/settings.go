package operator

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
)

// SettingsService is the name of the service that answers with Settings.Answer.
const SettingsService = "settings"

// settingsPoll is how often a node compares its settings with those of the others.
const settingsPoll = 5 * time.Second

// Settings compares the settings that need the same value on all nodes.
type Settings struct {
	Config *config.Config
	// Warehouse returns the name of the cluster's default warehouse, which no setting changes.
	Warehouse func() string
	// Votes reports whether this node is a voter.
	Votes  func() bool
	Peers  peers.Peers
	Logger *slog.Logger
	// Differ is the result of the last comparison by Run.
	Differ atomic.Bool
}

// Answer returns this node's settings, without those from the cluster. A replica leaves out those that only voters share.
func (s *Settings) Answer(context.Context, []byte) ([]byte, error) {
	shared := s.Config.Shared()
	for _, setting := range config.Settings() {
		if setting.VotersOnly && !s.Votes() || s.Config.Origin(setting) == config.OriginCluster {
			delete(shared, setting.WireName())
		}
	}
	return json.Marshal(shared)
}

// Problems returns a line for each setting that differs. It leaves out nodes that do not answer, and
// settings that a node of another version does not have.
func (s *Settings) Problems(ctx context.Context) []string {
	replies := peers.Ask[map[string]string](ctx, warningsTimeout/2, s.Peers, s.Peers.Nodes(), nil)
	replies = append(replies, peers.Reply[map[string]string]{Node: "fixed in the cluster", Answer: map[string]string{"warehouse-name": s.Warehouse()}})
	var out []string
	for _, setting := range config.Settings() {
		var values []string
		first, differ := "", false
		for _, r := range replies {
			if value, ok := r.Answer[setting.WireName()]; ok {
				first = cmp.Or(first, value)
				differ = differ || !setting.Means(first, value)
				values = append(values, r.Node+": "+value)
			}
		}
		if differ {
			nodes := "nodes"
			if setting.VotersOnly {
				nodes = "voters"
			}
			out = append(out, fmt.Sprintf("--%s differs (%s): give all %s the same value", setting.Name, strings.Join(values, "; "), nodes))
		}
	}
	return out
}

// Run logs new differences until ctx ends.
func (s *Settings) Run(ctx context.Context) {
	var before []string
	for tick := time.Tick(settingsPoll); ctx.Err() == nil; {
		found := s.Problems(ctx)
		for _, line := range found {
			if !slices.Contains(before, line) {
				s.Logger.Warn("a setting differs between nodes", "difference", line)
			}
		}
		before = found
		s.Differ.Store(len(found) > 0)
		select {
		case <-tick:
		case <-ctx.Done():
		}
	}
}
