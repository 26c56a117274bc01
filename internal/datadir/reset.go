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

const (
	// A reset moves the data into resetFolder, and then renames that directory to a name that begins with resetPrefix.
	resetFolder = "resetting"
	resetPrefix = "before-reset-"
	// NoBootstrap is the name of a marker file that prevents the node from bootstrapping a cluster.
	NoBootstrap     = "no-bootstrap"
	noBootstrapText = "This directory was reset, so its node only joins a cluster. See floeberg cluster reset --help.\n"
)

// ErrNoDataFolder is returned if a folder is not the data folder of a node.
var ErrNoDataFolder = errors.New("not the data directory of a node")

// Reset resets a data directory. It holds the directory's lock until Close.
type Reset struct{ dir *Dir }

// OpenReset locks a data directory for a reset. It accepts a directory with damaged contents. version is the binary's version.
func OpenReset(path, version string) (*Reset, error) {
	if err := CheckUser(path); err != nil {
		return nil, fmt.Errorf("data-dir: %w", err)
	}
	names, err := namesIn(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("data-dir: %w: %s does not exist", ErrNoDataFolder, path)
	}
	if err != nil {
		return nil, fmt.Errorf("data-dir: %w", err)
	}
	// Other software may also have a directory named "state", so that name does not identify a data directory.
	if isForeign(names, lockFile, formatFile, nodeIDFile, Raft, resetFolder) && !exists(filepath.Join(path, settingsCopy)) {
		return nil, fmt.Errorf("data-dir: %w: %s has only files that are not floeberg's", ErrNoDataFolder, path)
	}
	d, err := lockFolder(path)
	if err != nil {
		return nil, err
	}
	// Refuse a newer format, because it may store data under names that this reset would not move.
	if err := checkFormat(path, version); errors.Is(err, ErrNewerFormat) {
		return nil, errors.Join(err, d.Close())
	}
	return &Reset{d}, nil
}

// Close unlocks the folder.
func (r *Reset) Close() error { return r.dir.Close() }

// Run moves the node's data into a new subdirectory of the data directory. It returns the subdirectory's path, or "" if
// there was no data. Other files remain in place, such as the audit log, the gossip keys, the copy of the cluster
// settings and a warehouse. Unless mayBootstrap is set, the node can only join an existing cluster afterwards. After an
// interruption, Open refuses the directory until another Run has completed.
func (r *Reset) Run(mayBootstrap bool, now time.Time) (kept string, err error) {
	marker := r.dir.Join(NoBootstrap)
	if err := disk.Write(marker, noBootstrapText); err != nil {
		return "", fmt.Errorf("data-dir: %w; nothing was moved", err)
	}
	if kept, err = r.move(mayBootstrap, now); err == nil && mayBootstrap {
		err = errors.Join(os.Remove(marker), disk.SyncParent(marker))
	}
	if err != nil {
		return "", fmt.Errorf("data-dir: %w; nothing was deleted: remove the cause, and run the command again", err)
	}
	return kept, nil
}

func (r *Reset) move(mayBootstrap bool, now time.Time) (kept string, _ error) {
	present, err := namesIn(r.dir.path)
	if err != nil {
		return "", err
	}
	// Move the Raft log first. If the reset is then interrupted, the state has no log, so even an older binary refuses to start.
	names := []string{Raft, State, Recovering, nodeIDFile, formatFile, SeenKeys, AdminKey + PendingSuffix}
	if mayBootstrap {
		names = append(names, AdminKey) // a new cluster would overwrite the old admin key
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(present, name) })
	for _, name := range present {
		if strings.HasPrefix(name, RecoveryPrefix) {
			names = append(names, name)
		}
	}
	if len(names) == 0 && !slices.Contains(present, resetFolder) {
		return "", nil
	}
	collected := r.dir.Join(resetFolder)
	// If an earlier reset was interrupted, an older binary may have created new files since. Finish the earlier reset first. Otherwise the new
	// files would overwrite the files that the earlier reset has already moved.
	if slices.ContainsFunc(names, func(name string) bool { return exists(filepath.Join(collected, name)) }) {
		if _, err := r.finish(now); err != nil {
			return "", err
		}
	}
	if err := create(collected); err != nil {
		return "", err
	}
	for _, name := range names {
		if err := errors.Join(disk.Rename(r.dir.Join(name), filepath.Join(collected, name)), disk.SyncParent(collected)); err != nil {
			_ = os.Remove(collected) // succeeds only if nothing was moved, and the node then starts as before
			return "", err
		}
	}
	return r.finish(now)
}

// finish renames resetFolder to a unique name and returns the new path.
func (r *Reset) finish(now time.Time) (kept string, _ error) {
	kept = r.dir.NewName(resetPrefix, now)
	return kept, disk.Rename(r.dir.Join(resetFolder), kept)
}

// LastReset returns the folder with the data that the last reset has moved aside, or "" if there is none.
func LastReset(path string) string {
	names, _ := namesIn(path)
	for _, name := range slices.Backward(names) {
		if strings.HasPrefix(name, resetPrefix) {
			return filepath.Join(path, name)
		}
	}
	return ""
}

// CheckReset returns an error if a reset of the folder was interrupted.
func CheckReset(path string) error {
	if exists(filepath.Join(path, resetFolder)) {
		return fmt.Errorf("data-dir: a reset of the directory was interrupted; complete it with floeberg cluster reset --data-dir %s", path)
	}
	return nil
}

// MayBootstrap reports whether the node may bootstrap a cluster. A reset normally forbids this, because the node would
// create a second cluster beside its old one.
func (d *Dir) MayBootstrap() bool { return !exists(d.Join(NoBootstrap)) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
