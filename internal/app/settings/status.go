package settings

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Service is the name of the service that Settings.Handle serves.
const Service = "cluster-settings"

const askTimeout = time.Second

// request asks a node either to report its settings or to check a proposed change.
type request struct {
	Check *proposal `json:"check,omitempty"`
}

type proposal struct {
	Sealed []byte `json:"sealed"`
	// Names are the settings that the node must not override.
	Names []string `json:"names"`
	// Author is the ID of the principal that makes the change.
	Author string `json:"author"`
}

type response struct {
	ID      string `json:"id"`
	Version uint64 `json:"version"`
	// Unstored is true while the node runs with settings that exist only in the local copy written by the installer,
	// and not yet in the replicated state.
	Unstored bool                     `json:"unstored"`
	Problem  string                   `json:"problem"`
	Settings []management.ConfigValue `json:"settings"`
	Refusals []string                 `json:"refusals"`
	Warnings []string                 `json:"warnings"`
	// CannotDecrypt is true if Problem is a failure to decrypt the settings.
	CannotDecrypt bool `json:"cannot_decrypt"`

	Breakages []breakage `json:"breakages,omitempty"`
}

// Handle responds to another node.
func (s *Settings) Handle(ctx context.Context, body []byte) ([]byte, error) {
	var q request
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, err
	}
	running := s.running.Load()
	own := running.ClusterSettings()
	a := response{ID: own.ID, Version: own.Version, Unstored: own.ID == "" && len(own.Values) > 0}
	a.Problem, _ = s.problem.Load().(string)
	a.CannotDecrypt = a.Problem != "" && s.cannotDecrypt.Load()
	if q.Check != nil {
		if err := s.check(ctx, q.Check, &a); err != nil {
			a.Refusals = []string{err.Error()}
		}
		return json.Marshal(a)
	}
	for _, setting := range config.Settings() {
		if origin := running.Origin(setting); origin != "" {
			a.Settings = append(a.Settings, management.ConfigValue{Name: setting.Name, Value: running.Display(setting), Origin: origin})
		}
	}
	a.Warnings = ownOverrides(running)
	return json.Marshal(a)
}

func (s *Settings) ask(ctx context.Context, nodes []string) []peers.Reply[response] {
	return peers.Ask[response](ctx, askTimeout, s.opts.Peers, slices.Sorted(slices.Values(nodes)), request{})
}

// Show returns the newest version, and the settings of each member.
func (s *Settings) Show(ctx context.Context, read ledger.Read) (*management.ConfigState, error) {
	replies := s.ask(ctx, s.opts.Peers.Nodes())
	last, err := s.versions(ctx, read, 1)
	if err != nil {
		return nil, err
	}
	rec := append(last, nil)[0]
	out := &management.ConfigState{Version: rec.GetVersion(), Nodes: []management.NodeConfig{}}
	for _, r := range replies {
		node := management.NodeConfig{
			Node: r.Node, Responds: r.Err == nil, Version: r.Response.Version, Problem: r.Response.Problem, Settings: append([]management.ConfigValue{}, r.Response.Settings...),
			Current: r.Err == nil && !r.Response.Unstored && r.Response.ID == rec.GetId() && (rec == nil || rec.GetClusterId() == s.opts.ClusterID()),
		}
		node.CannotDecrypt = r.Response.CannotDecrypt
		out.Nodes = append(out.Nodes, node)
	}
	return out, nil
}

// History returns the versions, the newest first.
func (s *Settings) History(ctx context.Context, read ledger.Read) (*management.ConfigHistory, error) {
	all, err := s.versions(ctx, read, keptVersions)
	out := &management.ConfigHistory{Versions: []management.ConfigVersion{}}
	for _, rec := range all {
		version := management.ConfigVersion{
			Version: rec.GetVersion(), CreatedAt: state.Time(rec.GetCreatedMs()), CreatedBy: rec.GetAuthor(), Note: rec.GetNote(), TakesBack: rec.GetTakesBack(),
			Changed: make(map[string]string),
		}
		values, closed := s.open(ctx, rec.GetSealed())
		for _, name := range rec.GetChanged() {
			if version.Changed[name] = config.DisplayValue(name, values[name]); closed != nil {
				version.Changed[name] = config.Hidden
			}
		}
		out.Versions = append(out.Versions, version)
	}
	return out, err
}
