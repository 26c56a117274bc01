package recovery

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/datadir"
)

// immutable lists the extensions of large files that never change once they are written: the state's table files and Raft's snapshots.
var immutable = []string{".sst", ".blob", ".bin"}

// copyTree makes a working copy of a directory. It creates symbolic links to the immutable files instead of copying them. It does
// nothing if the directory is missing. It follows symbolic links, and refuses one that leads back to the directory's parents.
func copyTree(from, to string, parents ...fs.FileInfo) error {
	self, err := os.Stat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(parents, func(parent fs.FileInfo) bool { return os.SameFile(parent, self) }) {
		return fmt.Errorf("%s leads back to a directory above it: remove the symbolic link that makes this loop", from)
	}
	parents = append(slices.Clip(parents), self)
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for _, entry := range entries {
		source, target := filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())
		info, err := os.Stat(source)
		switch {
		case err != nil:
		case entry.Name() == datadir.LostAndFound:
		case info.IsDir():
			err = copyTree(source, target, parents...)
		case slices.Contains(immutable, filepath.Ext(source)):
			err = os.Symlink(source, target)
		case info.Mode().IsRegular():
			err = copyFile(source, target)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// originalError is an error about a working copy. Its text names the original files, which the operator must repair.
type originalError struct {
	error
	copied, original string
}

// Error implements error.
func (e *originalError) Error() string {
	return strings.ReplaceAll(e.error.Error(), e.copied, e.original)
}

// Unwrap returns the cause.
func (e *originalError) Unwrap() error { return e.error }
