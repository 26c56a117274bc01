package fsm_test

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// quietLogger drops Pebble's routine messages.
type quietLogger struct{ pebble.Logger }

func (quietLogger) Infof(string, ...any) {}

// uncompactedFolder returns a file system with a machine's state. The state has so many overlapping SSTables that Pebble compacts them at the
// next start.
func uncompactedFolder(t *testing.T) *vfs.MemFS {
	t.Helper()
	fs := usedFolder(t)
	db, err := pebble.Open("data/state-000001", &pebble.Options{
		FS: fs, ErrorIfNotExists: true, DisableWAL: true, DisableAutomaticCompactions: true,
		Logger: quietLogger{pebble.DefaultLogger},
	})
	if err != nil {
		t.Fatal(err)
	}
	row := key("key 1")
	value, closer, err := db.Get(row)
	if err != nil {
		t.Fatal(err)
	}
	for range 8 {
		err = errors.Join(err, db.Set(row, value, pebble.NoSync), db.Flush())
	}
	if err := errors.Join(err, closer.Close(), db.Close()); err != nil {
		t.Fatal(err)
	}
	return fs
}

func createsTable(op errorfs.Op) bool {
	return op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst")
}

// A write that fails during a start makes Open fail. No compaction may run then, because it would panic on the closed files. The
// leak check in TestMain finds any goroutine that could start a compaction later.
func TestFailureWhileOpening(t *testing.T) {
	t.Parallel()
	base := uncompactedFolder(t)
	for nth := int64(1); ; nth++ {
		fs := base.CrashClone(vfs.CrashCloneCfg{})
		var counting, compacted atomic.Bool
		var count atomic.Int64
		m, err := fsm.Open(options(hook(fs, func(op errorfs.Op) error {
			// Start to inject failures when Pebble creates its log, because Pebble picks a compaction just before that. An
			// earlier failure, while Pebble writes its manifest, would end the process.
			if op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".log") {
				counting.Store(true)
			}
			if createsTable(op) {
				compacted.Store(true)
			}
			// Only the writes of Open count. Pebble compacts and removes files in the background.
			if !counting.Load() || compacted.Load() || op.Kind == errorfs.OpRemove || op.Kind == errorfs.OpFileClose {
				return nil
			}
			if count.Add(1) == nth {
				return syscall.ENOSPC
			}
			return nil
		}), func(err error) { t.Errorf("halted: %v", err) }))
		counting.Store(false)
		if err == nil {
			closeMachine(t, m)
		} else if !errors.Is(err, syscall.ENOSPC) || compacted.Load() {
			t.Errorf("operation %d failed: compacted %t, error %v", nth, compacted.Load(), err)
		}
		verify(t, open(t, fs))
		if count.Load() < nth {
			if nth < 6 {
				t.Errorf("only %d operations could fail", nth-1)
			}
			return
		}
	}
}

// A compaction that was delayed during Open starts afterwards, even if the machine gets no write or read.
func TestCompactionAfterOpening(t *testing.T) {
	t.Parallel()
	compacting := make(chan struct{})
	report := sync.OnceFunc(func() { close(compacting) })
	m := open(t, hook(uncompactedFolder(t), func(op errorfs.Op) error {
		if createsTable(op) {
			report()
		}
		return nil
	}))
	select {
	case <-compacting:
	case <-time.After(await.Timeout):
		t.Error("no compaction started")
	}
	verify(t, m)
}
