package local

import (
	"errors"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// folderSyncs makes the entries of folders durable. Calls that wait for the same folder share a sync.
type folderSyncs struct {
	mu      sync.Mutex
	folders map[inode]*folderSync
}

// inode identifies an open directory. The name can't do that, because another directory may be created under the same name.
type inode struct{ device, number uint64 }

// folderSync counts the requests to sync a directory. A request that arrives during a sync must wait for the next sync.
type folderSync struct {
	users     int // guarded by folderSyncs.mu
	requested atomic.Int64

	mu     sync.Mutex // held during a sync
	synced int64      // the requests that are served
}

// sync makes a directory's current entries durable by running the given function. If another caller's sync has already covered these entries,
// sync skips the function.
func (s *folderSyncs) sync(id inode, call func() error) error {
	f := s.use(id)
	defer s.leave(id, f)
	request := f.requested.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.synced >= request {
		return nil
	}
	served := f.requested.Load()
	if err := call(); err != nil {
		return err // The others try themselves.
	}
	f.synced = served
	return nil
}

func (s *folderSyncs) use(id inode) *folderSync {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.folders[id]
	if f == nil {
		f = &folderSync{}
		s.folders[id] = f
	}
	f.users++
	return f
}

func (s *folderSyncs) leave(id inode, f *folderSync) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.users--; f.users == 0 {
		delete(s.folders, id)
	}
}

// close makes a directory's entries durable, and closes the directory. Some file systems can't sync directories, and return EINVAL
// or "not supported". close ignores these errors.
func (s *folderSyncs) close(f folder) error {
	var stat unix.Stat_t
	err := unix.Fstat(int(f.Fd()), &stat)
	if err == nil {
		err = s.sync(inode{uint64(stat.Dev), stat.Ino}, func() error { return disk.Sync(f.File) }) //nolint:unconvert // the type differs on macOS
	}
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}
	return errors.Join(err, f.Close())
}
