package maintenance

import (
	"context"

	"golang.org/x/sync/semaphore"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

const (
	// A search reads searchTablesAtOnce tables at once. Together they read at most searchReadsAtOnce manifests and manifest lists, which
	// leaves half of the store's slots to commits.
	searchTablesAtOnce, searchReadsAtOnce = 8, 32
	// largeManifestBytes is the size above which only one table at a time may have manifests in the node's memory.
	largeManifestBytes = 1 << 20
)

// readTogether calls read for several tables at once.
func (s *search) readTogether(ctx context.Context, tables []*usedFiles) error {
	requests, large := semaphore.NewWeighted(searchReadsAtOnce), semaphore.NewWeighted(1)
	return parallel.Each(ctx, parallel.AtOnce(len(tables)), tables, func(ctx context.Context, _ int, found *usedFiles) error {
		found.limits = &readLimits{requests: requests, large: large, busy: make(chan struct{}, 1)}
		defer found.limits.release()
		return s.read(ctx, found)
	})
}

// readLimits limits the reads of one of the tables that are read together.
type readLimits struct {
	// requests and large are shared by all tables. A table holds large from its first large file to its end.
	requests, large *semaphore.Weighted

	busy       chan struct{} // a lock for holdsLarge
	holdsLarge bool
}

// apply returns a store that keeps the limits. If l is nil, there are none.
func (l *readLimits) apply(store reach.Store) reach.Store {
	if l == nil {
		return store
	}
	return limitedStore{store, l}
}

func (l *readLimits) acquireLarge(ctx context.Context) (err error) {
	l.busy <- struct{}{}
	defer func() { <-l.busy }()
	if !l.holdsLarge {
		err = l.large.Acquire(ctx, 1)
		l.holdsLarge = err == nil
	}
	return err
}

// release must be called after the table's last read.
func (l *readLimits) release() {
	if l.holdsLarge {
		l.large.Release(1)
	}
}

type limitedStore struct {
	store  reach.Store
	limits *readLimits
}

// Get implements reach.Store. A walk asks for more than largeManifestBytes only if it knows that the file is larger.
func (s limitedStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	if maxBytes > largeManifestBytes {
		if err := s.limits.acquireLarge(ctx); err != nil {
			return nil, err
		}
	}
	if err := s.limits.requests.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer s.limits.requests.Release(1)
	return s.store.Get(ctx, location, maxBytes)
}
