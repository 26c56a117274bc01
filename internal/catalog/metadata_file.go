package catalog

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// StoreOf returns the store of a warehouse, by the warehouse's record in this node's state.
type StoreOf func(ctx context.Context, warehouse string) (Store, error)

// Store holds metadata files under absolute canonical locations.
type Store interface {
	// Put makes a new object; it is durable when Put returns.
	Put(ctx context.Context, location string, body ...[]byte) error
	// Get returns a whole object of at most maxBytes.
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
	// Exists reports whether an object exists.
	Exists(ctx context.Context, location string) (bool, error)
	// List yields the objects below a folder.
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
	// Delete removes an object; a missing one is no error.
	Delete(ctx context.Context, location string) error
	// EnsureFolder makes an empty folder if the store has folders.
	EnsureFolder(ctx context.Context, location string) error
}

// Properties of a table or view that decide how its metadata files are written and kept.
const (
	propMetadataPath  = "write.metadata.path"
	propMetadataCodec = "write.metadata.compression-codec"
	propDeleteOld     = "write.metadata.delete-after-commit.enabled"
)

// The codecs of metadata files.
const (
	codecNone = "none"
	codecGzip = "gzip"
)

// maxHelpers bounds the calls to stores that all transactions of a node make beside their own one. It leaves a quarter of
// the calls that a store runs at a time to other requests.
const maxHelpers = 48

// maxLargeDocuments bounds the requests that wait to read a large metadata file.
const maxLargeDocuments = 256

// files writes, reads and deletes the metadata files of tables and views.
type files struct {
	stores   StoreOf
	newUUID  func() string
	maxBytes int64 // of a table's document
	janitor  *janitor
	// large serializes the reading of large metadata files, to bound memory.
	large *ledger.Queues
	// calls is shared by the requests that work on the files of many tables.
	calls parallel.Limit
}

func newFiles(opts *Options) *files {
	f := &files{
		stores: opts.Stores, newUUID: opts.NewUUID, maxBytes: opts.MaxMetadataBytes, large: ledger.NewQueues(maxLargeDocuments),
		calls: parallel.AtOnce(1 + maxHelpers),
	}
	f.janitor = &janitor{deleteFile: f.deleteNow, logger: opts.Logger, kept: opts.Observer.OrphanKept}
	f.janitor.start()
	return f
}

func (f *files) deleteNow(ctx context.Context, warehouse, location string) error {
	store, err := f.store(ctx, warehouse)
	if err != nil {
		return err
	}
	return store.Delete(ctx, location)
}

// metadata is a version of a table or a view.
type metadata interface {
	// Location is the root of its files.
	Location() string
	// Property returns one of its properties.
	Property(name string) (string, bool)
}

// metadataFolder returns the folder for metadata files: the one that the properties
// name, or the default.
func metadataFolder(wh *WarehouseInfo, m metadata) (string, error) {
	path, _ := m.Property(propMetadataPath)
	if path == "" {
		return m.Location() + "/metadata", nil
	}
	_, err := confine(wh, path)
	return strings.TrimSuffix(path, "/"), err
}

// viewFolder is metadataFolder for a view, which has no folders beside its location. It refuses a
// path that is not below that, and returns the default for a view that was registered with one.
func viewFolder(wh *WarehouseInfo, base, view *iceberg.View) (string, error) {
	folder, err := metadataFolder(wh, view)
	own, _ := storage.Canonical(view.Location())
	if canonical, _ := storage.Canonical(folder); err != nil || storage.Within(own, canonical) {
		return folder, err
	}
	path, _ := view.Property(propMetadataPath)
	if base != nil && base.Properties()[propMetadataPath] == path {
		return view.Location() + "/metadata", nil
	}
	return "", ledger.Refuse(ledger.KindForbiddenLocation, "Invalid %s %q: it is not below %s, the location of its view", propMetadataPath, shorten(path), view.Location())
}

