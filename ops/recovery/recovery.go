// Package recovery starts a new cluster from the data directory of one node, after the old cluster has permanently lost its quorum.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/ops/todo"
)

// Options are the settings of a recovery.
type Options struct {
	// DataDir is the data directory of a stopped node. Required.
	DataDir string
	// NodeID is the node's id. Required if the data directory does not record it.
	NodeID string
	// Peers are the members of the new cluster. The node must be one of its voters.
	// Default: the node alone.
	Peers []Peer
	// Version is the binary's version.
	Version string
	// Logger is required.
	Logger *slog.Logger
}

// Recovery starts a new cluster from one data directory. The directory stays locked until Close is called.
type Recovery struct {
	// Folder describes the data directory before the recovery.
	Folder *FolderInfo
	// Peers are the members of the new cluster.
	Peers []Peer
	// LeftToDo lists the steps that the operator must still take on the new cluster. Run sets it.
	LeftToDo []string

	opts   Options
	folder *folder
}

// ErrRefused is returned if a data directory can't be recovered with the given options.
var ErrRefused = errors.New("this recovery is not possible")

// Open opens the data directory and checks the options. The recovery itself begins only when Run is called.
func Open(opts Options) (_ *Recovery, err error) {
	f, err := openFolder(opts.DataDir, opts.Version, opts.Logger)
	if err != nil {
		return nil, err
	}
	r := &Recovery{opts: opts, folder: f}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.Close())
		}
	}()
	if f.stopped != nil {
		return nil, fmt.Errorf("data-dir: %s: %w", f.Path(), f.stopped)
	}
	if r.Folder, err = f.info(); err != nil {
		return nil, err
	}
	switch id := r.Folder.NodeID; {
	case id == "" && opts.NodeID == "":
		return nil, fmt.Errorf("%w: %s does not record its node: give the node's --node-id", ErrRefused, opts.DataDir)
	case id == "":
		r.Folder.NodeID = opts.NodeID
	case opts.NodeID != "" && opts.NodeID != id:
		return nil, fmt.Errorf("node-id: %w: %s belongs to %q, not to %q", datadir.ErrOtherNode, opts.DataDir, id, opts.NodeID)
	}
	if r.Peers, err = r.peers(); err != nil {
		return nil, err
	}
	return r, nil
}

// peers returns the members of the new cluster.
func (r *Recovery) peers() ([]Peer, error) {
	id := r.Folder.NodeID
	if r.opts.Peers == nil {
		own, ok := r.Folder.member(id)
		if !ok {
			return nil, fmt.Errorf("%w: %s is not a member of the cluster in %s, so its address is unknown: give it with --peers",
				ErrRefused, id, r.opts.DataDir)
		}
		own.NonVoter = false
		return []Peer{own}, nil
	}
	for _, p := range r.opts.Peers {
		if p.ID != id {
			continue
		}
		if p.NonVoter {
			return nil, fmt.Errorf("%w: %s has the data, so it must be a voter", ErrPeers, id)
		}
		return r.opts.Peers, nil
	}
	return nil, fmt.Errorf("%w: the list lacks %s, the node of this data directory", ErrPeers, id)
}

// Close unlocks the data directory.
func (r *Recovery) Close() error { return r.folder.closeAll() }

