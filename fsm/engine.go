package fsm

import (
	"fmt"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
)

// engineFormat is the file format of the storage engine. A database can't be downgraded, so raise the format only when
// the previous release can already read it.
const engineFormat = pebble.FormatValueSeparation

// bloomBitsPerKey sizes the Bloom filters so that 99 % of the lookups of missing keys read no file. Each creation of an object and each new
// transaction id needs such a lookup.
const bloomBitsPerKey = 10

// baseLevelBytes is the size of Pebble's base level, into which flushes are merged. Each flush spans all keyspaces, so each merge rewrites the
// whole base level. With Pebble's default of 64 MB, the base level would hold the entire state of a catalog with 20,000 tables.
const baseLevelBytes = 8 << 20

// engineOptions returns the options for Pebble. Its write-ahead log is off, because the Raft log serves that purpose. The Raft
// log is truncated only after Pebble has flushed.
func (m *Machine) engineOptions() *pebble.Options {
	opts := &pebble.Options{
		FS:                 m.opts.FS,
		Cache:              m.cache,
		DisableWAL:         true,
		FormatMajorVersion: engineFormat,
		MemTableSize:       m.opts.MemTableBytes,
		// Writes stall when this many memtables wait for a flush. The limit is generous, so that a slow disk stalls the applying
		// of log entries as late as possible. Empty memtables are cheap.
		MemTableStopWritesThreshold: 4,
		LBaseMaxBytes:               baseLevelBytes,
		MaxOpenFiles:                256,
		Logger:                      engineLogger{m},
		EventListener:               m.engineEvents(),
	}
	for i := range opts.Levels {
		opts.Levels[i].FilterPolicy = bloom.FilterPolicy(bloomBitsPerKey)
	}
	return opts
}

// openEngine opens Pebble, and allows compactions only after pebble.Open has succeeded. A failed pebble.Open closes its files
// without waiting for the compaction that it has started, and that compaction panics.
func openEngine(dir string, opts *pebble.Options) (*pebble.DB, error) {
	// This is Pebble's default scheduler without its timer, because a failed pebble.Open would leave the timer running. The timer
	// is not needed here: it only detects an increase of the limit on concurrent compactions, and that limit is always one.
	scheduler := &heldScheduler{CompactionScheduler: pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()}
	opts.Experimental.CompactionScheduler = scheduler
	db, err := pebble.Open(dir, opts)
	if err != nil {
		return nil, err
	}
	scheduler.release()
	return db, nil
}

// heldScheduler grants no compaction until release is called.
type heldScheduler struct {
	pebble.CompactionScheduler
	released atomic.Bool
}

// TrySchedule implements pebble.CompactionScheduler.
func (s *heldScheduler) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	if !s.released.Load() {
		return false, nil
	}
	return s.CompactionScheduler.TrySchedule()
}

// release allows compactions, and starts a compaction that is waiting. Pebble does not retry a compaction that the scheduler has
// refused. The scheduler starts a waiting compaction only when a grant (its permission to run one compaction) ends. So release
// acquires a grant and ends it at once.
func (s *heldScheduler) release() {
	s.released.Store(true)
	if granted, grant := s.TrySchedule(); granted {
		grant.Done()
	}
}

// engineEvents returns the listener that halts the machine on Pebble's errors and logs its disk warnings. Pebble holds its
// locks during the callbacks, so the callbacks must not call back into Pebble.
func (m *Machine) engineEvents() *pebble.EventListener {
	log := m.opts.Logger
	return &pebble.EventListener{
		BackgroundError: func(err error) {
			m.haltAsync(fmt.Errorf("fsm: a background write failed: %w", err))
		},
		DataCorruption: func(info pebble.DataCorruptionInfo) {
			m.haltAsync(fmt.Errorf("%w: damaged file %s: %w", ErrCorrupt, info.Path, info.Details))
		},
		DiskSlow: func(info pebble.DiskSlowInfo) {
			log.Warn("slow disk", "file", info.Path, "operation", info.OpType.String(), "duration", info.Duration)
		},
		LowDiskSpace: func(info pebble.LowDiskSpaceInfo) {
			log.Warn("low disk space", "available_bytes", info.AvailBytes, "total_bytes", info.TotalBytes)
		},
		WriteStallBegin: func(info pebble.WriteStallBeginInfo) {
			log.Warn("writes are stalled by the disk", "reason", info.Reason)
		},
	}
}

// engineLogger writes Pebble's lines to slog.
type engineLogger struct{ m *Machine }

// Infof logs Pebble's routine messages at the debug level.
func (l engineLogger) Infof(format string, args ...any) {
	l.m.opts.Logger.Debug(fmt.Sprintf(format, args...), "from", "pebble")
}

// Errorf logs an error from which Pebble recovers.
func (l engineLogger) Errorf(format string, args ...any) {
	l.m.opts.Logger.Error(fmt.Sprintf(format, args...), "from", "pebble")
}

// Fatalf is called when Pebble can't continue. It must not return, even if Options.Halt does, because Pebble holds
// locks and expects the process to exit.
func (l engineLogger) Fatalf(format string, args ...any) {
	err := fmt.Errorf("fsm: the storage engine failed: "+format, args...)
	l.m.halt(err)
	if l.m.Failure() == nil {
		// The machine is closing, so Options.Halt was not called and nothing will end the process. Panic instead of
		// blocking forever.
		panic(err.Error())
	}
	select {}
}