// writeTable writes the metadata file of a table's generation and returns its location
// and its document. The file is numbered after the version before it; -1 is none.
func (f *files) writeTable(ctx context.Context, wh *WarehouseInfo, t *iceberg.Table, before int) (location string, doc [][]byte, err error) {
	doc = t.Pieces(false)
	if n := size(doc); int64(n) > f.maxBytes {
		return "", nil, ledger.Refuse(ledger.KindTooLarge, "The table's metadata is too large: %d bytes, at most %d are possible; expire snapshots", n, f.maxBytes)
	}
	folder, err := metadataFolder(wh, t)
	if err != nil {
		return "", nil, err
	}
	location, err = f.write(ctx, wh, t, folder, doc, codecNone, before)
	return location, doc, err
}

// writeView is writeTable for a view; base is nil for a new one. As in Iceberg, the file is compressed unless the
// properties say otherwise.
func (f *files) writeView(ctx context.Context, wh *WarehouseInfo, base, view *iceberg.View, before int) (location string, doc []byte, err error) {
	doc = view.Document()
	if err := checkViewSize(doc); err != nil {
		return "", nil, err
	}
	folder, err := viewFolder(wh, base, view)
	if err != nil {
		return "", nil, err
	}
	location, err = f.write(ctx, wh, view, folder, [][]byte{doc}, codecGzip, before)
	return location, doc, err
}

// write writes a metadata file under a new name, compressed by the codec in the
// properties, or by defaultCodec.
func (f *files) write(ctx context.Context, wh *WarehouseInfo, m metadata, folder string, doc [][]byte, defaultCodec string, before int) (string, error) {
	codec, _ := m.Property(propMetadataCodec)
	if codec == "" {
		codec = defaultCodec
	}
	body, zipped := doc, false
	switch strings.ToLower(codec) {
	case codecNone:
	case codecGzip:
		var err error
		if body, err = storage.Compress(doc...); err != nil {
			return "", ledger.RefuseBecause(ledger.KindUnavailable, err, "The metadata can't be compressed")
		}
		zipped = true
	default:
		return "", ledger.Refuse(ledger.KindInvalid, "Invalid %s %q: none and gzip are possible", propMetadataCodec, shorten(codec))
	}
	location := folder + "/" + iceberg.MetadataFileName(before+1, f.newUUID(), zipped)
	store, err := f.store(ctx, wh.Name)
	if err != nil {
		return "", err
	}
	if err := store.Put(ctx, location, body...); err != nil {
		if errors.Is(err, storage.ErrUnavailable) && !errors.Is(err, storage.ErrNotWritten) {
			// The file may exist all the same.
			f.janitor.delete(wh.Name, location)
		}
		return "", storeFailed(err, "The metadata file can't be written")
	}
	return location, nil
}

// read reads a metadata file of at most maxBytes, decompressed.
func (f *files) read(ctx context.Context, wh *WarehouseInfo, location string, maxBytes int64) ([]byte, error) {
	store, err := f.store(ctx, wh.Name)
	if err != nil {
		return nil, err
	}
	body, err := store.Get(ctx, location, maxBytes)
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return nil, ledger.RefuseBecause(ledger.KindNotFound, err, "Failed to open input stream for file: %s", location)
	case err != nil:
		return nil, storeFailed(err, "The metadata file can't be read")
	}
	if storage.IsCompressed(body) {
		body, err = storage.Decompress(body, maxBytes)
		switch {
		case errors.Is(err, storage.ErrCorrupt):
			return nil, ledger.RefuseBecause(ledger.KindInvalid, err, "Invalid metadata file %q: it is damaged", shorten(location))
		case err != nil:
			return nil, storeFailed(err, "The metadata file can't be decompressed")
		}
	}
	return body, nil
}

// Most metadata files have less than usualDocument. Those up to smallDocument are read without waiting for a turn.
const usualDocument, smallDocument = 512 << 10, 8 << 20

