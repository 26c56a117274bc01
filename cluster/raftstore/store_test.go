package raftstore

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
)

func newTestStore(t *testing.T) *Store {
	t.Helper()
	opts := Options{Dir: filepath.Join(t.TempDir(), "raft")}
	s, err := Open(opts)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

var errNoSpace = errors.New("no space left on device")

// If a term can't be saved, the store retries the write. If it returned the error, raft would panic.
func TestTermOnAFullDisk(t *testing.T) {
	t.Parallel()
	s := newTestStore(t)
	st := &stable{s}
	tries := 0
	err := s.persist(func() error {
		tries++
		if tries < 3 {
			return errNoSpace
		}
		if s.writes.Failed() == "" {
			t.Error("the failure was not noted")
		}
		return s.set(keyTerm, binary.BigEndian.AppendUint64(nil, 7))
	})
	if err != nil || tries != 3 {
		t.Errorf("%d tries, error %v", tries, err)
	}
	if s.writes.Failed() != "" {
		t.Error("it counts as failed after it worked")
	}
	if got, err := st.GetUint64([]byte("CurrentTerm")); err != nil || got != 7 {
		t.Errorf("term %d, %v", got, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func TestShutdownWithAFullDisk(t *testing.T) {
	t.Parallel()
	s := newTestStore(t)
	ended := make(chan struct{})
	began := make(chan struct{})
	var once atomic.Bool
	go func() {
		defer close(ended)
		err := s.persist(func() error {
			if once.CompareAndSwap(false, true) {
				close(began)
			}
			return errNoSpace
		})
		t.Errorf("raft got %v, at which it panics", err)
	}()
	<-began
	s.Release()
	<-ended
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func TestFailedLogWrites(t *testing.T) {
	t.Parallel()
	s := newTestStore(t)
	l := s.Log()
	if err := l.StoreLog(&raft.Log{Index: 1, Term: 1}); err != nil || s.writes.Failed() != "" {
		t.Fatalf("a good write: %v, failure %q", err, s.writes.Failed())
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := l.StoreLog(&raft.Log{Index: 2, Term: 1}); err == nil || s.writes.Failed() == "" {
		t.Errorf("a write into a closed file: %v, failure %q", err, s.writes.Failed())
	}
}

// If a node is killed while it writes a snapshot, it leaves a partial snapshot behind. Raft never removes such a snapshot, so Open must remove
// it.
func TestPartialSnapshotsAreRemoved(t *testing.T) {
	t.Parallel()
	opts := Options{Dir: t.TempDir()}
	s, err := Open(opts)
	if err != nil {
		t.Fatal(err)
	}
	create := func(index uint64) raft.SnapshotSink {
		sink, err := s.snapshots.Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		return sink
	}
	if err := errors.Join((&stable{s}).SetUint64(keyTerm, 1), create(1).Close()); err != nil {
		t.Fatal(err)
	}
	create(2) // and the process ends
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if s, err = Open(opts); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadDir(filepath.Join(opts.Dir, "snapshots"))
	if err != nil {
		t.Fatal(err)
	}
	whole, err := s.snapshots.List()
	if err != nil || len(whole) != 1 || len(left) != 1 || left[0].Name() != whole[0].ID {
		t.Errorf("%v is left, whole are %v, %v", left, whole, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
