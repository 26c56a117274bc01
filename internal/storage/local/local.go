// Package local stores objects as files in a local or mounted directory. Writes are durable, and no path or symbolic link
// leads out of the directory.
package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Permissions of new files and directories, before the process's umask is applied. They are deliberately wide, because engines that
// run as other users write their data into the same directories. The operator can restrict that access with the umask.
const (
	folderMode = 0o777
	fileMode   = 0o666
	// privateMode masks the modes above if Config.Private is set.
	privateMode = 0o700
)

// Backend keeps objects in files below one root directory.
//
// Each call opens the root anew, so that it sees a file system that was mounted again or a directory that was replaced. All names
// are resolved beneath the root. A symbolic link that leads outside the root is refused, even if somebody creates the link between
// the check of a path and its use.
type Backend struct {
	root    string // canonical location
	path    string // of the root directory
	mask    fs.FileMode
	inPlace bool // see Config
	noLinks bool // see Config
	runner  *storage.Runner

	// durable holds the directories whose entries in their parent directories are known to be on disk.
	durableMu sync.Mutex
	durable   map[string]struct{}
	syncs     folderSyncs
}

// maxDurable limits the size of Backend.durable. Forgetting a directory only costs extra syncs.
const maxDurable = 4096

// Open opens the directory at a canonical location, and creates it if it does not exist.
func Open(root string, cfg storage.Config) (*Backend, error) {
	s := &Backend{
		root:    root,
		path:    storepath.FilePath(root),
		mask:    fs.ModePerm,
		inPlace: cfg.InPlace,
		noLinks: cfg.NoLinks,
		runner:  storage.NewRunner(cfg),
		durable: make(map[string]struct{}),
		syncs:   folderSyncs{folders: make(map[inode]*folderSync)},
	}
	if cfg.Private {
		s.mask = privateMode
	}
	if err := s.makeRoot(s.path); err != nil {
		return nil, fmt.Errorf("%w: directory of %q: %w", storage.ErrConfig, root, err)
	}
	return s, nil
}

// makeRoot creates the root directory and its parents, and makes them durable.
func (s *Backend) makeRoot(at string) error {
	info, err := os.Stat(at)
	switch {
	case err == nil && !info.IsDir():
		return &fs.PathError{Op: "open", Path: at, Err: syscall.ENOTDIR}
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	parent := filepath.Dir(at)
	if err := s.makeRoot(parent); err != nil {
		return err
	}
	if err := os.Mkdir(at, folderMode&s.mask); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	f, err := os.Open(parent)
	if err != nil {
		return err
	}
	return s.syncs.close(folder{f})
}

// inRoot opens the store's root and calls the given function once. It passes the open root and the location's path relative to the root.
func inRoot[T any](ctx context.Context, s *Backend, location string, size int64, attempt func(*os.Root, string, *storage.Budget) (T, error)) (T, error) {
	open := func() (*os.Root, error) {
		root, err := os.OpenRoot(s.path)
		if err != nil {
			return nil, rootFailure(err)
		}
		return root, nil
	}
	return inOpened(ctx, s, location, size, open, attempt)
}

// inFolder is like inRoot, but makes fewer system calls. It serves the operations that every commit needs.
func inFolder[T any](ctx context.Context, s *Backend, location string, size int64, attempt func(rootFolder, string, *storage.Budget) (T, error)) (T, error) {
	return inOpened(ctx, s, location, size, s.openRoot, attempt)
}

func inOpened[R io.Closer, T any](
	ctx context.Context, s *Backend, location string, size int64, open func() (R, error), attempt func(R, string, *storage.Budget) (T, error),
) (T, error) {
	name := s.relativePath(location)
	return storage.Run(ctx, s.runner, size, func(_ context.Context, b *storage.Budget) (T, error) {
		root, err := open()
		if err != nil {
			var zero T
			return zero, err
		}
		defer root.Close()
		value, err := attempt(root, name, b)
		return value, classifyFile(err)
	})
}

// relativePath returns the path of a location relative to the root.
func (s *Backend) relativePath(location string) string {
	if location == s.root {
		return "."
	}
	return strings.TrimPrefix(location, strings.TrimSuffix(s.root, "/")+"/")
}

// Put implements storage.Backend.
func (s *Backend) Put(ctx context.Context, location string, body ...[]byte) error {
	size := int64(0)
	for _, piece := range body {
		size += int64(len(piece))
	}
	_, err := inFolder(ctx, s, location, size, func(root rootFolder, name string, _ *storage.Budget) (struct{}, error) {
		return struct{}{}, despiteRemoval(func() error { return s.write(root, name, body) })
	})
	return folderRemoved(err)
}

// Get implements storage.Backend.
func (s *Backend) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	return inFolder(ctx, s, location, 0, func(root rootFolder, name string, b *storage.Budget) ([]byte, error) {
		f, info, err := s.openFile(root, name)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		b.Extend(info.Size())
		return storage.ReadAtMost(f, info.Size(), maxBytes)
	})
}

