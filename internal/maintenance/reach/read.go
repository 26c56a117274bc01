package reach

import (
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

const (
	// maxFileBytes bounds a metadata file, manifest list or manifest in memory.
	maxFileBytes = 256 << 20
	// readsAtOnce keeps a distant store busy. Files above aheadBytes are read one at a time, to bound memory.
	readsAtOnce, aheadBytes = 16, 1 << 20
)

// readEach reads files, several at a time, and calls use for each in their order. It records in a file that it is missing or
// damaged.
func (w Walker) readEach(ctx context.Context, files []*index, use func(f *index, body []byte) error) error {
	type answer struct {
		body []byte
		err  error
	}
	for some := range slices.Chunk(files, readsAtOnce) {
		answers, err := parallel.Map(ctx, parallel.AtOnce(readsAtOnce), some, func(ctx context.Context, f *index) (a answer, _ error) {
			if w.reads(f) {
				a.body, a.err = w.Store.Get(ctx, f.Location, aheadBytes)
			}
			return a, nil
		})
		if err != nil {
			return err
		}
		for i, f := range some {
			body, err := answers[i].body, answers[i].err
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

// isDamage reports whether an error of a store would come with each attempt to read a file that exists.
func isDamage(err error) bool {
	return errors.Is(err, storage.ErrTooLarge) || errors.Is(err, storage.ErrInvalidLocation)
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
