package worker

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
	"github.com/floeberg/floeberg/internal/storage"
)

// inputStore is the store from which a compaction reads. If a file is permanently unreadable, the store returns a refusal, so that the
// compaction continues without that file.
type inputStore struct{ *ownStore }

func (w *worker) inputs() inputStore { return inputStore{w.store} }

// Get reads a whole file.
func (s inputStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	body, err := s.ownStore.Get(ctx, location, maxBytes)
	return body, refuseUnreadable(err)
}

// ReadRange reads a part of a file.
func (s inputStore) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	body, err := s.ownStore.ReadRange(ctx, location, offset, length)
	return body, refuseUnreadable(err)
}

// unreadableError is a refusal that also forbids passing the table to an engine.
type unreadableError string

func (e unreadableError) Error() string { return string(e) }
func (unreadableError) Unwrap() []error { return []error{rewrite.ErrRefused, rewrite.ErrUnsafe} }

func refuseUnreadable(err error) error {
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return unreadableError(err.Error() + "; restore the file, or remove it from the table")
	case errors.Is(err, storage.ErrTooShort), errors.Is(err, storage.ErrTooLarge):
		return unreadableError(err.Error() + "; the table's metadata has another size for the file")
	case isSkipError(err), errors.Is(err, storage.ErrLink):
		return unreadableError(err.Error())
	}
	return err
}
