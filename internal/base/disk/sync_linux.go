package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// SyncData waits until the disk has the content of a file. File.Sync also waits for the times in its inode, which
// costs another write for each change.
func SyncData(f *os.File) error {
	syncs.Add(1)
	for {
		if err := unix.Fdatasync(int(f.Fd())); !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
