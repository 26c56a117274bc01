package operator

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
)

// SettingsService is the name of the service that Settings.Handle serves.
const SettingsService = "settings"

// settingsPoll is how often a node compares its settings with those of the others.
const settingsPoll = 5 * time.Second

var kindDiffer = health.Register(health.Kind{
	Code: "settings-differ", Severity: health.Warning,
	Summary: "A setting that must be the same differs between nodes",
	Runbook: "nodes.md#change-a-setting",
})

// Settings compares the settings that need the same value on all nodes.
type Settings struct {
	Config *config.Config
	// Warehouse returns the name of the cluster's default warehouse, which no setting changes.
	Warehouse func() string
	// Votes reports whether this node is a voter.
	Votes  func() bool
	Peers  peers.Peers
	Logger *slog.Logger

	last atomic.Value // the []health.Problem of the last comparison by Run
}

// Handle responds with the result of Values.
func (s *Settings) Handle(context.Context, []byte) ([]byte, error) { return json.Marshal(s.Values()) }

// Values returns the local settings that must match on all nodes. It omits values that come from the cluster settings.
// A non-voter also omits the settings that must match only among voters.
func (s *Settings) Values() map[string]string {
	shared := s.Config.Shared()
	for _, setting := range config.Settings() {
		if setting.VotersOnly && !s.Votes() || s.Config.Origin(setting) == config.OriginCluster {
			delete(shared, setting.WireName())
		}
	}
	return shared
}

// Compare returns a problem for each setting whose value differs between the nodes' replies. A node that lacks a
// setting, because it runs another version, is ignored for that setting.
func (s *Settings) Compare(replies []peers.Reply[map[string]string]) []health.Problem {
	replies = append(replies, peers.Reply[map[string]string]{Node: "fixed in the cluster", Response: map[string]string{"warehouse-name": s.Warehouse()}})
	var out []health.Problem
	for _, setting := range config.Settings() {
		var values []string
		for _, r := range replies {
			if value, ok := r.Response[setting.WireName()]; ok {
				values = append(values, r.Node+": "+cmp.Or(r.Response[setting.ExactWireName()], value))
			}
		}
		if differs(setting, setting.WireName(), replies) || differs(setting, setting.ExactWireName(), replies) {
			nodes := "nodes"
			if setting.VotersOnly {
				nodes = "voters"
			}
			problem := kindDiffer.Problemf("--%s differs (%s): give all %s the same value", setting.Name, strings.Join(values, "; "), nodes)
			out = append(out, problem.WithPublic("settings differ between nodes: floeberg cluster status names them"))
		}
	}
	return out
}

// differs reports whether two replies have different values of a setting under the given key.
func differs(setting config.Setting, key string, replies []peers.Reply[map[string]string]) bool {
	first := ""
	for _, r := range replies {
		value, ok := r.Response[key]
		if !ok {
			continue
		}
		first = cmp.Or(first, value)
		if !setting.Means(first, value) {
			return true
		}
	}
	return false
}

// LastProblems returns the differences that Run found in its latest comparison.
func (s *Settings) LastProblems() []health.Problem {
	problems, _ := s.last.Load().([]health.Problem)
	return problems
}

// Run compares the nodes' settings periodically, and logs each new difference. It returns when ctx ends.
func (s *Settings) Run(ctx context.Context) {
	for tick := time.Tick(settingsPoll); ctx.Err() == nil; {
		found := s.Compare(peers.Ask[map[string]string](ctx, time.Second, s.Peers, s.Peers.Nodes(), nil))
		for _, problem := range found {
			if !slices.Contains(s.LastProblems(), problem) {
				s.Logger.Warn("a setting differs between nodes", "difference", problem.Message)
			}
		}
		s.last.Store(found)
		select {
		case <-tick:
		case <-ctx.Done():
		}
	}
}
