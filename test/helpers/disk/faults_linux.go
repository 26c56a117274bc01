package disk

import (
	"sync"
	"syscall"
	"time"
)

// Faults are the current faults of a disk. The zero value is a good disk.
type Faults struct {
	// Full returns ENOSPC for every request that needs space.
	Full bool
	// FullEvery returns ENOSPC for every nth write or sync, like a disk that is almost full.
	FullEvery int
	// ReadOnly returns EROFS for every change, as after the kernel found a damaged file system.
	ReadOnly bool
	// SyncFails returns EIO for every sync.
	SyncFails bool
	// Slow delays each write and each sync.
	Slow time.Duration
	// Hangs makes every change, sync and statfs wait until the fault ends. Reads go on, as they do from the page cache. If a waiting process is
	// killed, its request fails, so that the process can end.
	Hangs bool
	// Only limits Hangs to a file, or to a directory with its contents. The path is relative to the mount point, and may
	// be a pattern of path.Match.
	Only string
}

// state holds the current faults and counts the requests that failed.
type state struct {
	mu     sync.Mutex
	faults Faults
	met    int
	// writes counts writes and syncs since the faults were set.
	writes int
}

func (s *state) set(f Faults) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults, s.writes = f, 0
}

// operation is a class of requests that fail in the same way.
type operation int

const (
	grow      operation = iota // needs free space
	overwrite                  // writes data, but needs no free space
	change                     // any other change that needs no free space
	flush                      // syncs written data to the disk
)

// outcome applies the current faults to an operation: it waits for any injected delay, and returns the injected error.
func (s *state) outcome(op operation) syscall.Errno {
	s.mu.Lock()
	f := s.faults
	var errno syscall.Errno
	if op != change {
		s.writes++
	}
	switch {
	case f.ReadOnly && op != flush:
		errno = syscall.EROFS
	case f.Full && op == grow, f.FullEvery > 0 && op != change && s.writes%f.FullEvery == 0:
		errno = syscall.ENOSPC
	case f.SyncFails && op == flush:
		errno = syscall.EIO
	}
	if errno != 0 {
		s.met++
	}
	s.mu.Unlock()
	if f.Slow > 0 && op != change {
		time.Sleep(f.Slow)
	}
	return errno
}
