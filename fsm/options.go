package fsm

import (
	"cmp"
	"errors"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/floeberg/floeberg/fsm/command"
)

// The defaults of Options.
const (
	// DefaultCacheBytes is enough for the blocks of some hundred thousand entities. An idle node uses almost none of
	// it.
	DefaultCacheBytes = 32 << 20
	// DefaultMemTableBytes is how much is collected in memory before it is written to a file. Pebble keeps two or three
	// tables of this size, and the garbage collector lets the heap grow by as much again. With half of it, a node needs
	// 20 MB less, but loads of tables from three nodes took a quarter more processor time.
	DefaultMemTableBytes = 4 << 20
)

// Options configure a Machine.
type Options struct {
	// Dir is the machine's own folder. It is created if it does not exist. Required.
	Dir string
	// FS is the file system; nil means the operating system's.
	FS vfs.FS
	// Logger also receives the storage engine's lines; nil discards all.
	Logger *slog.Logger
	// CacheBytes limits the cache of file blocks; 0 means DefaultCacheBytes. Pebble takes two tables in memory out of
	// this size, so it is raised to that of three. Otherwise no block would be cached.
	CacheBytes int64
	// MemTableBytes limits one table in memory; 0 means DefaultMemTableBytes.
	MemTableBytes uint64
	// Halt is called once when the machine can't continue, because of an entry that this binary does not know, a
	// damaged file or a failed write. No entry is applied afterwards. It may be called from any goroutine; if
	// ApplyBatch caused it, before that returns. If Halt is nil, the machine panics with the reason, so that the
	// failure can't be overlooked.
	Halt func(error)
	// Restored is called after the whole state was replaced, by the goroutine that replaced it, so it must not wait
	// for the log. It may be nil.
	Restored func()
	// NewestCommand is the newest supported command version; 0 means command.NewestVersion. Tests of upgrades set it.
	NewestCommand uint32
	// Now returns this node's time, which is recorded when replicated time advances. It never becomes part of the
	// state. nil means the real clock.
	Now func() time.Time
}

func (o Options) withDefaults() (Options, error) {
	if o.Dir == "" {
		return o, errors.New("fsm: Dir is missing")
	}
	if o.CacheBytes < 0 {
		return o, errors.New("fsm: negative cache size")
	}
	o.FS = cmp.Or(o.FS, vfs.Default)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.CacheBytes = cmp.Or(o.CacheBytes, DefaultCacheBytes)
	o.MemTableBytes = cmp.Or(o.MemTableBytes, DefaultMemTableBytes)
	o.CacheBytes = max(o.CacheBytes, 3*int64(o.MemTableBytes))
	o.NewestCommand = cmp.Or(o.NewestCommand, command.NewestVersion)
	if o.Restored == nil {
		o.Restored = func() {}
	}
	if o.Halt == nil {
		o.Halt = func(err error) { panic(err.Error()) }
	}
	if o.Now == nil {
		o.Now = time.Now //nolint:forbidigo // never part of the state: it only shows the age of a read
	}
	return o, nil
}
