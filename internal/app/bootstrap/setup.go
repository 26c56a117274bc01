// Package bootstrap creates the default warehouse and the first admin key of a new cluster, and
// gives operators access before there is a key.
package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/clienthost"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/audit"
)

// Each attempt times out after attemptTimeout. The pause between attempts doubles from minPause to maxPause.
const (
	attemptTimeout = 10 * time.Second
	minPause       = 200 * time.Millisecond
	maxPause       = 3 * time.Second
)

var errNoWarehouse = errors.New("the default warehouse is not set up yet")

// Options are the settings of a Setup. All are required.
type Options struct {
	Config *config.Config
	Ledger *ledger.Ledger
	Stores *warehouse.Stores
	// KeyFile is the file to which this node writes the first admin key, if it generates that key.
	KeyFile string
	// SeenKeysFile lists the ids of the bootstrap keys with which this node has run.
	SeenKeysFile string
	Audit        *audit.Log
	Logger       *slog.Logger
	// Out receives the generated key if Terminal is true, and otherwise the name of its file.
	Out      io.Writer
	Terminal bool
}

// Setup creates the default warehouse and the first admin key of a new cluster. Every node tries to create both. Each change is
// a transaction that applies only if the record is missing, so only one node succeeds.
type Setup struct {
	Options
	key     keyFile
	root    string // root location of the default warehouse
	allowed []string

	done   atomic.Bool            // the default warehouse exists and its store is open
	name   atomic.Pointer[string] // name of the cluster's default warehouse; nil until this node knows it
	moving atomic.Bool            // Watch has yet to try moving the warehouse; a new table would prevent the move
	cancel context.CancelFunc
	ended  sync.WaitGroup
}

// New returns a Setup. It fails if the settings of the default warehouse are invalid.
func New(opts Options) (*Setup, error) {
	s := &Setup{Options: opts, key: keyFile{path: opts.KeyFile, inImage: opts.Config.InImage()}, cancel: func() {}}
	var err error
	if s.root, err = storepath.Canonical(s.Config.Warehouse); err != nil {
		return nil, fmt.Errorf("warehouse: %w", err)
	}
	if own := "file://" + s.Config.DataDir + "/"; strings.HasPrefix(s.root, own) && (s.Config.BootstrapExpect != 1 || len(s.Config.Join) > 0) {
		s.Logger.Warn("the warehouse is in this node's data directory, which other machines can't reach; name a shared one with --warehouse",
			"root", s.root)
	}
	if s.Config.InImage() && !s.Config.HasWarehouse() {
		s.Logger.Warn("no warehouse is set, so clients need this container's volume to read and write rows; name a bucket with FLOEBERG_WAREHOUSE",
			"root", s.root)
	}
	for _, location := range s.Config.AllowLocations {
		canonical, err := storepath.Canonical(location)
		if err != nil {
			return nil, fmt.Errorf("allow-locations: %w", err)
		}
		s.allowed = append(s.allowed, canonical)
	}
	return s, nil
}

// Ready returns an error until tables can be served from the default warehouse. Anybody can read the error through
// /ready, so it names no path and no bucket.
func (s *Setup) Ready() error {
	if s.done.Load() && !s.moving.Load() {
		return nil
	}
	return errNoWarehouse
}

// DefaultWarehouse returns the name of the cluster's default warehouse. Until this node has learned that name, it returns
// the configured one.
func (s *Setup) DefaultWarehouse() string {
	if name := s.name.Load(); name != nil {
		return *name
	}
	return s.Config.WarehouseName
}

// findWarehouse returns the cluster's default warehouse, or nil if there is none yet. The default is the oldest warehouse
// that was created from a node's settings. Such warehouses have no id.
func (s *Setup) findWarehouse(v *state.View) (*state.Warehouse, error) {
	var oldest *state.Warehouse
	for e, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return nil, err
		}
		if len(e.Record.GetId()) == 0 && (oldest == nil || e.Record.GetCreatedMs() < oldest.GetCreatedMs()) {
			oldest = e.Record
		}
	}
	if oldest != nil {
		return oldest, nil
	}
	rec, _, ok, err := v.Warehouse(s.Config.WarehouseName)
	if !ok {
		return nil, err
	}
	return rec, err
}

