package local

import (
	"os"

	"golang.org/x/sys/unix"
)

// openBeneath opens a path in a single system call. os.Root needs two for each folder on the way.
func openBeneath(root int, name string, flags int) (*os.File, error) {
	how := unix.OpenHow{Flags: uint64(flags | unix.O_CLOEXEC), Resolve: unix.RESOLVE_BENEATH}
	return newFile(name, func() (int, error) { return unix.Openat2(root, name, &how) })
}
