package settings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// pollInterval is how often a node compares its settings version with the one in the replicated state. rolloutInterval is how
	// often a node checks whether its turn in the rollout has come.
	pollInterval, rolloutInterval = time.Second, 100 * time.Millisecond
	// maxRolloutWait is how long a node waits for the nodes before it in the rollout.
	maxRolloutWait = time.Minute
	// retryInterval is the pause before a node retries a settings version, if the node's services failed to start with that version.
	retryInterval = time.Minute
)

// errBehind is the error of a node that has not applied the cluster settings yet. It names no setting, because anybody can read
// it through /ready.
var errBehind = errors.New("this node does not have the cluster settings yet; if that lasts, floeberg cluster status says why")

// Ready returns nil once the node runs with the cluster's settings. It also returns nil if the node has failed to apply these
// settings and runs with older ones. Call it only if the node's replicated state is up to date.
func (s *Settings) Ready() error {
	if s.settled.Load() {
		return nil
	}
	rec, _, err := s.read(context.Background(), ledger.Read{Consistency: cluster.Local})
	if err == nil && (rec.GetClusterId() != s.opts.ClusterID() || rec.GetId() == s.running.Load().ClusterSettings().ID) {
		s.settled.Store(true)
		return nil
	}
	s.kick()
	return errBehind
}

func (s *Settings) kick() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// read returns the newest settings version. The result paused is true if this node must not apply that version now. There are two such cases.
// In a restore drill, the version would make the node use production's backup store. During a restore, applying the version would restart the
// services and interrupt the restore.
func (s *Settings) read(ctx context.Context, read ledger.Read) (rec *state.SettingsVersion, paused bool, err error) {
	v, err := s.opts.Ledger.View(ctx, read)
	if err != nil {
		return nil, false, err
	}
	defer v.Close()
	if rec, err = newest(v); err != nil || s.runsWith(rec) {
		return rec, false, err
	}
	drill, errDrill := v.IsDrill()
	restore, _, _, err := v.Restore()
	return rec, drill || restore.GetLeaseMs() > s.opts.Ledger.NowIn(v), cmp.Or(err, errDrill)
}

// runsWith reports whether this node already runs with rec, the newest version, so that it has nothing left to do.
func (s *Settings) runsWith(rec *state.SettingsVersion) bool {
	running := s.running.Load().ClusterSettings()
	if rec == nil {
		return len(running.Values) == 0
	}
	return rec.GetId() == running.ID && rec.GetClusterId() == s.opts.ClusterID()
}

// Run applies each new version until ctx ends.
func (s *Settings) Run(ctx context.Context) {
	f := follower{Settings: s}
	for {
		pause := f.step(ctx)
		select {
		case <-tick.After(pause):
		case <-s.wake:
		case <-ctx.Done():
			return
		}
	}
}

// follower holds the state that Run keeps about the newest version.
type follower struct {
	*Settings
	id            string
	seen, retryAt time.Time
	// copySaved is false after a start, so that the local copy of the settings is rewritten once. The old copy may be
	// unencrypted, or encrypted with the previous secret key.
	copySaved bool
}

// step makes one attempt to follow the newest version, and returns the pause before the next attempt.
func (f *follower) step(ctx context.Context) time.Duration {
	var rec *state.SettingsVersion
	// Just after a start, this node's replicated state can be older than its local copy of the settings. So if a local read shows
	// a different version, confirm that with a linearizable read.
	for _, read := range []ledger.Read{{Consistency: cluster.Local}, {}} {
		var paused bool
		var err error
		if rec, paused, err = f.read(ctx, read); err != nil || paused || f.opts.ClusterID() == "" {
			return pollInterval
		}
		if f.runsWith(rec) {
			if rec != nil && !f.copySaved {
				f.saveCopy(f.running.Load())
			}
			f.problem.Store("")
			return pollInterval
		}
	}
	if rec.GetId() != f.id {
		f.id, f.seen, f.retryAt = rec.GetId(), time.Now(), time.Time{}
		f.problem.Store("")
	}
	var err error
	switch {
	case time.Now().Before(f.retryAt):
		return pollInterval
	case rec == nil && f.opts.WasReset && f.running.Load().ClusterSettings().ID != "":
		err = f.apply(ctx, nil) // The local copy of the settings came from another cluster.
	case rec.GetClusterId() != f.opts.ClusterID():
		err = f.adopt(ctx, rec)
	case f.settled.Load() && time.Since(f.seen) < maxRolloutWait && !f.isNextInRollout(ctx, rec):
		return rolloutInterval
	default:
		err = f.apply(ctx, rec)
	}
	if err != nil && ctx.Err() == nil {
		f.retryAt = cmp.Or(f.retryAt, time.Now().Add(pollInterval))
		f.cannotDecrypt.Store(errors.Is(err, errDecrypt))
		if problem := ledger.MessageOf(err); f.problem.Swap(problem) != problem {
			f.opts.Logger.Error("this node does not run with the newest cluster settings", "version", rec.GetVersion(), "error", err)
		}
	}
	return pollInterval
}

