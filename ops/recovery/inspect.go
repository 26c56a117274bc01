package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/datadir"
)

// FolderInfo describes the data directory of a stopped node.
type FolderInfo struct {
	DataDir string `json:"data_dir"`
	// NodeID is empty if no node has claimed the directory.
	NodeID    string `json:"node_id"`
	ClusterID string `json:"cluster_id"`
	// CommandVersion is the cluster's command version, as last known to this node.
	CommandVersion uint32 `json:"command_version"`
	Term           uint64 `json:"term"`
	// LastTerm and LastIndex are those of the last log entry.
	LastTerm      uint64 `json:"last_term"`
	LastIndex     uint64 `json:"last_index"`
	SnapshotIndex uint64 `json:"snapshot_index"`
	// AppliedIndex is the last entry that was applied. A quorum had stored all entries up to this index.
	AppliedIndex uint64 `json:"applied_index"`
	// LastChange is the replicated time of the last entry, or nil if it is unknown.
	LastChange *time.Time `json:"last_change"`
	Members    []Peer     `json:"members"`
}

// Compare compares two logs by last term and then by last index. The result is positive if f has the more up-to-date log, and
// negative if the parameter other has it.
func (f *FolderInfo) Compare(other *FolderInfo) int {
	return cmp.Or(cmp.Compare(f.LastTerm, other.LastTerm), cmp.Compare(f.LastIndex, other.LastIndex))
}

// member looks up a node in the newest Raft configuration stored in the directory.
func (f *FolderInfo) member(id string) (Peer, bool) {
	for _, m := range f.Members {
		if m.ID == id {
			return m, true
		}
	}
	return Peer{}, false
}

// ErrOtherCluster is returned if directories belong to different clusters.
var ErrOtherCluster = errors.New("the directories belong to different clusters")

// Inspect describes the data directories of stopped nodes. The result best is the directory with the most up-to-date log. If the directories
// belong to different clusters, Inspect returns ErrOtherCluster. It does not change the directories.
func Inspect(dirs []string, version string, logger *slog.Logger) (all []*FolderInfo, best *FolderInfo, err error) {
	for _, dir := range dirs {
		f, err := inspectDirectory(dir, version, logger)
		if err != nil {
			return nil, nil, err
		}
		if best != nil && f.ClusterID != "" && best.ClusterID != "" && f.ClusterID != best.ClusterID {
			return nil, nil, fmt.Errorf("data-dir: %w: %s is of cluster %s, %s of %s", ErrOtherCluster, best.DataDir, best.ClusterID, f.DataDir, f.ClusterID)
		}
		if best == nil || f.Compare(best) > 0 {
			best = f
		}
		all = append(all, f)
	}
	return all, best, nil
}

