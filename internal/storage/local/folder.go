package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/internal/storage"
)

// folder is an open directory. Its methods take the name of a direct entry, without slashes, and follow no symbolic links. So
// they can't reach anything outside the directory.
type folder struct{ *os.File }

// rootFolder is the open root of a store. Paths beneath it may lead through any number of folders.
type rootFolder struct{ *os.File }

func (s *Backend) openRoot() (rootFolder, error) {
	root, err := openAt(unix.AT_FDCWD, s.path, unix.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return rootFolder{}, rootFailure(err)
	}
	return rootFolder{root}, nil
}

// folder opens a folder.
func (r rootFolder) folder(name string) (folder, error) {
	opened, err := r.open(name, unix.O_RDONLY|unix.O_DIRECTORY)
	return folder{opened}, err
}

// open opens a file or a folder. It refuses a link that leads outside of the root.
func (r rootFolder) open(name string, flags int) (*os.File, error) {
	opened, err := openBeneath(int(r.Fd()), name, flags)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return opened, err
	}
	// The system call is unavailable, or has failed for another reason. Fall back to os.Root, whose error names the reason.
	root, err := os.OpenRoot(r.Name())
	if err != nil {
		return nil, rootFailure(err)
	}
	defer root.Close()
	if flags&unix.O_DIRECTORY != 0 {
		name += "/." // Opening a named pipe would wait for a writer forever.
	}
	return root.OpenFile(name, flags&^unix.O_DIRECTORY, 0)
}

// openWithoutLinks opens a canonical path beneath f. It opens one path segment at a time, and refuses symbolic links.
func (f folder) openWithoutLinks(name string, flags int) (*os.File, error) {
	first, rest, deeper := strings.Cut(strings.TrimLeft(name, "/"), "/")
	opened, err := openAt(int(f.Fd()), first, flags|unix.O_NOFOLLOW, 0)
	if errors.Is(err, unix.ELOOP) {
		return nil, &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("%q is a %w; put the file or directory itself there", first, storage.ErrLink)}
	}
	if err != nil || !deeper {
		return opened, err
	}
	defer opened.Close()
	return folder{opened}.openWithoutLinks(rest, flags)
}

func (f folder) create(name string, mode fs.FileMode) (*os.File, error) {
	return openAt(int(f.Fd()), name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_NOFOLLOW, mode)
}

func (f folder) makeFolder(name string, mode fs.FileMode) error {
	return f.change("mkdir", name, func(fd int) error { return unix.Mkdirat(fd, name, uint32(mode.Perm())) })
}

func (f folder) link(from, to string) error {
	return f.change("link", to, func(fd int) error { return unix.Linkat(fd, from, fd, to, 0) })
}

func (f folder) rename(from, to string) error {
	return f.change("rename", to, func(fd int) error { return unix.Renameat(fd, from, fd, to) })
}

func (f folder) remove(name string) error {
	return f.change("unlink", name, func(fd int) error { return unix.Unlinkat(fd, name, 0) })
}

func (f folder) removeFolder(name string) error {
	return f.change("rmdir", name, func(fd int) error { return unix.Unlinkat(fd, name, unix.AT_REMOVEDIR) })
}

func (f folder) change(op, name string, call func(fd int) error) error {
	_, err := uninterrupted(func() (int, error) { return 0, call(int(f.Fd())) })
	if err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}

func openAt(at int, name string, flags int, mode fs.FileMode) (*os.File, error) {
	return newFile(name, func() (int, error) { return unix.Openat(at, name, flags|unix.O_CLOEXEC, uint32(mode.Perm())) })
}

func newFile(name string, open func() (int, error)) (*os.File, error) {
	fd, err := uninterrupted(open)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(fd), name), nil
}

// uninterrupted repeats a system call for as long as the call fails with EINTR. On network file systems, a signal can interrupt file
// operations.
func uninterrupted(call func() (int, error)) (int, error) {
	for {
		if n, err := call(); !errors.Is(err, unix.EINTR) {
			return n, err
		}
	}
}
