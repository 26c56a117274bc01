package rows

import (
	"context"
	"math"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// KeyCache applies equality deletes to one data file after another. It reads each delete file once, as long as the deleted keys fit
// into the cache's memory limit.
type KeyCache struct {
	matcher   matcher
	inspector *Inspector
}

// NewKeyCache returns an empty cache.
func NewKeyCache(store Store, t *iceberg.Table, memoryBytes int64) (*KeyCache, error) {
	inspector, err := NewInspector(store, t)
	if err != nil {
		return nil, err
	}
	return &KeyCache{matcher{store: store, table: t, mapping: inspector.mapping, limit: memoryBytes, cached: map[*scan.File]bool{}}, inspector}, nil
}

// Match returns the rows of a data file that the given equality deletes remove. It returns a refusal if clients disagree on these
// rows. The caller must pass only deletes that apply to the file. After an error, the cache must not be used.
func (c *KeyCache) Match(ctx context.Context, file *scan.File, deletes []Sequenced) (*Positions, error) {
	m, data := &c.matcher, Sequenced{File: file, SequenceNumber: math.MaxInt64}
	var unread []Sequenced
	for _, d := range deletes {
		// The caller has passed only deletes that apply to the data file. To make them all match, treat the file as older than each
		// delete, and as part of the delete's partition if the delete has one.
		data.SequenceNumber, data.Scope = min(data.SequenceNumber, d.SequenceNumber-1), max(data.Scope, d.Scope)
		if !m.cached[d.File] {
			unread = append(unread, d)
		}
	}
	m.data, m.matches = []Sequenced{data}, make([]Match, 1)
	for i, fetch := range prefetch(ctx, m.store, len(unread), func(i int) *scan.File { return unread[i].File }) {
		d := unread[i]
		if err := c.inspector.CheckKeys(d.File.EqualityIDs); err != nil {
			return nil, err
		}
		m.cached[d.File] = true // addFile clears this if the memory gets full.
		if err := m.addFile(ctx, d, fetch); err != nil {
			return nil, &FileError{d.File, err}
		}
	}
	err := m.search(ctx)
	if err == nil {
		err = m.matches[0].Refused
	}
	return m.matches[0].Deleted, err
}
