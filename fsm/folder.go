package fsm

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// The machine's directory contains:
//
//	LOCK          held while a machine is open
//	FORMAT        the version of this layout
//	CURRENT       the name of the active state directory
//	state-000001/ a database; there is a second one only while a restore builds it
const (
	lockFile    = "LOCK"
	formatFile  = "FORMAT"
	currentFile = "CURRENT"
	statePrefix = "state-"

	formatMagic = "floeberg state "
)

// FolderFormat is the newest layout of the machine's directory that this binary supports.
const FolderFormat = 1

// folder is the machine's directory on disk.
type folder struct {
	fs   vfs.FS
	dir  string
	lock io.Closer
}

func (f *folder) path(name string) string { return f.fs.PathJoin(f.dir, name) }

// openFolder locks the machine's directory, checks its format and removes leftovers of an interrupted restore. It also returns the name of the
// active state directory.
func openFolder(fs vfs.FS, dir string) (_ *folder, current string, err error) {
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		return nil, "", fmt.Errorf("fsm: create data directory: %w", err)
	}
	f := &folder{fs: fs, dir: dir}
	f.lock, err = fs.Lock(f.path(lockFile))
	if err != nil {
		return nil, "", fmt.Errorf("fsm: data directory %s is in use: %w", dir, err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.close())
		}
	}()
	if err := f.checkFormat(); err != nil {
		return nil, "", err
	}
	current, err = f.readCurrent()
	if err != nil {
		return nil, "", err
	}
	if err := f.removeLeftovers(current); err != nil {
		return nil, "", err
	}
	return f, current, f.ensure(current)
}

// ensure creates a state directory if necessary. It also syncs the two directories above the state directory, because the storage engine does
// not sync them.
func (f *folder) ensure(name string) error {
	if err := f.fs.MkdirAll(f.path(name), 0o700); err != nil {
		return fmt.Errorf("fsm: create %s: %w", f.path(name), err)
	}
	if err := f.sync(f.dir); err != nil {
		return err
	}
	return f.sync(f.fs.PathDir(f.dir))
}

func (f *folder) close() error {
	if err := f.lock.Close(); err != nil {
		return fmt.Errorf("fsm: unlock data directory: %w", err)
	}
	return nil
}

func (f *folder) checkFormat() error {
	text, err := f.read(formatFile)
	if errors.Is(err, os.ErrNotExist) {
		return f.replace(formatFile, formatMagic+strconv.Itoa(FolderFormat)+"\n")
	}
	if err != nil {
		return err
	}
	number, ok := strings.CutPrefix(strings.TrimSpace(text), formatMagic)
	format, err := strconv.Atoi(number)
	if !ok || err != nil || format < 1 {
		return fmt.Errorf("%w: %s has no valid format number; %s", ErrCorrupt, f.path(formatFile), rebuildHint(f.dir))
	}
	if format > FolderFormat {
		return fmt.Errorf("%w: data directory %s has format %d, this binary supports formats up to %d",
			ErrNewerFormat, f.dir, format, FolderFormat)
	}
	return nil
}

// readCurrent returns the name of the active state directory. On a new node it writes CURRENT before the first state
// directory is created. So a state directory without CURRENT always means damage, and is never mistaken for a new node.
func (f *folder) readCurrent() (string, error) {
	text, err := f.read(currentFile)
	if errors.Is(err, os.ErrNotExist) {
		states, err := f.states()
		if err != nil {
			return "", err
		}
		if len(states) > 0 {
			return "", fmt.Errorf("%w: %s is missing although %s exists: restore the file, or %s",
				ErrCorrupt, f.path(currentFile), f.path(states[0]), rebuildHint(f.dir))
		}
		first := stateName(1)
		return first, f.replace(currentFile, first+"\n")
	}
	if err != nil {
		return "", err
	}
	name := strings.TrimSpace(text)
	if _, ok := stateNumber(name); !ok {
		return "", fmt.Errorf("%w: %s does not name a state directory; %s", ErrCorrupt, f.path(currentFile), rebuildHint(f.dir))
	}
	return name, nil
}

// setCurrent switches CURRENT to another state directory, atomically and durably.
func (f *folder) setCurrent(name string) error {
	return f.replace(currentFile, name+"\n")
}

// newState creates a new state directory and returns its name. The number in the name is one higher than the number of the current state
// directory.
func (f *folder) newState(current string) (string, error) {
	number, ok := stateNumber(current)
	if !ok {
		return "", fmt.Errorf("%w: %q is not a state directory", ErrCorrupt, current)
	}
	name := stateName(number + 1)
	if err := f.remove(name); err != nil {
		return "", err
	}
	return name, f.ensure(name)
}

func (f *folder) removeLeftovers(current string) error {
	states, err := f.states()
	if err != nil {
		return err
	}
	for _, name := range states {
		if name == current {
			continue
		}
		if err := f.remove(name); err != nil {
			return err
		}
	}
	return nil
}

func (f *folder) remove(name string) error {
	if err := f.fs.RemoveAll(f.path(name)); err != nil {
		return fmt.Errorf("fsm: remove %s: %w", f.path(name), err)
	}
	return nil
}

func (f *folder) states() ([]string, error) {
	names, err := f.fs.List(f.dir)
	if err != nil {
		return nil, fmt.Errorf("fsm: list %s: %w", f.dir, err)
	}
	var states []string
	for _, name := range names {
		if _, ok := stateNumber(name); ok {
			states = append(states, name)
		}
	}
	return states, nil
}

func stateName(number uint64) string { return fmt.Sprintf("%s%06d", statePrefix, number) }

func stateNumber(name string) (uint64, bool) {
	digits, ok := strings.CutPrefix(name, statePrefix)
	if !ok {
		return 0, false
	}
	number, err := strconv.ParseUint(digits, 10, 64)
	return number, err == nil && stateName(number) == name
}

func (f *folder) read(name string) (string, error) {
	file, err := f.fs.Open(f.path(name))
	if err != nil {
		return "", fmt.Errorf("fsm: open %s: %w", f.path(name), err)
	}
	const enough = 1 << 10
	data, err := io.ReadAll(io.LimitReader(file, enough))
	if err := errors.Join(err, file.Close()); err != nil {
		return "", fmt.Errorf("fsm: read %s: %w", f.path(name), err)
	}
	return string(data), nil
}

// replace writes a small file so that after a power loss it has either the old or the new content.
func (f *folder) replace(name, text string) error {
	temp := f.path(name + ".tmp")
	file, err := f.fs.Create(temp, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("fsm: write %s: %w", temp, err)
	}
	_, err = io.WriteString(file, text)
	if err == nil {
		err = file.Sync()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("fsm: write %s: %w", temp, err)
	}
	if err := f.fs.Rename(temp, f.path(name)); err != nil {
		return fmt.Errorf("fsm: replace %s: %w", f.path(name), err)
	}
	return f.sync(f.dir)
}

func (f *folder) sync(path string) error {
	dir, err := f.fs.OpenDir(path)
	if err != nil {
		return fmt.Errorf("fsm: open %s: %w", path, err)
	}
	err = dir.Sync()
	if err := errors.Join(err, dir.Close()); err != nil {
		return fmt.Errorf("fsm: sync %s: %w", path, err)
	}
	return nil
}
