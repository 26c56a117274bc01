//go:build unix

package datadir

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// The kinds of a lock.
const (
	exclusive = unix.LOCK_EX
	shared    = unix.LOCK_SH
)

// lock locks the file until it is closed or the process ends.
func lock(file *os.File, kind int) error {
	err := unix.Flock(int(file.Fd()), kind|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return ErrInUse
	}
	if err != nil {
		return fmt.Errorf("locking it: %w", err)
	}
	return nil
}