// openFile opens a regular file for reading.
func (s *Backend) openFile(root rootFolder, name string) (*os.File, fs.FileInfo, error) {
	open := root.open
	if s.noLinks {
		open = folder(root).openWithoutLinks
	}
	// Without O_NONBLOCK, opening a named pipe would wait for a writer forever.
	f, err := open(name, unix.O_RDONLY|unix.O_NONBLOCK)
	if err != nil {
		return nil, nil, notFoundBelowFile(err)
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = storage.ErrNotFound
	}
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}

// Exists implements storage.Backend.
func (s *Backend) Exists(ctx context.Context, location string) (bool, error) {
	found, err := inRoot(ctx, s, location, 0, func(root *os.Root, name string, _ *storage.Budget) (bool, error) {
		info, err := root.Stat(name)
		return err == nil && info.Mode().IsRegular(), notFoundBelowFile(err)
	})
	if errors.Is(err, storage.ErrNotFound) {
		return false, nil
	}
	return found, err
}

// Remove implements storage.Backend.
func (s *Backend) Remove(ctx context.Context, location string) error {
	_, err := inFolder(ctx, s, location, 0, func(root rootFolder, name string, _ *storage.Budget) (struct{}, error) {
		return struct{}{}, removeFile(root, name)
	})
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	}
	return err
}

// removeFile removes one file. It returns ErrNotFound if name is missing or is a directory. It never removes a directory, because
// even an empty one may be in use.
func removeFile(root rootFolder, name string) error {
	f, err := root.folder(path.Dir(name))
	if err != nil {
		return notFoundBelowFile(err)
	}
	defer f.Close()
	// No sync: if a power loss brings the file back, it is only an orphan.
	err = f.remove(path.Base(name))
	if errors.Is(err, unix.EISDIR) {
		return storage.ErrNotFound
	}
	return err
}

// filesAtOnce is how many files one attempt removes.
const filesAtOnce = 128

