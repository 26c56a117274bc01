// Package metadata keeps the metadata of tables and views: as files in a warehouse, as records of the state, and in a cache.
package metadata

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"strings"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// StoreOf returns the store of a warehouse, as configured in this node's state.
type StoreOf func(ctx context.Context, warehouse string) (Store, error)

// Store holds metadata files under absolute canonical locations.
type Store interface {
	// Put makes a new object; it is durable when Put returns.
	Put(ctx context.Context, location string, body ...[]byte) error
	// Get returns a whole object of at most maxBytes.
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
	// Exists reports whether an object exists.
	Exists(ctx context.Context, location string) (bool, error)
	// Size returns the size of an object.
	Size(ctx context.Context, location string) (int64, error)
	// List yields the objects below a folder.
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
	// Delete removes an object. It is not an error if the object is missing.
	Delete(ctx context.Context, location string) error
	// EnsureFolder makes an empty folder if the store has folders.
	EnsureFolder(ctx context.Context, location string) error
}

// Properties of a table or view that decide how its metadata files are written.
const (
	PropPath          = "write.metadata.path"
	propMetadataCodec = "write.metadata.compression-codec"
)

// The codecs of metadata files.
const (
	codecNone = "none"
	codecGzip = "gzip"
)

// maxLargeDocuments bounds the requests that wait to read a large metadata file.
const maxLargeDocuments = 256

// Options configure Files. Only OrphanKept is optional.
type Options struct {
	Stores  StoreOf
	NewUUID func() string
	// MaxBytes bounds a table's document.
	MaxBytes int64
	Logger   *slog.Logger
	// OrphanKept is called for each file passed to Discard that could not be deleted.
	OrphanKept func(location string)
}

// Files writes, reads and deletes the metadata files of tables and views. It is safe for concurrent use.
type Files struct {
	opts       Options
	janitor    *janitor
	superseded backlogs
	// large serializes the reading of large metadata files, to bound memory.
	large *ledger.Queues
}

// NewFiles returns a Files and starts the background deletion of discarded files. The caller must close it.
func NewFiles(opts Options) *Files {
	f := &Files{opts: opts, superseded: backlogs{tables: map[string]*backlog{}}, large: ledger.NewQueues(maxLargeDocuments)}
	f.janitor = &janitor{deleteFile: f.deleteNow, logger: opts.Logger, kept: opts.OrphanKept}
	f.janitor.start()
	return f
}

// Close waits briefly for files that are being deleted.
func (f *Files) Close() { f.janitor.close() }

// Discard deletes, in the background, files that were never committed. A failed deletion only wastes space.
func (f *Files) Discard(warehouse string, locations ...string) {
	f.janitor.delete(warehouse, locations...)
}

// Discarding returns the number of files that wait for their deletion.
func (f *Files) Discarding() int64 { return f.janitor.waiting.Load() }

func (f *Files) deleteNow(ctx context.Context, warehouse, location string) error {
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return err
	}
	return store.Delete(ctx, location)
}

// WriteTable writes the metadata file of a table version, and returns the file's location and document. before is the version of
// the previous file, or -1 if there is none. With an unknown codec, which a registered table can have, the file is not compressed.
func (f *Files) WriteTable(ctx context.Context, warehouse string, t *iceberg.Table, folder, codec string, before int, mark provenance.Mark) (location string, doc [][]byte, err error) {
	doc = t.Pieces(false)
	if n := Size(doc); int64(n) > f.opts.MaxBytes {
		return "", nil, ledger.Refuse(ledger.KindTooLarge, "The table's metadata is too large: %d bytes, at most %d are possible; expire snapshots", n, f.opts.MaxBytes)
	}
	location, err = f.write(ctx, warehouse, folder, doc, strings.EqualFold(codec, codecGzip), before, mark.Apply(f.opts.NewUUID()))
	return location, doc, err
}

// WriteView writes a view's metadata file and returns its location and its document. As in Iceberg, the file is
// compressed unless the view's properties say otherwise.
func (f *Files) WriteView(ctx context.Context, warehouse string, view *iceberg.View, folder string, before int, mark provenance.Mark) (location string, doc []byte, err error) {
	doc = view.Document()
	if err := CheckViewSize(doc); err != nil {
		return "", nil, err
	}
	codec, _ := view.Property(propMetadataCodec)
	zipped := codec == "" || strings.EqualFold(codec, codecGzip)
	if !zipped && !strings.EqualFold(codec, codecNone) {
		return "", nil, ledger.Refuse(ledger.KindInvalid, "Invalid %s %q: none and gzip are possible", propMetadataCodec, usertext.Excerpt(codec))
	}
	location, err = f.write(ctx, warehouse, folder, [][]byte{doc}, zipped, before, mark.Apply(f.opts.NewUUID()))
	return location, doc, err
}

// write writes a metadata file under a new name.
func (f *Files) write(ctx context.Context, warehouse, folder string, body [][]byte, zipped bool, before int, uuid string) (string, error) {
	if zipped {
		var err error
		if body, err = storage.Compress(body...); err != nil {
			return "", ledger.RefuseBecause(ledger.KindUnavailable, err, "The metadata can't be compressed")
		}
	}
	location := folder + "/" + iceberg.MetadataFileName(before+1, uuid, zipped)
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return "", err
	}
	if err := store.Put(ctx, location, body...); err != nil {
		if errors.Is(err, storage.ErrUnavailable) && !errors.Is(err, storage.ErrNotWritten) {
			// The store may have written the file despite the error.
			f.janitor.delete(warehouse, location)
		}
		return "", StoreFailed(err, "The metadata file can't be written")
	}
	return location, nil
}

// EnsureFolder makes a folder if the warehouse's store has folders.
func (f *Files) EnsureFolder(ctx context.Context, warehouse string, folder string) error {
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return err
	}
	if err := store.EnsureFolder(ctx, folder); err != nil {
		return StoreFailed(err, "The table's directory can't be created")
	}
	return nil
}

// Store returns the store of a warehouse, or a refusal.
func (f *Files) Store(ctx context.Context, warehouse string) (Store, error) {
	store, err := f.opts.Stores(ctx, warehouse)
	if err != nil {
		return nil, StoreFailed(err, "The warehouse's store can't be opened")
	}
	return store, nil
}

// WriteEmptyList writes an empty manifest list for a snapshot that has no files.
func (f *Files) WriteEmptyList(ctx context.Context, warehouse string, t *iceberg.Table, s *iceberg.Snapshot) error {
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return err
	}
	list := manifest.NewList(max(t.FormatVersion(), 2), s.ID).File(-1, s.SequenceNumber, s.RowIDsFrom())
	if err := store.Put(ctx, s.ManifestList, list); err != nil {
		return StoreFailed(err, "The manifest list can't be written")
	}
	return nil
}

// MaxViewBytes bounds a view's document, which is stored as one value.
const MaxViewBytes = 16 << 20

// CheckViewSize refuses a document above MaxViewBytes.
func CheckViewSize(doc []byte) error {
	if len(doc) > MaxViewBytes {
		return ledger.Refuse(ledger.KindTooLarge, "The view's metadata is too large: %d bytes, at most %d are possible; keep fewer versions (version.history.num-entries)", len(doc), MaxViewBytes)
	}
	return nil
}
