package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"unsafe"
)

// failingDisk makes a bolt transaction fail in its last step, which is the write of the meta page.
type failingDisk struct {
	failing atomic.Int32 // the transaction that fails; 1 is the next one
	writes  atomic.Int32
}

// failTransactions makes a store write through a failingDisk. If the parameter "written" is true, the failing transaction takes effect anyway.
// On a real disk, this happens when all writes of a transaction succeed but the last sync fails.
func failTransactions(s *Store, written bool) *failingDisk {
	d := &failingDisk{}
	field := reflect.ValueOf(s.db).Elem().FieldByName("ops").FieldByName("writeAt")
	writeAt := (*func([]byte, int64) (int, error))(unsafe.Pointer(field.UnsafeAddr()))
	write, metaPages := *writeAt, int64(2*s.db.Info().PageSize)
	*writeAt = func(page []byte, at int64) (n int, err error) {
		d.writes.Add(1)
		if at >= metaPages || d.failing.Add(-1) != 0 {
			return write(page, at)
		}
		if written {
			n, _ = write(page, at) // the caller gets an error anyway
		}
		return n, errNoSpace
	}
	return d
}

// A new leader replaces entries of a follower. The follower needs two writes for this: one deletes the old entries, and one stores the new
// entries. The test makes one of these writes fail. The follower must accept the new entries, at the latest when the leader sends them again.
func TestFailedReplacementOfEntries(t *testing.T) {
	t.Parallel()
	for _, kept := range []int{0, 2} {
		for _, failing := range []int32{1, 2} {
			t.Run(fmt.Sprintf("kept=%d,failing=%d", kept, failing), func(t *testing.T) {
				t.Parallel()
				s := newTestStore(t)
				disk := failTransactions(s, false)
				f := newFollower(t, s)
				log := append([]uint64{1, 1}[:kept], 3, 3)
				disk.failing.Store(failing)
				f.send(kept, log...)
				if !f.send(kept, log...) {
					t.Error("the follower refuses the entries although its disk works again")
				}
				f.expectAfterRestart(log...)
			})
		}
	}
}

// If a transaction fails but takes effect anyway, a further transaction could damage the file. So the node stops, and can then be restarted.
func TestNoWriteAfterUnfinishedWrite(t *testing.T) {
	t.Parallel()
	writes := map[string]func(s *Store) error{
		"entry":    func(s *Store) error { return s.Log().StoreLog(entryOf(6)) },
		"deletion": func(s *Store) error { return s.Log().DeleteRange(4, 5) },
		"term":     func(s *Store) error { return s.set(keyTerm, binary.BigEndian.AppendUint64(nil, 4)) },
	}
	for name, write := range writes {
		s, err := openIn(wholeLog(t, 5))
		if err != nil {
			t.Fatal(err)
		}
		var stopped error
		s.damage.onFound = func(err error) { stopped = err }
		s.damage.running.Store(true)
		disk := failTransactions(s, true)
		disk.failing.Store(1)
		if err := write(s); !errors.Is(err, errNoSpace) || !strings.Contains(fmt.Sprint(stopped), "start the node again") {
			t.Errorf("%s: error %v; the node stops with %v", name, err, stopped)
		}
		disk.writes.Store(0)
		for next, write := range writes {
			if write(s) == nil || disk.writes.Load() > 0 {
				t.Errorf("%s: the next %s was written", name, next)
			}
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		if s, err = openIn(s.dir); err != nil {
			t.Fatalf("%s: the next start: %v", name, err)
		}
		if err := errors.Join(write(s), s.Close()); err != nil {
			t.Errorf("%s: after the next start: %v", name, err)
		}
	}
}
