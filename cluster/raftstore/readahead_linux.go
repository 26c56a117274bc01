package raftstore

import (
	"syscall"

	"go.etcd.io/bbolt"
)

// readAhead switches the kernel's read-ahead for the log. bbolt disables it, so after a reboot a scan would wait for the
// disk at each page. It is only advice, so errors are ignored.
func (s *Store) readAhead(on bool) {
	advice := uintptr(syscall.MADV_RANDOM)
	if on {
		advice = syscall.MADV_NORMAL
	}
	_ = s.guard(func() error {
		return s.db.View(func(tx *bbolt.Tx) error { // The transaction keeps the mapping in place.
			_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, s.db.Info().Data, uintptr(tx.Size()), advice)
			return nil
		})
	})
}
