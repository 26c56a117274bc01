package importer

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// mayHaveLeft reports whether an item is missing from the warehouse, although an earlier import has fenced it.
func (i *Item) mayHaveLeft() bool { return i.wasFenced() && i.here == "" }

// checkNotDropped returns an error if a fenced table was dropped from the warehouse, under any name. Importing it again could
// lose data, because the metastore's version may lack the commits that were made in the warehouse.
func (i *Import) checkNotDropped(ctx context.Context, it *Item, raw json.RawMessage) error {
	if !it.mayHaveLeft() || raw == nil {
		return nil
	}
	source, err := it.listed.document(raw)
	if err != nil {
		return skipped(err)
	}
	i.dropped.once.Do(func() { i.dropped.byUUID, i.dropped.err = i.listDropped(ctx) })
	if d, found := i.dropped.byUUID[strings.ToLower(source.Metadata.TableUUID)]; found {
		return &itemError{Skipped, fmt.Sprintf("it was dropped here: bring it back with floeberg table undrop %s, or leave it out with --exclude", client.Name(d.Path))}
	}
	if it.laterCommit != "" {
		return &itemError{Skipped, fmt.Sprintf("it was changed here since its fence, and then unregistered or dropped: leave it out with --exclude, "+
			"or run floeberg table register with %s to keep those commits, or with %s to give them up", it.laterCommit, it.file)}
	}
	return i.dropped.err
}

// listDropped returns the warehouse's dropped tables, keyed by lowercase UUID. If several tables have the same UUID, it keeps the table that
// was dropped last.
func (i *Import) listDropped(ctx context.Context) (map[string]management.Dropped, error) {
	byUUID := map[string]management.Dropped{}
	for page, err := range client.List(ctx, i.Target, management.OpListDropped) {
		if err != nil {
			return nil, err
		}
		for _, d := range page.Dropped {
			if d.UUID != nil && d.DroppedAt.After(byUUID[strings.ToLower(*d.UUID)].DroppedAt) {
				byUUID[strings.ToLower(*d.UUID)] = d
			}
		}
	}
	return byUUID, nil
}
