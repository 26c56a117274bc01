// Package datadir manages a node's data directory: its lock, its format, its owner and its reset.
package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// The contents of a data directory.
const (
	// Raft holds the Raft log and its snapshots.
	Raft = "raft"
	// State holds the replicated state.
	State = "state"
	// Scratch holds temporary files of the running process.
	Scratch = "scratch"
	// AdminKey is the file of the first admin key, if this node created it.
	AdminKey = "admin.key"
	// SeenKeys lists the ids of the bootstrap keys with which this node has run.
	SeenKeys = "bootstrap-key-ids"
	// ProviderKeys caches the public keys of the identity providers. It belongs to no cluster, so a reset leaves it.
	ProviderKeys = "provider-keys.json"
	// PendingSuffix ends the name of a file whose content is not in force yet.
	PendingSuffix = ".pending"
	// Recovering holds the new log and state while a recovery writes them.
	Recovering = "recovering"
	// RecoveryPrefix begins the name of a directory with the log and the state from before a recovery.
	RecoveryPrefix = "before-recovery-"
	// LostAndFound is the directory that a new ext4 volume has.
	LostAndFound = "lost+found"

	// settingsCopy is the copy of the cluster settings, which an installation writes before the first start.
	settingsCopy = "settings/current.json"

	lockFile   = "lock"
	nodeIDFile = "node-id"
)

var (
	// ErrInUse is returned if another process uses the data directory.
	ErrInUse = errors.New("the data directory is in use by another process")
	// ErrOtherNode is returned if the data directory belongs to another node.
	ErrOtherNode = errors.New("the data directory belongs to another node")
)

// Dir is a data directory that this process has locked.
type Dir struct {
	path string
	lock *os.File // nil if the directory is only read and has no lock file
}

// Open locks a data directory until Close and checks its format. It creates the directory if it is missing and removes
// other users' access to it. version is the binary's version.
func Open(path, version string) (*Dir, error) {
	if err := create(path); err != nil {
		return nil, fmt.Errorf("data-dir: creating the directory: %w; create it, or choose another with --data-dir", err)
	}
	if err := CheckUser(path); err != nil {
		return nil, fmt.Errorf("data-dir: %w", err)
	}
	if err := restrict(path); err != nil {
		return nil, fmt.Errorf("data-dir: %w", err)
	}
	d, err := lockFolder(path)
	if err != nil {
		return nil, err
	}
	if err := CheckReset(path); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	if err := d.updateFormat(version); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func lockFolder(path string) (*Dir, error) {
	file, err := os.OpenFile(filepath.Join(path, lockFile), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("data-dir: %w", err)
	}
	if err := lock(file, exclusive); err != nil {
		return nil, lockError(err, file, path)
	}
	// Write the process id only so that lockError can show it. The lock does not depend on the file's content: the kernel holds the
	// lock, and releases it when the process ends.
	if err := file.Truncate(0); err == nil {
		_, err = fmt.Fprintf(file, "%d\n", os.Getpid())
		if err != nil {
			return nil, errors.Join(fmt.Errorf("data-dir: %w", err), file.Close())
		}
	}
	return &Dir{path: path, lock: file}, nil
}

// lockError explains why a directory can't be locked, and closes its lock file.
func lockError(err error, file *os.File, path string) error {
	err = fmt.Errorf("data-dir: %w%s: %s; stop that process, or choose another directory with --data-dir", err, lockHolder(file), path)
	return errors.Join(err, file.Close())
}

// OpenToRead is Open for a caller that only reads. It changes nothing in the directory, which may be read-only or
// another user's. No node starts in the directory until Close.
func OpenToRead(path, version string) (*Dir, error) {
	file, err := os.Open(filepath.Join(path, lockFile))
	if err == nil {
		if err := lock(file, shared); err != nil {
			return nil, lockError(err, file, path)
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("data-dir: %w", err)
	}
	d := &Dir{path: path, lock: file}
	if err := checkFormat(path, version); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func create(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}
	return disk.SyncParent(path)
}

// restrict removes other users' access to the directory, which holds hashes of keys and all metadata. It refuses a
// directory that contains only unrelated files, because restricting /tmp or a home directory by mistake would lock its
// users out.
func restrict(path string) error {
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() == 0o700 {
		return err
	}
	names, err := namesIn(path)
	if err != nil {
		return err
	}
	if isForeign(names, lockFile, formatFile, Raft, State, AdminKey, AdminKey+PendingSuffix) {
		return fmt.Errorf("%s is open to other users and holds files that are not floeberg's; "+
			"choose an empty directory, or restrict this one with chmod 700", path)
	}
	if err := os.Chmod(path, 0o700); err != nil {
		return fmt.Errorf("removing other users' access to the directory: %w", err)
	}
	return nil
}

// namesIn returns the sorted names in a directory.
func namesIn(path string) ([]string, error) {
	entries, err := os.ReadDir(path)
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	return names, err
}

// isForeign reports whether a directory holds only unrelated files. It looks in the listing "names" for any of the names in "ours", which
// identify a data directory. An empty directory is not foreign. The lost+found directory of a new volume is ignored.
func isForeign(names []string, ours ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return name != LostAndFound }) &&
		!slices.ContainsFunc(names, func(name string) bool { return slices.Contains(ours, name) })
}

