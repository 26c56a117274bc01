package settings

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/config"
)

var errDecrypt = errors.New("can't decrypt the cluster settings")

var (
	kindNotApplied = health.Register(health.Kind{
		Code: "settings-not-applied", Severity: health.Warning,
		Summary: "The newest shared settings are not in effect on a node",
		Runbook: "nodes.md#change-a-setting",
	})
	kindOverridden = health.Register(health.Kind{
		Code: "setting-overridden", Severity: health.Warning,
		Summary: "A node's own configuration overrides a shared setting",
		Runbook: "nodes.md#change-a-setting",
	})
)

// Problems is a health.Check for a node that can't run with the newest version, or overrides a part of it.
func (s *Settings) Problems(context.Context) ([]health.Problem, error) {
	running := s.running.Load()
	var out []health.Problem
	if reason, _ := s.problem.Load().(string); reason != "" {
		out = append(out, kindNotApplied.Problemf("on %s: the newest cluster settings are not in effect: %s", running.NodeID, reason))
	}
	for _, line := range ownOverrides(running) {
		out = append(out, kindOverridden.Problemf("on %s: %s", running.NodeID, line))
	}
	return out, nil
}

// ownOverrides returns a line for each stored setting that this node overrides.
func ownOverrides(running *config.Config) []string {
	stored := running.ClusterSettings().Values
	var names []string
	for _, setting := range config.Settings() {
		if _, shared := stored[setting.Name]; shared && !setting.VotersOnly { // a replica may have its own
			names = append(names, setting.Name)
		}
	}
	lines, _ := overrides(running, names) // a node can run without the files that it has read
	return lines
}
