package raftstore

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/internal/base/disk"
)

const (
	// snapshotFolder is the directory in which raft writes snapshots. The names of unfinished snapshots end with partialSuffix.
	snapshotFolder = "snapshots"
	partialSuffix  = ".tmp"
	// damagedFolder keeps damaged snapshots for inspection.
	damagedFolder = "damaged-snapshots"
	// metaFile and stateFile are raft's files of one snapshot. Raft puts the checksum of
	// the state into metaFile. The checksum of metaFile itself is in sumFile.
	metaFile  = "meta.json"
	stateFile = "state.bin"
	sumFile   = "meta.sum"
)

// snapshotFiles are raft's snapshots on disk. A damaged snapshot is moved away when it is
// found, so that it is neither restored nor sent.
type snapshotFiles struct {
	raft.SnapshotStore
	dir    string
	logger hclog.Logger
	// lost is signaled when a damaged snapshot was moved aside.
	lost chan struct{}
}

func openSnapshots(dir string, logger hclog.Logger) (*snapshotFiles, error) {
	// Tell raft to retain all snapshots, because removeOld removes the old ones instead.
	files, err := raft.NewFileSnapshotStoreWithLogger(dir, math.MaxInt, logger)
	if err != nil {
		return nil, err
	}
	f := &snapshotFiles{SnapshotStore: files, dir: dir, logger: logger, lost: make(chan struct{}, 1)}
	return f, f.sealOld()
}

// sealOld writes sumFile for each snapshot that lacks it. The file is missing if an older binary wrote the snapshot, or if the node crashed
// before writing the file. sealOld runs before raft starts, so that it can't race with removeOld.
func (f *snapshotFiles) sealOld() error {
	ids, err := f.ids()
	if err != nil {
		return err
	}
	for _, id := range ids {
		if _, err := os.Stat(f.path(id, sumFile)); !errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err := f.seal(id); err != nil && !errors.Is(err, os.ErrNotExist) { // raft ignores a snapshot without metaFile
			return err
		}
	}
	return nil
}

// ids returns the names of all complete snapshots.
func (f *snapshotFiles) ids() (ids []string, err error) {
	entries, err := os.ReadDir(filepath.Join(f.dir, snapshotFolder))
	for _, entry := range entries {
		if entry.IsDir() && !strings.HasSuffix(entry.Name(), partialSuffix) {
			ids = append(ids, entry.Name())
		}
	}
	return ids, err
}

func (f *snapshotFiles) path(id, name string) string {
	return filepath.Join(f.dir, snapshotFolder, id, name)
}

// List implements raft.SnapshotStore.
func (f *snapshotFiles) List() ([]*raft.SnapshotMeta, error) {
	ids, err := f.ids()
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		if err := f.checkMeta(id); err != nil && !errors.Is(err, ErrDamaged) {
			return nil, err
		}
	}
	return f.SnapshotStore.List()
}

// Open implements raft.SnapshotStore.
func (f *snapshotFiles) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if err := f.checkMeta(id); err != nil {
		return nil, nil, err
	}
	meta, stream, err := f.SnapshotStore.Open(id)
	if errors.Is(err, os.ErrNotExist) {
		if _, removed := os.Stat(f.path(id, "")); removed == nil {
			return nil, nil, f.quarantine(id, "", err)
		}
	}
	var refused *fs.PathError
	var failed syscall.Errno
	if err == nil || errors.As(err, &refused) || errors.As(err, &failed) {
		return meta, stream, err
	}
	return nil, nil, f.quarantine(id, stateFile, err)
}

// checkMeta verifies metaFile against the checksum in sumFile. A missing sumFile is no error, because a snapshot that raft has just finished
// has no sumFile yet.
func (f *snapshotFiles) checkMeta(id string) error {
	want, err := f.sum(id)
	if errors.Is(err, os.ErrNotExist) {
		return nil // the snapshot was removed meanwhile, or raft ignores it
	}
	if err != nil {
		return err
	}
	got, err := os.ReadFile(f.path(id, sumFile))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return err
	case strings.TrimSpace(string(got)) != want:
		return f.quarantine(id, metaFile, errBadSeal)
	}
	return nil
}

func (f *snapshotFiles) sum(id string) (string, error) {
	meta, err := os.ReadFile(f.path(id, metaFile))
	sum := xxh3.Hash128(meta).Bytes()
	return hex.EncodeToString(sum[:]), err
}