// lockHolder returns the process that holds the lock, for an error message.
func lockHolder(file *os.File) string {
	var pid int
	if _, err := fmt.Fscan(file, &pid); err != nil {
		return ""
	}
	return fmt.Sprintf(" (pid %d)", pid)
}

// Path returns the path of the directory.
func (d *Dir) Path() string { return d.path }

// Join returns the path of a file in the directory.
func (d *Dir) Join(name string) string { return filepath.Join(d.path, name) }

// NewName returns an unused path in the directory. The file name is prefix followed by a UTC timestamp.
func (d *Dir) NewName(prefix string, now time.Time) string {
	for ; ; now = now.Add(time.Second) {
		if path := d.Join(prefix + now.UTC().Format("20060102T150405Z")); !exists(path) {
			return path
		}
	}
}

// IsNew reports whether no node has stored anything in the directory yet.
func (d *Dir) IsNew() (bool, error) {
	for _, name := range []string{Raft, State} {
		if _, err := os.Lstat(d.Join(name)); !errors.Is(err, fs.ErrNotExist) {
			return false, err
		}
	}
	return true, nil
}

// Close unlocks the directory.
func (d *Dir) Close() error {
	if d.lock == nil {
		return nil
	}
	return d.lock.Close()
}

// Claim records the node that owns the directory. It returns ErrOtherNode if another node already owns the directory, because a Raft
// log and a vote are valid only for the node id under which they were written.
func (d *Dir) Claim(nodeID string) error {
	owner, err := d.Owner()
	if err != nil {
		return err
	}
	if owner == nodeID {
		return nil
	}
	if owner != "" {
		return fmt.Errorf("node-id: %w: %s belongs to %q, not to %q; if the node was started before it was configured and has no tables, "+
			"move that directory away; otherwise correct --node-id or --data-dir",
			ErrOtherNode, d.path, owner, nodeID)
	}
	if err := disk.Replace(d.Join(nodeIDFile), nodeID+"\n"); err != nil {
		return fmt.Errorf("data-dir: recording the directory's node: %w", err)
	}
	return nil
}

// Owner returns the id of the node that owns the directory, or "" if no node has claimed it.
func (d *Dir) Owner() (string, error) { return OwnerOf(d.path) }

// OwnerOf returns the id of the node that owns the directory at path, or "" if there is none. It needs no lock.
func OwnerOf(path string) (string, error) {
	file := filepath.Join(path, nodeIDFile)
	raw, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	owner, complete := strings.CutSuffix(string(raw), "\n")
	if !complete && owner != "" {
		return "", fmt.Errorf("data-dir: damaged file %s: its end is missing; remove it, and give the --node-id that this node had", file)
	}
	return owner, nil
}