// withOwn merges this node's local copy of the settings into the given values; the local copy takes precedence. The copy alone
// may be incomplete: after a restore, it has the settings for the store, but not those for STS.
func (s *Settings) withOwn(values map[string]string) map[string]string {
	all := maps.Collect(maps.All(values))
	return applyEdits(all, s.running.Load().ClusterSettings().Values)
}

// adopt writes this cluster's first settings version after an installation, a restore or a recovery. The node's local copy of the settings
// overrides the restored values, because the copy has the current credentials.
func (f *follower) adopt(ctx context.Context, restored *state.SettingsVersion) error {
	f.retryAt = time.Time{}
	before, err := f.open(ctx, restored.GetSealed())
	if err != nil {
		return err
	}
	values := f.withOwn(before)
	next := &state.SettingsVersion{Changed: differing(before, values), Author: f.opts.Config.NodeID, Note: "the first settings of this cluster"}
	if err := f.write(ctx, ledger.Change{}, restored, next, values); ledger.KindOf(err) != ledger.KindSettingsRefused {
		return err
	}
	return nil // another node was first
}

// isNextInRollout reports whether it is this node's turn to apply a version. The node waits for each member with a smaller id,
// until that member runs the version, has failed to apply it, or does not respond.
func (f *follower) isNextInRollout(ctx context.Context, rec *state.SettingsVersion) bool {
	earlier := slices.DeleteFunc(f.opts.Peers.Nodes(), func(id string) bool { return id >= f.opts.Config.NodeID })
	for _, r := range f.ask(ctx, earlier) {
		// If a node validated the version and then failed to apply it, keep waiting: that node will roll the version back (see takeBack).
		gaveUp := r.Response.Problem != "" && !slices.Contains(rec.GetCheckedBy(), r.Node)
		if r.Err == nil && r.Response.ID != rec.GetId() && !gaveUp {
			return false
		}
	}
	return true
}

// apply makes this node run with a settings version. If that fails, apply tries to undo the version on all nodes.
func (f *follower) apply(ctx context.Context, rec *state.SettingsVersion) error {
	f.retryAt = time.Time{}
	running := f.running.Load()
	own := running.ClusterSettings()
	directory := config.ClusterDirectory(running.DataDir)
	values, err := f.open(ctx, rec.GetSealed())
	var next *config.Config
	if err == nil {
		next, err = running.WithCluster(config.ClusterSettings{ID: rec.GetId(), Version: rec.GetVersion(), Values: values}, directory)
	}
	if err == nil && !maps.Equal(own.Values, values) {
		if err = f.opts.Apply(ctx, next); err != nil {
			f.retryAt = time.Now().Add(retryInterval)
		}
	}
	if err != nil {
		if own.ID != "" || len(own.Values) > 0 {
			f.settled.Store(true)
		}
		return errors.Join(err, f.takeBack(ctx, rec, err))
	}
	f.saveCopy(next)
	f.running.Store(next)
	f.problem.Store("")
	f.settled.Store(true)
	f.opts.Logger.Info("cluster settings applied", "version", rec.GetVersion(), "changed", differing(own.Values, values))
	return nil
}

// saveCopy writes the local copy of the settings. A failure is only logged: without the copy, a restarted node still applies the
// version, only a little later.
func (f *follower) saveCopy(c *config.Config) {
	f.copySaved = true
	if err := c.SaveCluster(); err != nil {
		f.opts.Logger.Error("failed to save the copy of the cluster settings", "error", err)
	}
}

// takeBack undoes a settings version on all nodes. A node may undo a version only if the version is recent, and the node was among those that
// validated it. Otherwise a node that returns after a week could undo settings that work for the other nodes.
func (f *follower) takeBack(ctx context.Context, rec *state.SettingsVersion, reason error) error {
	fresh := time.Duration(f.opts.Ledger.NowMs()-rec.GetCreatedMs())*time.Millisecond < 10*maxRolloutWait
	if !fresh || ctx.Err() != nil || !slices.Contains(rec.GetCheckedBy(), f.opts.Config.NodeID) {
		return ctx.Err()
	}
	last, err := f.versions(ctx, ledger.Read{}, 2)
	if err != nil {
		return err
	}
	values, err := f.open(ctx, append(last, nil, nil)[1].GetSealed())
	if err != nil {
		return err
	}
	return f.write(ctx, ledger.Change{}, rec, &state.SettingsVersion{
		Changed: rec.GetChanged(), Author: f.opts.Config.NodeID, TakesBack: rec.GetVersion(),
		Note: fmt.Sprintf("version %d was taken back, because node %s could not run with it: %.500s", rec.GetVersion(), f.opts.Config.NodeID, reason),
	}, values)
}
