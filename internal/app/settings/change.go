package settings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/check"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/secret"
)

// checkTimeout limits the checks of a change, which call stores and identity providers.
const checkTimeout = 25 * time.Second

// probeTimeout limits the probes that test whether a change would break clients. It is shorter than checkTimeout, so that a
// hanging store fails only a probe and not the whole check. An admin can then still force the change.
const probeTimeout = checkTimeout - 3*time.Second

// Change sets and unsets cluster settings.
func (s *Settings) Change(ctx context.Context, ch ledger.Change, q management.ConfigChange) (*management.ConfigChanged, error) {
	edits := make(map[string]string) // an empty value unsets
	add := func(name, value string, unset bool) error {
		setting, err := config.ClusterSetting(name)
		_, twice := edits[setting.Name]
		switch {
		case strings.ContainsAny(name, "=: "): // The refusal is logged, so don't echo a name that may include a secret value.
			return ledger.Refuse(ledger.KindInvalid, "Nothing was changed: write the name of a setting without a value")
		case err != nil:
			return ledger.Refuse(ledger.KindInvalid, "Nothing was changed: %v", err)
		case twice:
			return ledger.Refuse(ledger.KindInvalid, "Nothing was changed: %s is named twice; remove one", setting.Name)
		case value == "" && !unset:
			return ledger.Refuse(ledger.KindInvalid, "Nothing was changed: the value of %s is empty; to return to the default, run floeberg config unset %[1]s", setting.Name)
		}
		if setting.List {
			value = joinLines(value)
		}
		edits[setting.Name] = value
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(q.Set)) {
		if err := add(name, q.Set[name], false); err != nil {
			return nil, err
		}
	}
	for _, name := range q.Unset {
		if err := add(name, "", true); err != nil {
			return nil, err
		}
	}
	base, before, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	return s.propose(ctx, ch, draft{base: base, before: before, values: applyEdits(before, edits), named: slices.Collect(maps.Keys(edits)), force: q.Force})
}

// draft is a change that the nodes have not checked yet.
type draft struct {
	// base is the newest stored version. before holds the values that the change starts from.
	base           *state.SettingsVersion
	before, values map[string]string
	// named has the settings that the admin expects to take effect.
	named []string
	note  string
	// force accepts a change that breaks clients.
	force bool
}

// propose asks all nodes to validate a draft, and stores it as a new version unless a node refuses it.
func (s *Settings) propose(ctx context.Context, ch ledger.Change, d draft) (*management.ConfigChanged, error) {
	next := &state.SettingsVersion{Changed: differing(d.before, d.values), Author: cmp.Or(ch.PrincipalName, ch.Principal), Note: d.note}
	result := &management.ConfigChanged{Version: d.base.GetVersion(), Changed: append([]string{}, next.Changed...), Warnings: []string{}}
	for _, name := range next.Changed {
		result.Differences = append(result.Differences, management.ConfigDifference{
			Name: name, Before: config.DisplayValue(name, d.before[name]), After: config.DisplayValue(name, d.values[name]),
		})
	}
	sealed, err := s.seal(ctx, d.values)
	if err != nil {
		return nil, err
	}
	q := request{Check: &proposal{Sealed: sealed, Names: slices.Concat(d.named, next.Changed), Author: ch.Principal}}
	var breakages []breakage
	var refusals messages
	var warnings messages
	for _, r := range peers.Ask[response](ctx, checkTimeout, s.opts.Peers, s.responding(ctx, result), q) {
		if r.Err != nil {
			r.Response.Refusals = []string{"the check failed: " + r.Err.Error()}
		}
		refusals.add(r.Node, r.Response.Refusals)
		warnings.add(r.Node, r.Response.Warnings)
		breakages = append(breakages, r.Response.Breakages...)
		next.CheckedBy = append(next.CheckedBy, r.Node)
	}
	switch {
	case len(refusals) > 0:
		return nil, ledger.Refuse(ledger.KindSettingsRefused, "Nothing was changed: %s", strings.Join(refusals.lines(), ". "))
	case len(next.CheckedBy) == 0:
		return nil, ledger.Refuse(ledger.KindUnavailable, "Nothing was changed, because no node could check the settings: try again")
	}
	result.Warnings = append(result.Warnings, warnings.lines()...)
	if len(next.Changed) == 0 {
		return result, nil
	}
	accepted, err := requireForce(breakages, next.Changed, d.force)
	if err != nil {
		return nil, err
	}
	result.Warnings = append(result.Warnings, accepted...)
	if s.hasLostSecrets(ctx, d.base) {
		result.Warnings = append(result.Warnings, "the earlier secret settings can't be decrypted, so this version lacks them: "+
			"unless this change has them, set the store's credentials, oidc-client-secret and maintenance-engine-secret again")
	}
	err = s.write(ctx, ch, d.base, next, d.values)
	result.Version = next.Version
	return result, err
}

