package worker

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
	"github.com/floeberg/floeberg/internal/storage"
)

const (
	// A preview returns at most previewTextBytes of values, and reads at most previewReadBytes from the store.
	previewTextBytes = 4 << 20
	previewReadBytes = 256 << 20
)

var errReadLimit = fmt.Errorf("it needs more than %d MiB from the store", previewReadBytes>>20)

// Preview has the first rows of a table, or the reason why they can't be read.
type Preview struct {
	// SnapshotID is nil if main has no snapshot.
	SnapshotID *int64          `json:"SnapshotID"`
	Columns    []PreviewColumn `json:"Columns"`
	// Rows holds each value as text, or nil for null. Truncated is true if the next row would have exceeded previewTextBytes.
	Rows      [][]*string `json:"Rows"`
	Truncated bool        `json:"Truncated"`
	// Retention is set instead of Rows in the preview of a retention rule.
	Retention *RetentionPreview `json:"Retention"`
	// Problem is the reason why the preview failed, or "". StoreFailed is true if a retry may succeed.
	Problem     string `json:"Problem"`
	StoreFailed bool   `json:"StoreFailed"`
	// FileMissing is true if the store lacks a file of the table.
	FileMissing bool `json:"FileMissing"`
}

// PreviewColumn is a top-level column.
type PreviewColumn struct {
	Name string `json:"Name"`
	Type string `json:"Type"`
}

// sendPreview reads the first rows of the table and sends them to the node.
func (w *worker) sendPreview(ctx context.Context) error {
	w.store.store = &limitedStore{Store: w.store.store}
	preview, err := w.readPreview(ctx)
	if err != nil {
		preview = &Preview{Problem: err.Error(), StoreFailed: errors.Is(err, storage.ErrUnavailable), FileMissing: errors.Is(err, storage.ErrNotFound)}
	}
	_, err = w.call(ctx, &Call{Op: OpPreview, Preview: preview})
	return err
}

func (w *worker) readPreview(ctx context.Context) (*Preview, error) {
	t, err := w.load(ctx, OpLoad)
	if err != nil {
		return nil, err
	}
	if w.Retention != nil {
		return w.previewRetention(ctx, t.meta)
	}
	head, err := rewrite.ReadHead(ctx, w.store, t.meta, w.PreviewRows, previewTextBytes)
	if err != nil {
		return nil, err
	}
	preview := &Preview{Rows: head.Rows, Truncated: head.Truncated}
	if id, ok := t.meta.CurrentSnapshotID(); ok {
		preview.SnapshotID = &id
	}
	for _, f := range head.Fields {
		preview.Columns = append(preview.Columns, PreviewColumn{f.Name, f.Type.String()})
	}
	return preview, nil
}

// limitedStore fails once previewReadBytes have been read.
type limitedStore struct {
	storage.Store
	read atomic.Int64
}

// Get reads a whole file.
func (s *limitedStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	body, err := s.Store.Get(ctx, location, maxBytes)
	if s.read.Add(int64(len(body))) > previewReadBytes {
		return nil, errReadLimit
	}
	return body, err
}

// ReadRange reads a part of a file.
func (s *limitedStore) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	if s.read.Add(int64(length)) > previewReadBytes {
		return nil, errReadLimit
	}
	return s.Store.ReadRange(ctx, location, offset, length)
}
