// Package backups connects a node to its snapshot store: the leader writes snapshots of the
// state there and archives the log beside them.
package backups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/ops"
	"github.com/floeberg/floeberg/ops/archive"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/restore"
)

// Machine is the part of *fsm.Machine that backups read.
type Machine interface {
	backup.Source
	Metrics() (fsm.Metrics, error)
	View() (*state.View, error)
}

// Options configure a Store. All fields are required.
type Options struct {
	Config  *config.Config
	Version string
	Node    *cluster.Node
	Machine Machine
	// Drill reports whether the cluster is a restore drill. It must not wait for the disk.
	Drill func() bool
	// Storage configures access to object stores.
	Storage storage.Config
	// Scratch is the directory in which snapshots are test-restored.
	Scratch string
	Metrics *ops.Metrics
	Logger  *slog.Logger
}

// Store is a node's connection to the snapshot store.
type Store struct {
	*backup.Scheduler
	// Place gives a restore read access to the store.
	Place *restore.Place

	opts               Options
	store, forRestores storage.Store
	archiver           atomic.Pointer[archive.Archiver] // nil if the log is not archived
	requesting         atomic.Bool                      // set while the archive requests a snapshot
	// recordedRevert is set once this process has recorded a revert.
	recordedRevert atomic.Bool
	lastRevert     disk.Gauge[*state.Revert]
}

// service is the name of the service through which the nodes' backup schedulers call each other.
const service = "backup"

// Start starts this node's work on snapshots and the archive.
func Start(opts Options) (_ *Store, err error) {
	c := opts.Config
	keys, err := ReadKeys(c.SnapshotKey)
	if err != nil {
		return nil, err
	}
	store, root, err := open(c.SnapshotStore, opts.Storage)
	if err != nil {
		return nil, fmt.Errorf("backup-store: %w", err)
	}
	forRestores, _, err := openForRestores(root, opts.Storage)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("backup-store: %w", err), store.Close())
	}
	s := &Store{Place: &restore.Place{Store: forRestores, Root: root, Keys: keys}, opts: opts, store: store, forRestores: forRestores}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Stop(context.Background()))
		}
	}()
	if err := os.MkdirAll(opts.Scratch, 0o700); err != nil {
		return nil, fmt.Errorf("data-dir: %w", err)
	}
	s.Scheduler, err = backup.StartScheduler(backup.SchedulerOptions{
		Store: store, Root: root, Keys: keys,
		ClusterID: opts.Node.ClusterID,
		Source:    opts.Machine,
		Revision: func() (uint64, error) {
			f, err := opts.Machine.Metrics()
			return f.Revision, err
		},
		Log:            opts.Node,
		Reverted:       s.recordRevert,
		KeepsAbandoned: s.keepsAbandoned,
		ReadOnly:       func() bool { return !opts.Node.Writable() },
		About:          s.about,
		Leading:        s.writes,
		LeaderID:       opts.Node.LeaderID,
		Peers:          peers{cluster.ServicePeers{Node: opts.Node, Service: service}},
		Now:            func() time.Time { return time.UnixMilli(int64(opts.Node.NowMs())) },
		Calendar:       opts.Node.Calendar,
		Interval:       c.SnapshotUploadInterval,
		Retention:      backup.Retention{Keep: c.SnapshotKeep, MaxAge: c.SnapshotMaxAge},
		Scratch:        opts.Scratch,
		ExtraProblems:  s.archiveProblems,
		Room:           func() (int64, error) { return disk.Free(opts.Scratch) },
		Logger:         opts.Logger.With("component", "backup"),
		Observer:       backup.Observer{Uploaded: opts.Metrics.SnapshotUploaded, UploadFailed: opts.Metrics.SnapshotUploadFailed},
	})
	if err != nil {
		return nil, err
	}
	opts.Node.HandleService(service, s.Handle)
	return s, s.startArchiver()
}

// Stop stops the archiver and the backup scheduler, and closes the store. If this node is the leader, it first archives the log entries that
// are not archived yet.
func (s *Store) Stop(ctx context.Context) error {
	var errs []error
	if archiver := s.archiver.Load(); archiver != nil {
		errs = append(errs, archiver.Stop(ctx))
	}
	if s.Scheduler != nil {
		errs = append(errs, s.Scheduler.Stop(ctx))
	}
	return errors.Join(append(errs, s.store.Close(), s.forRestores.Close())...)
}

// about returns the description of this node and its cluster that goes into each snapshot's manifest.
func (s *Store) about() backup.About {
	about := backup.About{Node: s.opts.Node.ID(), Version: s.opts.Version}
	for _, p := range s.opts.Node.Status().Peers {
		if p.Member {
			about.Members = append(about.Members, backup.Member{ID: p.ID, Address: p.Cluster, Voter: p.Voter})
		}
	}
	if v, err := s.opts.Machine.View(); err == nil {
		defer v.Close()
		cluster, _, _ := v.Cluster()
		about.Predecessors = cluster.GetPredecessors()
		if last, _, _, _ := v.Restore(); len(last.GetChecksum()) > 0 { // a restore has replaced the state
			about.RestoredFrom = last.GetClusterId()
		}
	}
	return about
}

// peers implements backup.Peers.
type peers struct{ cluster.ServicePeers }

func (p peers) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	response, err := p.ServicePeers.Ask(ctx, node, request)
	if errors.Is(err, cluster.ErrNoSuchNode) {
		return nil, fmt.Errorf("%w: %s", backup.ErrNoNode, node)
	}
	return response, err
}

// Gauges returns the metrics of the snapshots and the archive.
func (s *Store) Gauges() ops.Gauges {
	out := s.archiveGauges()
	if out[ops.ClusterReverted] = 0; s.knownRevert() != nil {
		out[ops.ClusterReverted] = 1
	}
	if age := s.Status().AgeSeconds; age != nil {
		out[ops.SnapshotAgeSeconds] = *age
	}
	return out
}

// ReadKeys reads the file with the keys of snapshots; without a file it returns nil.
func ReadKeys(file string) (*backup.Keys, error) {
	if file == "" {
		return nil, nil
	}
	keys, err := backup.ReadKeys(file)
	if err != nil {
		return nil, fmt.Errorf("backup-key: %w", err)
	}
	return keys, nil
}

// OpenExisting opens a snapshot store to read it. Unlike Start it does not create the directory of a local store.
func OpenExisting(url string, keys *backup.Keys, config storage.Config) (*restore.Place, error) {
	root, err := storepath.Canonical(usertext.Location(url))
	if err != nil {
		return nil, err
	}
	if folder, local := strings.CutPrefix(root, "file://"); local {
		if _, err := os.Stat(folder); err != nil {
			return nil, err
		}
	}
	store, root, err := openForRestores(root, config)
	if err != nil {
		return nil, err
	}
	return &restore.Place{Store: store, Root: root, Keys: keys, Close: store.Close}, nil
}

// openForRestores is like open, but lets the segments that are read ahead share a narrow link. The archiver must not be that patient,
// because its failures raise an alert.
func openForRestores(url string, config storage.Config) (store storage.Store, root string, err error) {
	config.Patient = true
	return open(url, config)
}

func open(url string, config storage.Config) (store storage.Store, root string, err error) {
	if root, err = storepath.Canonical(url); err != nil {
		return nil, "", err
	}
	config.Private = true
	store, err = provider.Open(root, config)
	return store, root, err
}
