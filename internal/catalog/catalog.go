package catalog

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

// Observer is told of events inside the catalog. Nil members are skipped.
type Observer struct {
	// CacheLookup is called for each lookup of a table's document.
	CacheLookup func(hit bool)
	// OrphanKept is called for each metadata file that no table points to and that
	// could not be deleted.
	OrphanKept func(location string)
	// Reported is called for each metrics report of a client.
	Reported func(*Report)
}

// Options configure a Catalog.
type Options struct {
	// Ledger is required.
	Ledger *ledger.Ledger
	// Tasks is the queue for the purges of dropped tables. Required.
	Tasks *tasks.Queue
	// Stores is required.
	Stores metadata.StoreOf
	Logger *slog.Logger
	// NewUUID makes random UUIDs in text form. Required.
	NewUUID func() string
	// DefaultWarehouse is used for requests that name no warehouse.
	DefaultWarehouse func() string
	// DefaultPermissions apply to changes that carry none. The default denies everything.
	DefaultPermissions ledger.Permissions
	// CacheBytes sizes the caches. The tables' documents and decoded metadata together get 2 * CacheBytes, manifest lists get
	// CacheBytes / 2, and paths get CacheBytes / 8. Default 64 MiB.
	CacheBytes int64
	// MaxMetadataBytes bounds a table's document. Default 256 MiB.
	MaxMetadataBytes int64
	// VerifyMetadata makes each load check that the table's metadata file exists.
	VerifyMetadata bool
	// Leads reports whether this node is the leader. By default it always returns true.
	Leads func() bool
	// OldestBackup returns the time of the oldest backup, or zero if there is none. Optional.
	OldestBackup func(context.Context) (time.Time, error)
	// BackupSpan is how long a backup is kept, assuming that new backups are written on schedule. It is 0 if backups never expire.
	BackupSpan time.Duration
	// AskLeader sends a request to Appends.Handle on the leader. cluster.ErrUnavailable means that the request has not
	// arrived.
	AskLeader func(ctx context.Context, request []byte) (response []byte, err error)
	// WhileStoreUsable returns a copy of ctx that ends when this node seems unable to use the store of a warehouse. Optional.
	WhileStoreUsable func(ctx context.Context, warehouse string) (context.Context, context.CancelFunc)
	Observer         Observer
}

func (o *Options) setDefaults() {
	if o.WhileStoreUsable == nil {
		o.WhileStoreUsable = func(ctx context.Context, _ string) (context.Context, context.CancelFunc) {
			return context.WithCancel(ctx)
		}
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Leads == nil {
		o.Leads = func() bool { return true }
	}
	if o.CacheBytes == 0 {
		o.CacheBytes = 64 << 20
	}
	if o.MaxMetadataBytes == 0 {
		o.MaxMetadataBytes = 256 << 20
	}
}

// Catalog reads and changes namespaces, tables and views. All data that other nodes need is in the replicated state. It
// is safe for concurrent use.
type Catalog struct {
	*core
	// History serves past changes and undo. Appends combines concurrent appends to a table.
	History *History
	Appends *Appends
	reports reports
}

// New returns a Catalog. The caller must close it.
func New(opts Options) (*Catalog, error) {
	opts.setDefaults()
	switch {
	case opts.Ledger == nil:
		return nil, errors.New("catalog: Ledger is missing")
	case opts.Tasks == nil:
		return nil, errors.New("catalog: Tasks is missing")
	case opts.Stores == nil:
		return nil, errors.New("catalog: Stores is missing")
	case opts.NewUUID == nil:
		return nil, errors.New("catalog: NewUUID is missing")
	}
	cache := metadata.NewCache(opts.CacheBytes, opts.Observer.CacheLookup)
	schemas := newest.New[*types.SchemaHistory](max(opts.CacheBytes/16, 1))
	c := &core{opts: opts, ledger: opts.Ledger, cache: cache, schemas: schemas, calls: parallel.AtOnce(1 + maxHelpers)}
	appends := newAppends(c)
	c.files = metadata.NewFiles(metadata.Options{
		Stores: opts.Stores, NewUUID: opts.NewUUID, MaxBytes: opts.MaxMetadataBytes, Logger: opts.Logger, OrphanKept: opts.Observer.OrphanKept,
	})
	return &Catalog{core: c, History: &History{core: c, index: newHistoryIndex()}, Appends: appends}, nil
}

// Close waits briefly for files that are being deleted. Call it once. Requests may still be running; the files that
// they abandon afterwards are not deleted.
func (c *Catalog) Close() { c.files.Close() }
