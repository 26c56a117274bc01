package local

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

// Calls that arrive during a sync share the next sync, because the running sync may have begun before their files existed.
func TestWaitingCallsShareASync(t *testing.T) {
	t.Parallel()
	s := folderSyncs{folders: make(map[inode]*folderSync)}
	folder := inode{number: 1}
	begun, end := make(chan struct{}), make(chan struct{})
	var syncs atomic.Int64
	var calls sync.WaitGroup
	calls.Go(func() {
		err := s.sync(folder, func() error {
			close(begun)
			<-end
			return errors.New("disk")
		})
		if err == nil {
			t.Error("the first sync has no error")
		}
	})
	<-begun
	for range 5 {
		calls.Go(func() {
			if err := s.sync(folder, func() error { syncs.Add(1); return nil }); err != nil {
				t.Error(err)
			}
		})
	}
	s.mu.Lock()
	f := s.folders[folder]
	s.mu.Unlock()
	for f.requested.Load() < 6 {
		runtime.Gosched()
	}
	close(end)
	calls.Wait()
	if syncs.Load() != 1 || len(s.folders) != 0 {
		t.Errorf("%d syncs, %d folders left", syncs.Load(), len(s.folders))
	}
}