// OpenWarehouse opens the store of the default warehouse if this node's local state has the warehouse's record.
func (s *Setup) OpenWarehouse() error {
	v, err := s.Ledger.Local()
	if errors.Is(err, cluster.ErrRemoved) {
		return nil // this node serves nothing
	}
	if err != nil {
		return err
	}
	defer v.Close()
	rec, err := s.findWarehouse(v)
	if err != nil || rec == nil {
		return err
	}
	s.moving.Store(s.misplaced(rec))
	if err := s.openStore(context.Background(), rec); !s.misplaced(rec) {
		return err
	}
	return nil // Ignore the error, so that a mistyped root can still be corrected. Start retries.
}

func (s *Setup) openStore(ctx context.Context, rec *state.Warehouse) error {
	name := rec.GetName()
	s.name.Store(&name)
	if _, err := s.Stores.Of(ctx, name); err != nil {
		return err
	}
	if s.done.Swap(true) {
		return nil
	}
	endpoint := s.Config.WarehouseClientEndpoint
	stored := rec.GetClients().GetOverrides()[clienthost.Setting]
	if endpoint != "" && strings.TrimSuffix(endpoint, "/") != strings.TrimSuffix(stored, "/") {
		s.Logger.Warn("--warehouse-client-endpoint has no effect, because only a new cluster reads it; "+
			"use floeberg warehouse update --client-override s3.endpoint=URL", "warehouse", name)
	}
	lacksRoot := !s.Config.HasWarehouse() && rec.Root != s.root // if --warehouse is set and differs, Watch reports it
	if name != s.Config.WarehouseName || lacksRoot || !slices.Equal(rec.AllowedRoots, s.allowed) {
		s.Logger.Warn("this node's settings of the default warehouse differ from the cluster's and have no effect",
			"warehouse", rec.Name, "root", rec.Root, "allowed", rec.AllowedRoots,
			"set_warehouse", s.Config.WarehouseName, "set_root", s.root, "set_allowed", s.allowed)
	}
	return nil
}

// Start sets the cluster up in the background, because the cluster may have no leader for a long time.
func (s *Setup) Start(ctx context.Context) {
	ctx, s.cancel = context.WithCancel(ctx)
	s.ended.Go(func() { background.Run(ctx, s.Logger, s.run) })
}

// Stop ends the background work.
func (s *Setup) Stop() {
	s.cancel()
	s.ended.Wait()
}

func (s *Setup) run(ctx context.Context) {
	pauses := backoff.Pauses{First: minPause, Longest: maxPause}
	for {
		err := s.attempt(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		level := slog.LevelDebug
		if !errors.Is(err, cluster.ErrUnavailable) && !errors.Is(err, context.DeadlineExceeded) {
			level = slog.LevelWarn
		}
		s.Logger.Log(ctx, level, "setting up the cluster failed; retrying", "error", err)
		if !pauses.Wait(ctx) {
			return
		}
	}
}

func (s *Setup) attempt(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	err := s.createKey(ctx)
	if err == nil {
		err = s.recoverAccess(ctx)
	}
	if errors.Is(err, cluster.ErrUpgradeRequired) { // The key waits for the upgrade, but the node must become ready meanwhile.
		return errors.Join(err, s.createWarehouse(ctx))
	}
	if err != nil {
		return err
	}
	return s.createWarehouse(ctx)
}

// read calls f with a linearizable view of the state.
func (s *Setup) read(ctx context.Context, f func(*state.View) error) error {
	v, err := s.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return err
	}
	defer v.Close()
	return f(v)
}

