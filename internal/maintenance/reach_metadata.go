package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

// ReadMetadata reads a table's metadata file.
func ReadMetadata(ctx context.Context, store Reader, location string) (*iceberg.Table, error) {
	body, err := read(ctx, store, location, false)
	if err != nil {
		return nil, err
	}
	if storage.IsCompressed(body) {
		body, err = storage.Decompress(body, maxFileBytes)
	}
	var t *iceberg.Table
	if err == nil {
		t, err = iceberg.ParseTable(body)
	}
	if err != nil {
		return nil, fmt.Errorf("metadata file %s %w: %w", location, ErrUnreadable, err)
	}
	return t, nil
}

// metadataFiles visits the older metadata files of a table, the oldest log first, and then the current one.
func (w *walk) metadataFiles(ctx context.Context, t *iceberg.Table) error {
	logs, err := w.metadataLogs(ctx, t)
	if err != nil {
		return err
	}
	height := heightMetadata
	for _, log := range slices.Backward(logs) {
		for _, old := range log {
			if old.MetadataFile == w.metadata {
				continue
			}
			if err := w.file(old.MetadataFile, height); err != nil {
				return err
			}
		}
		height++
	}
	location, own := w.reach.inside(w.metadata)
	if !own {
		return w.outside(w.metadata, height)
	}
	return w.visit(File{Location: location, Height: height})
}

// metadataLogs returns the metadata logs of a table, the newest first. A log names only the last metadata
// files, and the oldest of these names those before it.
func (w *walk) metadataLogs(ctx context.Context, t *iceberg.Table) (logs [][]iceberg.MetadataLogEntry, err error) {
	followed := map[string]bool{w.metadata: true}
	for log := t.MetadataLog(); len(log) > 0; {
		logs = append(logs, log)
		oldest, own := w.reach.inside(log[0].MetadataFile)
		if !own || followed[oldest] {
			break
		}
		followed[oldest] = true
		old, err := ReadMetadata(ctx, w.reach.Store, oldest)
		if err != nil && !errors.Is(err, storage.ErrNotFound) && !errors.Is(err, ErrUnreadable) {
			return nil, err
		}
		if err != nil || old.UUID() != t.UUID() {
			break
		}
		log = old.MetadataLog()
	}
	return logs, nil //nolint:nilerr // an old file that is missing or unreadable ends the chain
}
