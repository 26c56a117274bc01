//go:build unix

package listener

import "golang.org/x/sys/unix"

// maxOpenFiles returns how many files and connections this process may have open, or 0 if
// that is unknown.
func maxOpenFiles() int {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	// Cap the value, because "unlimited" is represented by the largest number of the type.
	return int(min(limit.Cur, 1<<30))
}