// seal writes the checksum of metaFile.
func (f *snapshotFiles) seal(id string) error {
	sum, err := f.sum(id)
	if err != nil {
		return err
	}
	return disk.Replace(f.path(id, sumFile), sum+"\n")
}

// quarantine moves a damaged snapshot to damagedFolder, and returns an ErrDamaged that describes the damage.
func (f *snapshotFiles) quarantine(id, name string, cause error) error {
	err := fmt.Errorf("%w: %s: %w", ErrDamaged, f.path(id, name), cause)
	kept := filepath.Join(f.dir, damagedFolder, id)
	moved := os.MkdirAll(filepath.Dir(kept), 0o700)
	if moved == nil {
		moved = os.Rename(f.path(id, ""), kept)
	}
	if moved != nil {
		return errors.Join(err, fmt.Errorf("moving it away failed: %w", moved))
	}
	f.logger.Error("damaged snapshot found; it is neither used nor sent, and can be removed",
		"error", err, "kept_in", kept)
	wake.One(f.lost)
	return err
}

// Create implements raft.SnapshotStore.
func (f *snapshotFiles) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, trans raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := f.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	var failed *fs.PathError
	if errors.As(err, &failed) {
		// Remove the partial snapshot. Its directory name is only available from the error's path.
		id := strings.TrimSuffix(filepath.Base(filepath.Dir(failed.Path)), partialSuffix)
		err = errors.Join(err, f.removePartial(id))
	}
	if err != nil {
		return nil, err
	}
	sealing := &sealingSink{SnapshotSink: sink, files: f}
	if sealing.state, err = os.OpenFile(f.path(sink.ID()+partialSuffix, stateFile), os.O_WRONLY, 0); err != nil {
		return nil, errors.Join(err, sink.Cancel(), f.removePartial(sink.ID()))
	}
	return sealing, nil
}

// removePartial removes the directory of an unfinished snapshot. Raft leaves that directory behind if a write fails.
func (f *snapshotFiles) removePartial(id string) error {
	return os.RemoveAll(f.path(id+partialSuffix, ""))
}

// sealingSink wraps raft's sink for a snapshot. If the snapshot is completed, sealingSink writes its checksum. If the snapshot fails,
// sealingSink removes its files.
type sealingSink struct {
	raft.SnapshotSink
	files *snapshotFiles
	// state is a second handle to stateFile, which the method discard uses to truncate the file.
	state *os.File
}

// Cancel implements raft.SnapshotSink.
func (s *sealingSink) Cancel() error {
	defer s.state.Close()
	if err := s.SnapshotSink.Cancel(); err != nil {
		return errors.Join(err, s.discard())
	}
	return nil
}

// discard releases the disk space of a failed snapshot. After a failed write, raft leaves stateFile open until the garbage collector closes
// the file. Removing an open file frees no space, so discard first truncates the file.
func (s *sealingSink) discard() (err error) {
	// Don't truncate a snapshot that already has its final name: it is complete, and only the last sync has failed.
	if _, missing := os.Lstat(s.files.path(s.ID(), "")); errors.Is(missing, os.ErrNotExist) {
		err = s.state.Truncate(0)
	}
	return errors.Join(err, s.files.removePartial(s.ID()))
}

// Close implements raft.SnapshotSink.
func (s *sealingSink) Close() error {
	defer s.state.Close()
	if err := s.SnapshotSink.Close(); err != nil {
		return errors.Join(err, s.discard())
	}
	return errors.Join(s.files.removeOld(s.ID()), s.files.seal(s.ID()))
}

// removeOld removes old snapshots. It keeps the retainSnapshots snapshots with the highest log positions. It also keeps the snapshot with the
// given id, which was just written. This new snapshot does not always have one of the highest positions, because the node may have received
// later snapshots and failed to restore them.
func (f *snapshotFiles) removeOld(written string) error {
	snapshots, err := f.SnapshotStore.List()
	for i, snapshot := range snapshots {
		if i >= retainSnapshots && snapshot.ID != written {
			// Rename the snapshot first, so that an interrupted removal is not mistaken for damage.
			if os.Rename(f.path(snapshot.ID, ""), f.path(snapshot.ID+partialSuffix, "")) != nil {
				err = errors.Join(err, os.RemoveAll(f.path(snapshot.ID, "")))
			}
			err = errors.Join(err, f.removePartial(snapshot.ID))
		}
	}
	return err
}

// removePartialSnapshots removes snapshots that a crash has interrupted. Raft ignores them
// and never removes them.
func removePartialSnapshots(dir string) error {
	dir = filepath.Join(dir, snapshotFolder)
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), partialSuffix) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}
