package reach

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

const (
	// maxFileBytes bounds a metadata file, manifest list or manifest in memory.
	maxFileBytes = 256 << 20
	// minAheadBytes is the least Walker.AheadBytes.
	minAheadBytes = 16 << 20
	// lookupsAtOnce limits the files whose existence is checked together.
	lookupsAtOnce = 16
	// usualBytes is the size that is assumed for a file of unknown size. Most such files are smaller.
	usualBytes = 1 << 20
)

// expectedBytes returns the size limit that applies when the file is read in parallel with other files. A file that exceeds the
// limit is read again, alone.
func (f *index) expectedBytes() int64 { return min(max(f.Size, usualBytes), maxFileBytes) }

// readEach passes each file to the callback, in the order of the slice, and reads the next files meanwhile. If a file can't be read, readEach
// sets the file's Missing or Damage field.
func (w Walker) readEach(ctx context.Context, files []*index, use func(f *index, body []byte) error) error {
	size := func(i int) int64 { return files[i].expectedBytes() }
	read := func(ctx context.Context, i int) ([]byte, error) {
		if !w.reads(files[i]) {
			return nil, nil
		}
		return w.Store.Get(ctx, files[i].Location, size(i))
	}
	bodies := pipeline.NewReadAhead(ctx, len(files), max(w.AheadBytes, minAheadBytes), size, read)
	defer bodies.Stop()
	for i, f := range files {
		body, err := bodies.Get(i)
		if errors.Is(err, storage.ErrTooLarge) {
			body, err = w.Store.Get(ctx, f.Location, maxFileBytes)
		}
		switch {
		case err == nil:
			f.Size = int64(len(body))
		case errors.Is(err, storage.ErrNotFound):
			f.Missing = true
		case isDamage(err):
			f.Damage = &Damage{f.Location, err}
		default:
			return err
		}
		if err := use(f, body); err != nil {
			return err
		}
	}
	return nil
}

// isDamage reports whether a store's error means that a file exists but is permanently unreadable.
func isDamage(err error) bool {
	return errors.Is(err, storage.ErrTooLarge) || errors.Is(err, storepath.ErrInvalid)
}

// ReadMetadata reads a table's metadata file. The error is a *Damage or that of the store.
func ReadMetadata(ctx context.Context, store Store, location string) (*iceberg.Table, error) {
	body, err := store.Get(ctx, location, maxFileBytes)
	if err != nil && !isDamage(err) {
		return nil, err
	}
	if err == nil && storage.IsCompressed(body) {
		body, err = storage.Decompress(body, maxFileBytes)
	}
	var t *iceberg.Table
	if err == nil {
		t, err = iceberg.ParseTable(body)
	}
	if err != nil {
		return nil, &Damage{location, err}
	}
	return t, nil
}