// createWarehouse creates the default warehouse if it is missing.
func (s *Setup) createWarehouse(ctx context.Context) error {
	name := s.Config.WarehouseName
	for {
		var found bool
		var changed uint64
		first := &state.Warehouse{
			Name: name, Root: s.root, AllowedRoots: s.allowed, Properties: warehouse.DefaultProperties(),
			PurgeDelayMs: warehouse.StoredPurgeDelay(s.Config.WarehousePurgeDelay), Maintenance: s.Config.WarehouseMaintenance,
		}
		if endpoint := s.Config.WarehouseClientEndpoint; endpoint != "" {
			withSlash := strings.TrimSuffix(endpoint, "/") + "/" // ClickHouse needs the trailing slash
			first.Clients = &state.WarehouseClients{Overrides: map[string]string{clienthost.Setting: withSlash}}
		}
		err := s.read(ctx, func(v *state.View) error {
			rec, err := s.findWarehouse(v)
			if err != nil {
				return err
			}
			if found = rec != nil; found {
				return s.openStore(ctx, rec)
			}
			value, _, err := v.Get(state.WarehousesChangedKey())
			changed = value.Revision
			return err
		})
		if err != nil || found {
			return err
		}
		first.CreatedMs = s.Ledger.NowMs()
		value, err := state.Encode(first)
		if err != nil {
			return err
		}
		key := state.WarehouseKey(name)
		revision, err := s.Ledger.Apply(ctx, &command.Transaction{
			// Another node may be creating a default warehouse with a different name.
			Preconditions: []*command.Precondition{command.KeyUnchanged(state.WarehousesChangedKey(), changed)},
			Writes:        []*command.Write{command.PutValue(key, value), command.PutValue(state.WarehousesChangedKey(), nil)},
		})
		if err != nil {
			return err
		}
		if revision > 0 {
			s.Logger.InfoContext(ctx, "created the default warehouse", "warehouse", name, "root", s.root)
		}
	}
}

// createKey creates the first admin key if the cluster has no key.
func (s *Setup) createKey(ctx context.Context) error {
	if err := s.settlePendingKey(ctx); err != nil {
		return err
	}
	given := s.Config.BootstrapKey
	if given == "" && !s.Config.Auth {
		// No key is needed without authentication. A node generates the key later, once authentication is enabled.
		return nil
	}
	all := state.SpaceRange(state.SpaceAPIKey)
	var empty bool
	err := s.read(ctx, func(v *state.View) (err error) {
		empty, err = v.Empty(all)
		return err
	})
	if err != nil || !empty {
		return err
	}
	key := given
	if key == "" {
		if key, err = s.key.proposal(); err != nil {
			return err
		}
	}
	writes, err := identity.BootstrapKey(key, s.Ledger.NowMs())
	if err != nil {
		return err
	}
	revision, err := s.Ledger.Apply(ctx, &command.Transaction{Preconditions: []*command.Precondition{command.RangeEmpty(all.Start, all.End)}, Writes: writes})
	if err != nil {
		return err
	}
	if given != "" {
		if revision > 0 {
			s.Logger.InfoContext(ctx, "created the first admin key from --bootstrap-key", "key", authn.KeyID(key))
		}
		return nil
	}
	return s.settlePendingKey(ctx)
}

// settlePendingKey checks whether the cluster has accepted this node's pending key as the admin key. The node may have generated that key
// before a restart. If the cluster has accepted the key, settlePendingKey announces it. If the cluster has only other keys, settlePendingKey
// discards the pending key.
func (s *Setup) settlePendingKey(ctx context.Context) error {
	key, err := s.key.pending()
	if err != nil || key == "" {
		return err
	}
	var accepted, empty bool
	err = s.read(ctx, func(v *state.View) error {
		if _, _, accepted, err = v.APIKey(authn.HashKey(key)); err != nil {
			return err
		}
		empty, err = v.Empty(state.SpaceRange(state.SpaceAPIKey))
		return err
	})
	switch {
	case err != nil:
		return err
	case accepted:
		if err := s.key.accept(); err != nil {
			return err
		}
		s.Logger.InfoContext(ctx, "generated the first admin key", "key", authn.KeyID(key), "file", s.key.path)
		return s.key.announce(s.Out, s.Terminal, key)
	case !empty:
		return s.key.discard()
	}
	return nil
}