// Run writes the log and the state of the new cluster. It moves the old log and state to another directory, and returns that directory. It
// reports its progress with printf. The old files remain in place until the new ones are complete. If Run is interrupted before that point,
// the node starts as before. If Run is interrupted later, the node either starts as the recovered cluster or prints how to continue.
func (r *Recovery) Run(ctx context.Context, printf func(format string, args ...any)) (backup string, err error) {
	build := r.folder.Join(datadir.Recovering)
	if err := os.RemoveAll(build); err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	if err := os.Mkdir(build, 0o700); err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	// Close the state before moving its directory, because closing flushes the state to disk.
	if err := errors.Join(r.build(ctx, build, printf), r.folder.closeData()); err != nil {
		return "", errors.Join(err, os.RemoveAll(build))
	}
	backup = r.folder.NewName(datadir.RecoveryPrefix, time.Now())
	if err := os.Mkdir(backup, 0o700); err != nil {
		return "", errors.Join(fmt.Errorf("data-dir: %w", err), os.RemoveAll(build))
	}
	// The order of these moves makes an interruption safe:
	//   - After the first move, the node has a state but no log, and refuses to start.
	//   - After the second, it has the new log and the old cluster's state, and asks the operator to move that state aside.
	//   - After the third, it has the new log and no state, and restores the state from the new snapshot.
	for _, move := range [][2]string{
		{r.folder.Join(datadir.Raft), filepath.Join(backup, datadir.Raft)},
		{filepath.Join(build, datadir.Raft), r.folder.Join(datadir.Raft)},
		{r.folder.Join(datadir.State), filepath.Join(backup, datadir.State)},
		{filepath.Join(build, datadir.State), r.folder.Join(datadir.State)},
	} {
		if err := errors.Join(disk.Rename(move[0], move[1]), disk.SyncParent(move[0])); err != nil {
			return backup, fmt.Errorf("data-dir: %w; the old log and state are in %s", err, backup)
		}
	}
	if err := os.RemoveAll(build); err != nil {
		return backup, fmt.Errorf("data-dir: %w", err)
	}
	return backup, r.folder.Claim(r.Folder.NodeID)
}

// build writes two directories into dir. One holds the state after the last log entry. The other holds Raft's files, with a
// snapshot of that state and the new members.
func (r *Recovery) build(ctx context.Context, dir string, printf func(format string, args ...any)) (err error) {
	machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(dir, datadir.State), Logger: r.opts.Logger, Halt: func(error) {}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, machine.Close()) }()
	needsRestore, err := r.folder.raft.Check(r.folder.machine)
	if err != nil {
		return err
	}
	if needsRestore {
		printf("copying the state from the Raft snapshot of entry %d", r.Folder.SnapshotIndex)
		stream, err := r.folder.raft.Snapshot()
		if err != nil {
			return err
		}
		if err := machine.Restore(stream); err != nil {
			return err
		}
	} else if r.Folder.AppliedIndex > 0 {
		printf("copying the state of entry %d", r.Folder.AppliedIndex)
		if err := copyState(r.folder.machine, machine); err != nil {
			return err
		}
	}
	if applied, _ := machine.Applied(); applied < r.Folder.LastIndex {
		printf("applying the log from entry %d to %d", applied+1, r.Folder.LastIndex)
	}
	if err := r.folder.raft.Replay(ctx, machine); err != nil {
		return err
	}
	printf("writing a Raft snapshot with the new members")
	members := make([]cluster.Server, len(r.Peers))
	for i, p := range r.Peers {
		members[i] = cluster.Server{ID: p.ID, Address: p.Address, Voter: !p.NonVoter}
	}
	if err := r.folder.raft.Found(filepath.Join(dir, datadir.Raft), machine, members); err != nil {
		return err
	}
	v, err := machine.View()
	if err != nil {
		return err
	}
	defer v.Close()
	r.LeftToDo, err = todo.List(v, r.Folder.ClusterID)
	return err
}

// copyState copies the content of one state machine to another. Both machines compute the checksum, so damage is noticed and not copied.
func copyState(from, to *fsm.Machine) error {
	out, in := io.Pipe()
	written := make(chan error, 1)
	go func() {
		_, err := from.WriteSnapshot(in)
		written <- errors.Join(err, in.CloseWithError(err))
	}()
	return errors.Join(to.Restore(out), <-written)
}

// interruptedHint returns advice on how to continue after an interrupted recovery has left a data directory without a log. It returns "" if
// dir shows no sign of a recovery.
func interruptedHint(dir string) string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return ""
	}
	for _, entry := range slices.Backward(entries) {
		if strings.HasPrefix(entry.Name(), datadir.RecoveryPrefix) {
			return fmt.Sprintf("; a recovery was interrupted: move %s back to %s and run it again",
				filepath.Join(dir, entry.Name(), datadir.Raft), filepath.Join(dir, datadir.Raft))
		}
	}
	return ""
}