// readInSteps is read for a file that a client names. Its size is not known, so it tries rising limits, and reserves
// the memory for each while it reads. Large files are read one at a time; leave ends the turn.
func (f *files) readInSteps(ctx context.Context, wh *WarehouseInfo, location string, maxBytes int64) (doc []byte, leave func(), err error) {
	account := budget.Of(ctx)
	fits := min(maxBytes, account.Limit()/iceberg.FileCopies)
	leave = func() {}
	for _, limit := range slices.Compact([]int64{min(usualDocument, fits), min(smallDocument, fits), fits}) {
		if limit > smallDocument {
			if leave, err = f.large.Enter(ctx, "documents"); err != nil {
				return nil, nil, err
			}
		}
		if err = reserveStored(ctx, limit); err != nil {
			break
		}
		doc, err = f.read(ctx, wh, location, limit)
		account.Shrink(limit)
		if err == nil {
			return doc, leave, nil
		}
		if ledger.KindOf(err) != ledger.KindTooLarge {
			break
		}
	}
	leave()
	if ledger.KindOf(err) == ledger.KindTooLarge && fits < maxBytes {
		err = checkMemory(ctx, fmt.Sprintf("The metadata file has more than %d MB", fits>>20), account.Limit()+1)
	}
	return nil, nil, err
}

// readOld reads the metadata file that an earlier answer showed and that may have been
// deleted since.
func (f *files) readOld(ctx context.Context, wh *WarehouseInfo, location string, maxBytes int64) ([]byte, error) {
	doc, leave, err := f.readInSteps(ctx, wh, location, maxBytes)
	if err == nil {
		err = reserveStored(ctx, int64(len(doc)))
		leave()
	}
	// With these kinds, the client would conclude that the change was not made.
	switch ledger.KindOf(err) {
	case ledger.KindNotFound, ledger.KindInvalid:
		return nil, ledger.RefuseBecause(ledger.KindCommitUnknown, err, "The change was made before; its result has been deleted since")
	case ledger.KindTooLarge, ledger.KindBusy:
		return nil, ledger.RefuseBecause(ledger.KindCommitUnknown, err, "The change was made before; this node lacks the memory to show its result")
	default:
		return doc, err
	}
}

// checkExists refuses a metadata file that is missing.
func (f *files) checkExists(ctx context.Context, warehouse, location string) error {
	store, err := f.store(ctx, warehouse)
	if err != nil {
		return err
	}
	exists, err := store.Exists(ctx, location)
	switch {
	case err != nil:
		return storeFailed(err, "The object store can't tell whether the table's metadata file exists")
	case !exists:
		return ledger.Refuse(ledger.KindNotFound, "Failed to open input stream for file: %s", location)
	}
	return nil
}

// ensureFolder makes a folder if the warehouse's store has folders.
func (f *files) ensureFolder(ctx context.Context, wh *WarehouseInfo, folder string) error {
	store, err := f.store(ctx, wh.Name)
	if err != nil {
		return err
	}
	if err := store.EnsureFolder(ctx, folder); err != nil {
		return storeFailed(err, "The table's folder can't be made")
	}
	return nil
}

func (f *files) store(ctx context.Context, warehouse string) (Store, error) {
	store, err := f.stores(ctx, warehouse)
	if err != nil {
		return nil, storeFailed(err, "The warehouse's store can't be opened")
	}
	return store, nil
}

// storeFailed is the refusal for an error of an object store. Nothing was proposed.
func storeFailed(err error, what string) error {
	switch {
	case errors.Is(err, storage.ErrInvalidLocation), errors.Is(err, storage.ErrOutside):
		return ledger.RefuseBecause(ledger.KindForbiddenLocation, err, "%s: its location is not allowed", what)
	case errors.Is(err, storage.ErrTooLarge):
		return ledger.RefuseBecause(ledger.KindTooLarge, err, "%s: it is too large", what)
	}
	return ledger.RefuseBecause(ledger.KindUnavailable, err, "%s; nothing was changed, try again", what)
}