// RemoveMany implements storage.Backend.
func (s *Backend) RemoveMany(ctx context.Context, locations []string) error {
	for chunk := range slices.Chunk(locations, filesAtOnce) {
		names := make([]string, len(chunk))
		for i, location := range chunk {
			names[i] = s.relativePath(location)
		}
		_, err := inFolder(ctx, s, s.root, 0, func(root rootFolder, _ string, b *storage.Budget) (struct{}, error) {
			for _, name := range names {
				if err := classifyFile(removeFile(root, name)); err != nil && !errors.Is(err, storage.ErrNotFound) {
					return struct{}{}, fmt.Errorf("%q: %w", name, err)
				}
				b.Extend(0) // Each file gets the time of a single removal.
			}
			return struct{}{}, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// EnsureFolder implements storage.Backend.
func (s *Backend) EnsureFolder(ctx context.Context, location string) error {
	_, err := inFolder(ctx, s, location, 0, func(root rootFolder, name string, _ *storage.Budget) (struct{}, error) {
		return struct{}{}, despiteRemoval(func() error {
			f, err := s.openFolder(root, name)
			if err != nil {
				return err
			}
			defer f.Close()
			return s.syncParents(root, name)
		})
	})
	return folderRemoved(err)
}

// List reads one directory at a time. Each read has its own timeout, so a slow consumer does not make the listing fail.
func (s *Backend) List(ctx context.Context, location string) iter.Seq2[storage.Object, error] {
	return func(yield func(storage.Object, error) bool) {
		base := strings.TrimSuffix(s.root, "/") + "/"
		open := []string{location}
		for len(open) > 0 {
			folder := open[len(open)-1]
			open = open[:len(open)-1]
			infos, err := inRoot(ctx, s, folder, 0, readFolder)
			if errors.Is(err, storage.ErrNotFound) {
				continue // The folder does not exist or was removed meanwhile.
			}
			if err != nil {
				yield(storage.Object{}, err)
				return
			}
			var below []string
			for _, info := range infos {
				name := base + path.Join(s.relativePath(folder), info.Name())
				switch {
				case info.IsDir():
					below = append(below, name)
				case info.Mode().IsRegular():
					if !yield(storage.Object{Location: name, Size: info.Size(), Modified: info.ModTime()}, nil) {
						return
					}
				}
			}
			slices.Reverse(below)
			open = append(open, below...)
		}
	}
}

// readFolder returns the entries of a folder in the order of their names, without following links. It returns nil if
// name is a file.
func readFolder(root *os.Root, name string, _ *storage.Budget) ([]fs.FileInfo, error) {
	info, err := root.Lstat(name)
	if err != nil {
		return nil, notFoundBelowFile(err)
	}
	if name != "." && !info.IsDir() {
		return nil, nil
	}
	f, err := root.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	entries, err := f.ReadDir(-1)
	if err != nil {
		return nil, err
	}
	infos := make([]fs.FileInfo, 0, len(entries))
	for _, entry := range entries {
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // It was deleted meanwhile.
		}
		if err != nil {
			return nil, err
		}
		infos = append(infos, info)
	}
	slices.SortFunc(infos, func(a, b fs.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return infos, nil
}

// Close implements storage.Backend.
func (s *Backend) Close() error { return nil }

// rootFailure returns the error for a root that can't be opened. The root is not created again, because its file system may have
// been unmounted or replaced, and the new directory would then be on the wrong disk.
func rootFailure(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return &storage.Failure{Kind: storage.ErrDenied, Cause: err}
	}
	return &storage.Failure{Kind: storage.ErrUnavailable, Cause: fmt.Errorf("the warehouse's directory can't be opened: %w", err)}
}

// notFoundBelowFile turns the error for a path that leads through a file into ErrNotFound.
func notFoundBelowFile(err error) error {
	if errors.Is(err, syscall.ENOTDIR) {
		return storage.ErrNotFound
	}
	return err
}

// folderRemoved converts ErrNotFound to ErrUnavailable. It is for calls that create a file or directory, where ErrNotFound can
// only mean that a parent directory was removed between two steps.
func folderRemoved(err error) error {
	if errors.Is(err, storage.ErrNotFound) {
		return &storage.Failure{Kind: storage.ErrUnavailable, Cause: errors.New("its directory was removed meanwhile")}
	}
	return err
}

// classifyFile converts an error of the file system to an error class of package storage.
func classifyFile(err error) error {
	if err == nil || errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrExists) || errors.Is(err, storage.ErrTooLarge) {
		return err
	}
	var classified *storage.Failure
	var errno syscall.Errno
	switch {
	case errors.As(err, &classified):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return storage.ErrNotFound
	case errors.Is(err, fs.ErrExist):
		return storage.ErrExists
	case !errors.As(err, &errno):
		// os.Root has no sentinel error for a link that leads outside. All its other errors come from the system.
		return &storage.Failure{Kind: storage.ErrOutside, Cause: err}
	case errors.Is(err, fs.ErrPermission), errno == syscall.EROFS, errno == syscall.ELOOP:
		return &storage.Failure{Kind: storage.ErrDenied, Cause: err}
	case errno == syscall.ENOTDIR, errno == syscall.EISDIR:
		return &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("there is a file in place of a directory, or a directory in place of a file: %w", err)}
	case errno == syscall.ENAMETOOLONG:
		return &storage.Failure{Kind: storepath.ErrInvalid, Cause: err}
	case errno == syscall.EFBIG:
		return &storage.Failure{Kind: storage.ErrTooLarge, Cause: err}
	default:
		return &storage.Failure{Kind: storage.ErrUnavailable, Cause: err}
	}
}
