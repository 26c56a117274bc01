package raftstore

import (
	"encoding/binary"

	"go.etcd.io/bbolt"
)

const (
	// Each bolt transaction writes the whole list of free pages, so that list should be short. The target for free space is
	// the largest of three sizes: minSpare bytes, spareEntries times the largest entry of the last transaction, and twice
	// the size of that transaction.
	minSpare     = 1 << 20
	spareEntries = 20
)

// needsTrim reports whether obsolete entries should be deleted now, because the database is short of free pages for new entries.
func (l *Log) needsTrim() bool {
	return l.store.obsolete.Load() > 0 && int64(l.store.db.Stats().FreeAlloc) < l.store.spare.Load()
}

// Trim deletes obsolete entries if new entries need the space.
func (l *Log) Trim() error {
	if !l.needsTrim() {
		return nil
	}
	if err := l.store.move(); err != nil {
		return err
	}
	obsolete := l.store.obsolete.Load()
	var last uint64 // to delete
	err := l.store.guard(func() error {
		return l.store.db.View(func(tx *bbolt.Tx) error {
			entries := tx.Bucket(logBucket).Cursor()
			left := l.store.spare.Load()
			for key, value := entries.First(); key != nil && left > 0; key, value = entries.Next() {
				index := binary.BigEndian.Uint64(key)
				if index > obsolete {
					l.store.obsolete.CompareAndSwap(obsolete, 0)
					break
				}
				last = index
				left -= int64(len(value))
			}
			return nil
		})
	})
	if err != nil || last == 0 {
		return err
	}
	return l.deleteNow(0, last)
}

// Cut removes old entries once the log reaches three quarters of the given size in bytes. It keeps the newest size/2 bytes for nodes that are
// slightly behind. Before the removal, Cut calls the callback with the index of the last entry to remove. The callback must confirm that a
// snapshot includes all entries up to that index.
func (l *Log) Cut(size int64, cover func(last uint64) (bool, error)) error {
	remove, limit := l.DeleteRange, size/4*3
	if l.store.obsolete.Load() > 0 {
		// Trim is still deleting the entries of the previous cut step by step. This gradual deletion may not free enough space,
		// because a large entry needs contiguous free pages. So delete at once if the log reaches its full size.
		remove, limit = l.deleteNow, size
	}
	var last uint64 // to remove
	err := l.store.guard(func() error {
		return l.store.db.View(func(tx *bbolt.Tx) error {
			if l.usedBytes(tx) < limit {
				return nil
			}
			log := tx.Bucket(logBucket)
			pages := log.Stats() // not full, depending on the size of the entries
			keep := float64(size) / 2 * float64(pages.LeafInuse) / float64(pages.LeafAlloc)
			entries := log.Cursor()
			for key, value := entries.Last(); key != nil && last == 0; key, value = entries.Prev() {
				if keep <= 0 {
					last = binary.BigEndian.Uint64(key)
				}
				keep -= float64(len(value))
			}
			return nil
		})
	})
	if err != nil || last == 0 {
		return err
	}
	if covered, err := cover(last); err != nil || !covered {
		return err
	}
	return remove(0, last)
}

// BytesAfter estimates the total size of the entries that follow the given index. The estimate uses the mean size of all entries.
func (l *Log) BytesAfter(index uint64) (size int64, _ error) {
	first, last, err := l.Bounds()
	if err != nil || index >= last {
		return 0, err
	}
	err = l.store.guard(func() error {
		return l.store.db.View(func(tx *bbolt.Tx) error {
			size = l.usedBytes(tx) / int64(last-first+1) * int64(last-max(index, first-1))
			return nil
		})
	})
	return size, err
}

func (l *Log) usedBytes(tx *bbolt.Tx) int64 { return tx.Size() - int64(l.store.db.Stats().FreeAlloc) }

// TrimSoon returns a channel that is signaled when Trim should be called.
func (l *Log) TrimSoon() <-chan struct{} { return l.store.trimSoon }
