package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// SyncData waits until a file's content is on disk. Unlike File.Sync, it does not wait for the inode's timestamps, which would
// cost an extra write for each change.
func SyncData(f *os.File) error {
	syncs.Add(1)
	for {
		if err := unix.Fdatasync(int(f.Fd())); !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
