// Package settings stores the cluster settings in the replicated state, and applies them on this node. Cluster settings are the settings that
// all nodes share. DESIGN.md describes the steps of a settings change.
package settings

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/secret"
)

const (
	// keptVersions is the number of settings versions that the state retains.
	keptVersions = 50
	// maxBytes limits the values of a version. A bundle of all public CAs has 220 kB.
	maxBytes = 512 << 10

	kind, purpose = "settings", "settings/values"
)

// Options configure Settings. All are required.
type Options struct {
	// Config is the configuration with which the node has started.
	Config    *config.Config
	Ledger    *ledger.Ledger
	Secrets   *secret.Encrypter
	ClusterID func() string
	// Peers calls Settings.Handle on the members.
	Peers peers.Peers
	// Apply makes the node run with a configuration. If Apply fails, the node keeps the previous configuration.
	Apply func(context.Context, *config.Config) error
	// WasReset is true if the node was reset to join a running cluster. Its local copy of the settings may then come
	// from a different cluster.
	WasReset bool
	// Scratch is a directory for temporary files.
	Scratch string
	Logger  *slog.Logger
}

// Settings reads and changes the cluster settings, and applies them on this node.
type Settings struct {
	opts Options

	running atomic.Pointer[config.Config]
	// problem holds a string that explains why the node does not run with the newest version.
	problem atomic.Value
	// cannotDecrypt is true if the last problem was errDecrypt.
	cannotDecrypt atomic.Bool
	// settled is set once the node has run with the newest version, or has failed to apply that version and runs with an older one.
	settled atomic.Bool
	wake    chan struct{}
}

// New returns the settings of a node. Call Run to follow changes.
func New(opts Options) *Settings {
	s := &Settings{opts: opts, wake: make(chan struct{}, 1)}
	s.running.Store(opts.Config)
	s.problem.Store("")
	return s
}

// newest returns the newest version in a state, or nil.
func newest(v *state.View) (*state.SettingsVersion, error) {
	versions, err := v.SettingsVersions(1)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return append(versions, nil)[0], nil
}

// versions returns the most recent settings versions, newest first.
func (s *Settings) versions(ctx context.Context, read ledger.Read, limit int) ([]*state.SettingsVersion, error) {
	v, err := s.opts.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return v.SettingsVersions(limit)
}

func (s *Settings) seal(ctx context.Context, values map[string]string) ([]byte, error) {
	plain, err := json.Marshal(values)
	if err != nil {
		return nil, err
	}
	if len(plain) > maxBytes {
		return nil, ledger.Refuse(ledger.KindInvalid, "The cluster settings would have %d bytes, and the limit is %d: check that you named the right files", len(plain), maxBytes)
	}
	return s.opts.Secrets.Seal(ctx, purpose, plain)
}

// open decrypts the values of a version. It returns an empty map if sealed is nil.
func (s *Settings) open(ctx context.Context, sealed []byte) (map[string]string, error) {
	values := make(map[string]string)
	if sealed == nil {
		return values, nil
	}
	plain, err := s.opts.Secrets.Open(ctx, purpose, sealed)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errDecrypt, err)
	}
	return values, json.Unmarshal(plain, &values)
}

// write stores values as the settings version that follows base. The parameter "next" is the new version's record, and write completes its
// fields. If base is no longer the newest version, write fails.
func (s *Settings) write(ctx context.Context, ch ledger.Change, base, next *state.SettingsVersion, values map[string]string) error {
	next.Version, next.Id, next.ClusterId = base.GetVersion()+1, uuid.NewString(), s.opts.ClusterID()
	key := state.SettingsKey(next.Version)
	ch.Key = "" // no idempotency key is needed, because a retry finds nothing left to change
	_, err := s.opts.Ledger.Transact(ctx, ch.On(key), func(ctx context.Context, p *ledger.Plan) error {
		if err := ledger.RefuseInDrill(p.View); err != nil {
			return err
		}
		switch current, err := newest(p.View); {
		case err != nil:
			return err
		case current.GetId() != base.GetId():
			return ledger.Refuse(ledger.KindSettingsRefused, "Nothing was changed, because %s has changed the cluster settings meanwhile: check floeberg config history, and try again", current.GetAuthor())
		}
		sealed, err := s.seal(ctx, values)
		if err != nil {
			return err
		}
		activeKey, err := s.opts.Secrets.Precondition(sealed)
		if err != nil {
			return err
		}
		p.Require(activeKey, command.KeyAbsent(key))
		if _, err := p.RequireUnchanged(state.SettingsKey(base.GetVersion())); err != nil {
			return err
		}
		if next.Version > keptVersions {
			p.Write(command.DeleteKey(state.SettingsKey(next.Version - keptVersions)))
		}
		next.Sealed, next.CreatedMs = sealed, s.opts.Ledger.NowIn(p.View)
		return p.Put(key, next)
	})
	s.kick()
	return err
}

// differing returns the names whose values differ, in order.
func differing(a, b map[string]string) []string {
	all := maps.Collect(maps.All(a))
	maps.Copy(all, b)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return a[name] == b[name] })
}

// Sealed implements secret.Owner.
type Sealed struct{}

// Kind implements secret.Owner.
func (Sealed) Kind() string { return kind }

// Sealed calls fn with the values of each version.
func (Sealed) Sealed(v *state.View, fn func(secret.Record) error) error {
	for e, err := range state.All[state.SettingsVersion](v, state.SpaceRange(state.SpaceSettings)) {
		if err != nil {
			return err
		}
		put := func(sealed []byte) ([]*command.Write, error) {
			next := proto.CloneOf(e.Record)
			next.Sealed = sealed
			data, err := state.Encode(next)
			return []*command.Write{command.PutValue(e.Key, data)}, err
		}
		if err := fn(secret.Record{Key: e.Key, Revision: e.Revision, Purpose: purpose, Sealed: e.Record.GetSealed(), Put: put}); err != nil {
			return err
		}
	}
	return nil
}
