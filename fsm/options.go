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
	// DefaultMemTableBytes is the size at which a memtable is flushed to a file. Pebble holds two or three memtables,
	// and the garbage collector's headroom doubles their cost. Halving the size saves 20 MB per node, but made table
	// loads on three nodes use 25 % more CPU time.
	DefaultMemTableBytes = 4 << 20
)

// Options configure a Machine.
type Options struct {
	// Dir is the machine's own directory. It is created if it does not exist. Required.
	Dir string
	// FS is the file system; nil means the operating system's.
	FS vfs.FS
	// Logger also receives the storage engine's lines; nil discards all.
	Logger *slog.Logger
	// CacheBytes limits the block cache; 0 means DefaultCacheBytes. The value is raised to at least three times MemTableBytes.
	// Pebble counts the size of two memtables against the cache, so a smaller cache would have no room for blocks.
	CacheBytes int64
	// MemTableBytes limits the size of one memtable; 0 means DefaultMemTableBytes.
	MemTableBytes uint64
	// Halt is called once when the machine can't continue, because of an entry that this binary does not know, a
	// damaged file or a failed write. No entry is applied afterwards. Halt may be called from any goroutine. If
	// ApplyBatch fails, it calls Halt before it returns. If Halt is nil, the machine panics with the reason, so that
	// the failure can't be overlooked.
	Halt func(error)
	// Restored is called after the whole state was replaced. It runs on the goroutine that applies entries, so it must
	// not wait for an entry to be applied. It may be nil.
	Restored func()
	// NewestCommand is the newest supported command version; 0 means command.NewestVersion. Tests of upgrades set it.
	NewestCommand uint32
	// Now reads this node's clock. The machine uses the clock to note when it applied the last command. This time never becomes part of the
	// replicated state. If Now is nil, the machine uses the real clock.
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