// current returns the newest version, and the values that a change starts from.
func (s *Settings) current(ctx context.Context) (*state.SettingsVersion, map[string]string, error) {
	v, err := s.opts.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, nil, err
	}
	base, err := newest(v)
	if err == nil {
		err = ledger.RefuseInDrill(v)
	}
	if err == nil {
		err = ledger.RequireWritable(v)
	}
	v.Close()
	if err != nil {
		return nil, nil, err
	}
	values, err := s.open(ctx, base.GetSealed())
	if base.GetClusterId() != s.opts.ClusterID() { // as in adopt, the local copy wins; undecryptable values are discarded
		return base, s.withOwn(values), nil
	}
	// If the secret key was lost, the stored values can't be decrypted, so start from this node's local copy. The same error occurs if only
	// this node has a wrong key. Using the local copy is harmless then, because the node will fail to encrypt the change.
	hasNewestCopy := s.running.Load().ClusterSettings().Version == base.GetVersion()
	if errors.Is(err, secret.ErrWrongKey) && hasNewestCopy {
		return base, s.withOwn(nil), nil
	}
	if err != nil {
		return nil, nil, ledger.Refuse(ledger.KindSettingsRefused, "Nothing was changed: node %s %v", s.opts.Config.NodeID, err)
	}
	return base, values, nil
}

// hasLostSecrets reports whether this node has lost the secrets of a settings version. The secrets are lost if the node can't decrypt the
// stored version, and does not already run with that version.
func (s *Settings) hasLostSecrets(ctx context.Context, version *state.SettingsVersion) bool {
	if s.running.Load().ClusterSettings().ID == version.GetId() {
		return false
	}
	_, err := s.open(ctx, version.GetSealed())
	return errors.Is(err, secret.ErrWrongKey)
}

// responding returns the members that respond, and adds a warning to result for each one that does not.
func (s *Settings) responding(ctx context.Context, result *management.ConfigChanged) (nodes []string) {
	for _, r := range s.ask(ctx, s.opts.Peers.Nodes()) {
		if r.Err == nil {
			nodes = append(nodes, r.Node)
		} else {
			result.Warnings = append(result.Warnings, "node "+r.Node+" does not respond, so it has not checked the change; it gets the settings when it returns")
		}
	}
	return nodes
}

// check records in the response whether this node could run with a proposal, and how it would affect clients.
func (s *Settings) check(ctx context.Context, p *proposal, a *response) error {
	probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	values, err := s.open(ctx, p.Sealed)
	if err != nil {
		return err
	}
	for name := range values {
		if _, err := config.ClusterSetting(name); err != nil {
			return fmt.Errorf("this node's version has no cluster setting %s: upgrade it first", name)
		}
	}
	if err := os.MkdirAll(s.opts.Scratch, 0o700); err != nil {
		return err
	}
	directory, err := os.MkdirTemp(s.opts.Scratch, "settings")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(directory) }() // the next start deletes it too
	running := s.running.Load()
	next, err := running.WithCluster(config.ClusterSettings{Values: values}, directory)
	if err != nil {
		return errors.New(withoutFiles(err.Error(), directory))
	}
	a.Refusals, err = overrides(next, p.Names)
	if err != nil || len(a.Refusals) > 0 {
		return err
	}
	changed := differing(running.ClusterSettings().Values, values)
	a.Refusals, a.Warnings, err = s.checkNode(ctx, running, next, changed, directory)
	if err != nil || len(a.Refusals) > 0 {
		return err
	}
	clients := &impact{running: running, next: next, changed: changed}
	if err := s.assess(probeCtx, clients, p.Author); err != nil {
		return err
	}
	a.Breakages = clients.breakages
	a.Warnings = append(a.Warnings, clients.warnings...)
	return nil
}

// checkNode checks whether this node could run with the configuration next, and returns any refusals and warnings. The
// files that next refers to are in the given directory.
func (s *Settings) checkNode(ctx context.Context, running, next *config.Config, changed []string, directory string) (refusals, warnings []string, _ error) {
	if refusals = relativePaths(next.ClusterSettings().Values, changed); len(refusals) > 0 {
		return refusals, nil, nil
	}
	for _, f := range check.Change(ctx, next, changed) {
		if text := withoutFiles(f.String(), directory); f.Warning {
			warnings = append(warnings, text)
		} else {
			refusals = append(refusals, text)
		}
	}
	if len(refusals) > 0 {
		return refusals, nil, nil
	}
	refusals, more, err := s.checkStores(ctx, running, next)
	return refusals, append(warnings, more...), err
}

// withoutFiles removes a temporary directory from a message, so that all nodes return the same text.
func withoutFiles(message, directory string) string {
	return strings.ReplaceAll(message, directory+"/", "")
}

// overrides returns a message for each of the named cluster settings that this node overrides locally.
func overrides(c *config.Config, names []string) (lines []string, _ error) {
	overridden, err := c.Overridden(names)
	for _, setting := range overridden {
		lines = append(lines, fmt.Sprintf("%s overrides the cluster setting %s; remove it there and restart the node, or run floeberg config move on that machine",
			c.Origin(setting), setting.Name))
	}
	return lines, err
}

// messages collects the refusals or warnings of several nodes. Each distinct text appears once, with the nodes that reported it.
type messages []message

type message struct {
	text  string
	nodes []string
}

func (m *messages) add(node string, lines []string) {
	for _, text := range lines {
		i := slices.IndexFunc(*m, func(known message) bool { return known.text == text })
		if i < 0 {
			i, *m = len(*m), append(*m, message{text: text})
		}
		(*m)[i].nodes = append((*m)[i].nodes, node)
	}
}

func (m messages) lines() (out []string) {
	for _, one := range m {
		out = append(out, "on "+strings.Join(one.nodes, ", ")+": "+one.text)
	}
	return out
}
