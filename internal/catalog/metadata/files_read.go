package metadata

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// read reads a metadata file and decompresses it if necessary. The limit maxBytes applies both before and after decompression.
func (f *Files) read(ctx context.Context, warehouse string, location string, maxBytes int64) ([]byte, error) {
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return nil, err
	}
	body, err := store.Get(ctx, location, maxBytes)
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return nil, ledger.RefuseBecause(ledger.KindNotFound, err, "Failed to open input stream for file: %s", location)
	case err != nil:
		return nil, StoreFailed(err, "The metadata file can't be read")
	}
	if storage.IsCompressed(body) {
		body, err = storage.Decompress(body, maxBytes)
		switch {
		case errors.Is(err, storage.ErrCorrupt):
			return nil, ledger.RefuseBecause(ledger.KindInvalid, err, "Invalid metadata file %q: it is damaged", usertext.Excerpt(location))
		case err != nil:
			return nil, StoreFailed(err, "The metadata file can't be decompressed")
		}
	}
	return body, nil
}

// Most metadata files are smaller than usualDocument. Files up to smallDocument are read without the lock for large
// files.
const usualDocument, smallDocument = 512 << 10, 8 << 20

// readInSteps is like the method read, for a file that a client names. The file's size is unknown, so readInSteps tries increasing
// size limits, and reserves memory for the current limit during each attempt. Large files are read one at a time, under a lock. The
// caller releases the lock by calling the returned function leave.
func (f *Files) readInSteps(ctx context.Context, warehouse string, location string, maxBytes int64) (doc []byte, leave func(), err error) {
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
		doc, err = f.read(ctx, warehouse, location, limit)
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
		err = CheckMemory(ctx, fmt.Sprintf("The metadata file has more than %d MB", fits>>20), account.Limit()+1)
	}
	return nil, nil, err
}

// ReadOld reads the metadata file that an earlier response named. The file may have been deleted since.
func (f *Files) ReadOld(ctx context.Context, warehouse string, location string, maxBytes int64) ([]byte, error) {
	doc, leave, err := f.readInSteps(ctx, warehouse, location, maxBytes)
	if err == nil {
		err = reserveStored(ctx, int64(len(doc)))
		leave()
	}
	// The client is repeating a request that has already been applied. The following error kinds would suggest that the request was not applied,
	// so replace them.
	switch ledger.KindOf(err) {
	case ledger.KindNotFound, ledger.KindInvalid:
		return nil, ledger.RefuseBecause(ledger.KindCommitUnknown, err, "The change was made before; its result has been deleted since")
	case ledger.KindTooLarge, ledger.KindBusy:
		return nil, ledger.RefuseBecause(ledger.KindCommitUnknown, err, "The change was made before; this node lacks the memory to show its result")
	default:
		return doc, err
	}
}

// CheckExists refuses a metadata file that is missing.
func (f *Files) CheckExists(ctx context.Context, warehouse, location string) error {
	store, err := f.Store(ctx, warehouse)
	if err != nil {
		return err
	}
	exists, err := store.Exists(ctx, location)
	switch {
	case err != nil:
		return StoreFailed(err, "The object store failed to report whether the table's metadata file exists")
	case !exists:
		return ledger.Refuse(ledger.KindNotFound, "Failed to open input stream for file: %s", location)
	}
	return nil
}

// ReadTable reads and parses a metadata file. The caller must call the returned function leave, which releases the lock for large files. Old
// files of format version 1 have no UUID, but clients assert the table's UUID in each commit. If the file has no UUID, the table gets the
// value of the parameter uuid.
func (f *Files) ReadTable(ctx context.Context, warehouse string, location, uuid string) (t *iceberg.Table, leave func(), err error) {
	doc, leave, err := f.readInSteps(ctx, warehouse, location, f.opts.MaxBytes)
	if err != nil {
		return nil, nil, err
	}
	if err = reserve(ctx, "The metadata file is too large", iceberg.FileCost(doc)); err == nil {
		t, err = parseTable(location, doc)
	}
	if err != nil {
		leave()
		return nil, nil, err
	}
	return t.WithUUID(uuid), leave, nil
}

func parseTable(location string, doc []byte) (*iceberg.Table, error) {
	t, err := iceberg.ParseTable(doc)
	if err == nil {
		return t, nil
	}
	if len(doc) <= smallDocument && bytes.Contains(doc, []byte(`"view-uuid"`)) {
		if _, viewErr := iceberg.ParseView(doc); viewErr == nil {
			return nil, ledger.Refuse(ledger.KindInvalid, "Invalid table metadata file %q: it is the metadata of a view", usertext.Excerpt(location))
		}
	}
	refusal := Refusal(err)
	return nil, ledger.RefuseBecause(ledger.KindOf(refusal), err, "Invalid table metadata file %q: %s", usertext.Excerpt(location), ledger.MessageOf(refusal))
}

// ReadView reads and parses a view's metadata file.
func (f *Files) ReadView(ctx context.Context, warehouse string, location string) (*iceberg.View, error) {
	doc, leave, err := f.readInSteps(ctx, warehouse, location, MaxViewBytes)
	if err != nil {
		return nil, err
	}
	defer leave()
	if err := reserve(ctx, "The view's metadata file is too large", iceberg.BodyCost(doc)); err != nil {
		return nil, err
	}
	view, err := iceberg.ParseView(doc)
	if err != nil {
		return nil, ledger.RefuseBecause(ledger.KindInvalid, err, "Invalid view metadata file %q: %s", usertext.Excerpt(location), err)
	}
	return view, nil
}

// ReadEarlier reads an older metadata file of a table. It returns nil if the file is missing, too large, inaccessible
// or damaged, or if it belongs to another table. It returns an error only if a retry may succeed.
func (f *Files) ReadEarlier(ctx context.Context, warehouse string, location, uuid string) (*iceberg.Table, error) {
	old, err := f.readSmall(ctx, warehouse, location)
	if kind := ledger.KindOf(err); kind == ledger.KindBusy || (kind == ledger.KindUnavailable && !errors.Is(err, storage.ErrDenied)) {
		return nil, err
	}
	if old == nil || old.WithUUID(uuid).UUID() != uuid {
		return nil, nil
	}
	return old.WithUUID(uuid), nil
}

// readSmall reads and parses a metadata file of at most smallDocument bytes, without taking the lock for large files. If the file does not fit
// into memory or can't be parsed, readSmall returns nil.
func (f *Files) readSmall(ctx context.Context, warehouse, location string) (*iceberg.Table, error) {
	doc, err := f.read(ctx, warehouse, location, smallDocument)
	cost := iceberg.FileCost(doc)
	if err != nil || cost > budget.Of(ctx).Limit() {
		return nil, err
	}
	if err := reserveStored(ctx, cost); err != nil {
		return nil, err
	}
	defer budget.Of(ctx).Shrink(cost)
	t, _ := iceberg.ParseTable(doc)
	return t, nil
}
