// Package damage damages the data directory of a stopped node, in the ways that disks, file systems and operators do.
package damage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Kind is a way to lose a file or a directory.
type Kind string

// The kinds of damage. All apply to files; Missing, Empty and Older also apply to directories.
const (
	Missing Kind = "missing"
	Empty   Kind = "empty"
	// CutShort keeps the first half of the content.
	CutShort Kind = "cut_short"
	// ZeroedHalf overwrites the second half of the content with zeros. The file size does not change.
	ZeroedHalf Kind = "zeroed_half"
	// ZeroedEnd zeroes the last block of the content, or the last quarter of a smaller file.
	ZeroedEnd Kind = "zeroed_end"
	// Older replaces a file with its version from an older copy of the data directory.
	Older Kind = "older"
)

// Kinds has all kinds.
var Kinds = []Kind{Missing, Empty, CutShort, ZeroedHalf, ZeroedEnd, Older}

// blockBytes is the size of the blocks that a disk loses.
const blockBytes = 4096

// Loss is the loss of one file or directory.
type Loss struct {
	// Path is relative to the data directory; "." means the whole directory.
	Path string
	Kind Kind
}

// String implements fmt.Stringer.
func (l Loss) String() string { return l.Path + " " + string(l.Kind) }

// List returns every Loss that would change the data directory dir, sorted by path. The argument old is the path of an older copy of dir, or "" if
// there is no copy.
func List(dir, old string) (losses []Loss, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		for _, kind := range Kinds {
			l := Loss{path, kind}
			changes, err := l.changes(dir, old)
			if err != nil {
				return err
			}
			if changes {
				losses = append(losses, l)
			}
		}
		return nil
	})
	return losses, err
}

// changes reports whether the loss would change the data directory.
func (l Loss) changes(dir, old string) (bool, error) {
	path := filepath.Join(dir, l.Path)
	if l.Kind == Missing {
		return true, nil
	}
	if l.Kind == Older {
		if old == "" {
			return false, nil
		}
		return differs(filepath.Join(old, l.Path), path)
	}
	if entries, err := os.ReadDir(path); err == nil {
		return l.Kind == Empty && len(entries) > 0, nil
	}
	data, err := os.ReadFile(path)
	return !bytes.Equal(data, l.Kind.remaining(data)), err
}

// differs reports whether the files or directories at two paths have different contents. If the first path does not exist, differs returns
// false.
func differs(old, present string) (bool, error) {
	was, err := read(old)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	is, err := read(present)
	return !bytes.Equal(was, is), err
}

// read returns the names and contents of all files at and below a path.
func read(root string) (all []byte, err error) {
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		all = append(append(all, path[len(root):]...), data...)
		return err
	})
	return all, err
}

// Apply damages a data directory. The loss must come from List for the same directory.
func (l Loss) Apply(dir, old string) error {
	path := filepath.Join(dir, l.Path)
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", l, err)
	case l.Kind == Missing:
		return os.RemoveAll(path)
	case l.Kind == Older:
		return Copy(filepath.Join(old, l.Path), path)
	case info.IsDir():
		return errors.Join(os.RemoveAll(path), os.Mkdir(path, info.Mode().Perm()))
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, l.Kind.remaining(data), 0o600)
}

// remaining returns the content that a file has after the damage.
func (k Kind) remaining(data []byte) []byte {
	content := contentBytes(data)
	keep := content / 2
	switch {
	case k == Empty:
		return nil
	case k == CutShort:
		return data[:keep]
	case k == ZeroedEnd && content > blockBytes:
		keep = (content - 1) / blockBytes * blockBytes
	case k == ZeroedEnd:
		keep = content * 3 / 4
	}
	return append(data[:keep:keep], make([]byte, len(data)-keep)...)
}

// contentBytes returns the size of a file, excluding any run of identical blocks at its end. Such a run is preallocated space.
func contentBytes(data []byte) int {
	end := len(data)
	if end < 2*blockBytes || end%blockBytes != 0 {
		return end
	}
	spare := data[end-blockBytes:]
	if !bytes.Equal(spare, data[end-2*blockBytes:end-blockBytes]) {
		return end
	}
	for end > blockBytes && bytes.Equal(spare, data[end-blockBytes:end]) {
		end -= blockBytes
	}
	return end
}

// Copy replaces a file or directory by a copy of another one, with the same permissions.
func Copy(from, to string) error {
	from = filepath.Clean(from)
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		target := to + path[len(from):]
		if entry.IsDir() {
			return os.MkdirAll(target, info.Mode().Perm())
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(target, data, info.Mode().Perm())
	})
}