// inspectDirectory describes one data directory. It works on a temporary copy, because opening the log and the state
// modifies their files.
func inspectDirectory(dir, version string, logger *slog.Logger) (_ *FolderInfo, err error) {
	if dir, err = findFolder(dir); err != nil {
		return nil, err
	}
	d, err := datadir.OpenToRead(dir, version)
	if err != nil {
		return nil, err
	}
	copied, err := os.MkdirTemp("", "floeberg-survey-")
	f := &folder{Dir: d}
	defer func() { err = errors.Join(err, f.closeAll(), os.RemoveAll(copied)) }()
	for _, name := range []string{datadir.Raft, datadir.State} {
		if err == nil {
			err = copyTree(d.Join(name), filepath.Join(copied, name))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("data-dir: copying the log of %s to %s: %w; if that directory is full or read-only, name another in TMPDIR", dir, os.TempDir(), err)
	}
	// Discard the libraries' log, which would report repairs that affect only the copy.
	lost, err := f.openData(copied, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, &originalError{err, copied, dir}
	}
	if f.stopped != nil {
		logger.Warn("a recovery refuses this data directory", "data_dir", dir, "error", &originalError{f.stopped, copied, dir})
	} else if lost != nil {
		logger.Warn(lostWarning, "data_dir", dir, "error", &originalError{lost, copied, dir})
	}
	info, err := f.info()
	if err != nil {
		return nil, &originalError{err, copied, dir}
	}
	return info, nil
}

// folder is the open data directory of a stopped node.
type folder struct {
	*datadir.Dir
	raft    *cluster.RaftFiles
	machine *fsm.Machine
	// stopped is set if the node was stopped permanently, and holds the reason.
	stopped error
}

const lostWarning = "the data directory has lost data, perhaps acknowledged changes; a recovery uses what is left"

// findFolder returns the absolute path of a data directory that has a log.
func findFolder(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	if err := datadir.CheckReset(dir); err != nil {
		return "", err
	}
	if _, err := os.Stat(filepath.Join(dir, datadir.Raft)); errors.Is(err, fs.ErrNotExist) {
		hint := interruptedHint(dir)
		if kept := datadir.LastReset(dir); hint == "" && kept != "" {
			hint = "; a reset has moved the data to " + kept
		}
		return "", fmt.Errorf("data-dir: %w: there is no %s in %s%s", datadir.ErrNoDataFolder, datadir.Raft, dir, hint)
	}
	return dir, nil
}

// openFolder locks a data directory and opens its log and its state. It makes only the changes that starting a node would also make.
func openFolder(dir, version string, logger *slog.Logger) (_ *folder, err error) {
	// datadir.Open would create the directory if the name is misspelled.
	if dir, err = findFolder(dir); err != nil {
		return nil, err
	}
	d, err := datadir.Open(dir, version)
	if err != nil {
		return nil, err
	}
	f := &folder{Dir: d}
	lost, err := f.openData(dir, logger)
	if err != nil {
		return nil, errors.Join(err, f.closeAll())
	}
	if lost != nil {
		logger.Warn(lostWarning, "data_dir", dir, "error", lost)
	}
	return f, nil
}

// openData opens the log and the state in dir, which is the data directory or a copy of it. If data is missing, the result lost
// describes the loss.
func (f *folder) openData(dir string, logger *slog.Logger) (lost, err error) {
	f.machine, err = fsm.Open(fsm.Options{Dir: filepath.Join(dir, datadir.State), Logger: logger, Halt: func(error) {}})
	if err != nil {
		return nil, fmt.Errorf("data-dir: %s: the state can't be opened: %w", dir, err)
	}
	if f.raft, lost, err = cluster.SalvageRaftFiles(filepath.Join(dir, datadir.Raft), f.machine, logger); err != nil {
		return nil, fmt.Errorf("data-dir: %s: %w", dir, err)
	}
	if errors.Is(lost, cluster.ErrStopped) {
		f.stopped = lost
		return nil, nil
	}
	// If a node is started after an interrupted recovery, it creates an empty log. Don't recover from the empty log. The interrupted recovery
	// has moved the original log aside, and that log has entries that are missing from the state.
	_, missing := os.Stat(filepath.Join(f.Join(datadir.Recovering), datadir.Raft))
	if hint := interruptedHint(f.Path()); lost != nil && missing == nil && hint != "" && len(f.raft.Facts().Servers) == 0 {
		return nil, fmt.Errorf("data-dir: %w: %s has no entries, so remove it%s", datadir.ErrNoDataFolder, f.Join(datadir.Raft), hint)
	}
	return lost, nil
}

// closeAll closes the log and the state and unlocks the directory.
func (f *folder) closeAll() error { return errors.Join(f.closeData(), f.Close()) }

// closeData closes the log and the state but keeps the directory locked.
func (f *folder) closeData() error {
	var err error
	if f.machine != nil {
		err = f.machine.Close()
		f.machine = nil
	}
	if f.raft != nil {
		err = errors.Join(err, f.raft.Close())
		f.raft = nil
	}
	return err
}

func (f *folder) info() (*FolderInfo, error) {
	owner, err := f.Owner()
	if err != nil {
		return nil, err
	}
	facts := f.raft.Facts()
	info := &FolderInfo{
		DataDir: f.Path(), NodeID: owner, Term: facts.Term, LastTerm: facts.LastTerm, LastIndex: facts.LastIndex,
		SnapshotIndex: facts.SnapshotIndex, Members: []Peer{},
	}
	info.CommandVersion, _ = f.machine.CommandVersions()
	info.AppliedIndex, _ = f.machine.Applied()
	ms := facts.ChangedMs
	if ms == 0 {
		ms = f.machine.TimeMs()
	}
	if ms > 0 {
		at := time.UnixMilli(int64(ms)).UTC()
		info.LastChange = &at
	}
	for _, s := range facts.Servers {
		info.Members = append(info.Members, Peer{ID: s.ID, Address: s.Address, NonVoter: !s.Voter})
	}
	if info.ClusterID, err = f.raft.ClusterID(f.machine); err != nil {
		return nil, fmt.Errorf("data-dir: %s: %w", f.Path(), err)
	}
	return info, nil
}
