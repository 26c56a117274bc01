package reach

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

const (
	// maxFileBytes bounds a metadata file, manifest list or manifest in memory.
	maxFileBytes = 256 << 20
	// readsAtOnce is the number of concurrent reads, which hide the latency of a distant store. bytesAtOnce bounds
	// their total size.
	readsAtOnce, bytesAtOnce = 16, 32 << 20
	// usualBytes is the size that is assumed for a file of unknown size. Most such files are smaller.
	usualBytes = 1 << 20
)

// expectedBytes returns the size limit that applies when the file is read in parallel with other files. A file that exceeds the
// limit is read again, alone.
func (f *index) expectedBytes() int64 { return min(max(f.Size, usualBytes), maxFileBytes) }

// together returns the size of the next batch: how many files from the start of the slice can be read concurrently.
func together(files []*index) int {
	n, bytes := 1, files[0].expectedBytes()
	for ; n < min(len(files), readsAtOnce); n++ {
		if bytes += files[n].expectedBytes(); bytes > bytesAtOnce {
			break
		}
	}
	return n
}

// readEach reads files, several at a time. It passes each file to the callback, in the order of the slice. If a file can't be read, readEach
// sets the file's Missing or Damage field.
func (w Walker) readEach(ctx context.Context, files []*index, use func(f *index, body []byte) error) error {
	type result struct {
		body []byte
		err  error
	}
	for len(files) > 0 {
		some := files[:together(files)]
		files = files[len(some):]
		results, err := parallel.Map(ctx, parallel.AtOnce(readsAtOnce), some, func(ctx context.Context, f *index) (a result, _ error) {
			if w.reads(f) {
				a.body, a.err = w.Store.Get(ctx, f.Location, f.expectedBytes())
			}
			return a, nil
		})
		if err != nil {
			return err
		}
		for i, f := range some {
			body, err := results[i].body, results[i].err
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
