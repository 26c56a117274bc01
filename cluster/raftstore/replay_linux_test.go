package raftstore

import (
	"errors"
	"io"
	"os"
	"runtime"
	"testing"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"
)

// currentState has applied all entries up to an index.
type currentState struct {
	Machine
	index uint64
}

func (currentState) NeedsRestore(uint64) bool { return false }

func (c currentState) Applied() (index, term uint64) { return c.index, 1 }

func TestStartAfterARebootReadsAhead(t *testing.T) {
	t.Parallel()
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	s, entries := newTestStore(t), make([]*raft.Log, 1000)
	for i := range entries {
		entries[i] = &raft.Log{Index: uint64(i + 1), Term: 1, Data: make([]byte, 4096)}
	}
	check((&stable{s}).SetUint64(keyTerm, 1), s.Log().StoreLogs(entries), s.move())
	s.Log().MarkCommitted(entries[len(entries)-1])
	check(s.Close())
	s, err := Open(Options{Dir: s.dir})
	check(err)
	file, err := os.Open(s.path())
	check(err)
	check(unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED), file.Close())

	conf := raft.DefaultConfig()
	conf.LocalID, conf.LogOutput = "n1", io.Discard
	_, transport := raft.NewInmemTransport("")
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Rusage
	check(unix.Getrusage(unix.RUSAGE_THREAD, &before), s.Replay(t.Context(), currentState{index: uint64(len(entries))}))
	r, err := s.Start(conf, &raft.MockFSM{}, transport)
	check(err, unix.Getrusage(unix.RUSAGE_THREAD, &after))
	check(r.Shutdown().Error(), s.Close())
	if waits := int(after.Majflt - before.Majflt); waits > len(entries)/2 {
		t.Errorf("%d major page faults for %d entries", waits, len(entries))
	}
}
