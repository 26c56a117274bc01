package raftstore

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// Each write to the log is registered with Options.Watch as a disk access. The access is registered before any lock is
// acquired, so its duration includes the wait for other writes.

// backgroundWrite is the access that moves entries from the journal to the database. It makes hundreds of system calls,
// but no caller waits for it.
var backgroundWrite = disk.Access{Part: disk.RaftLog, Timeout: 5 * time.Second}

// valueWrite describes the disk access for writing the term, the vote or acknowledgedFile.
var valueWrite = disk.Access{Part: disk.RaftLog}

// entriesWrite describes the disk access for storing the given entries.
func entriesWrite(entries []*raft.Log) disk.Access {
	a := disk.Access{Part: disk.RaftLog}
	for _, entry := range entries {
		a.Bytes += int64(len(entry.Data))
	}
	return a
}

// deletion returns the disk access that deletes entries. Its size is estimated at one page per entry, which is the minimum that
// bolt must read.
func (l *Log) deletion(low, high uint64) disk.Access {
	const pageBytes = 4096
	a := backgroundWrite
	if first, last, err := l.Bounds(); err == nil && min(high, last) > max(low, first) {
		a.Bytes = int64(min(high, last)-max(low, first)) * pageBytes
	}
	return a
}
