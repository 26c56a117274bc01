package worker

import (
	"context"

	"golang.org/x/sync/semaphore"

	"github.com/floeberg/floeberg/internal/storage"
)

// readsAtOnce is the default of storage.Config.MaxConcurrent.
const readsAtOnce = 64

// queuedStore lets reads wait for a slot without a timeout. A worker may have several hundred reads ahead, and the store's own queue
// would fail the last ones if the store is slow.
type queuedStore struct {
	storage.Store
	slots *semaphore.Weighted
}

func newQueuedStore(store storage.Store) queuedStore {
	return queuedStore{store, semaphore.NewWeighted(readsAtOnce)}
}

// Get reads a whole file.
func (s queuedStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	if err := s.slots.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer s.slots.Release(1)
	return s.Store.Get(ctx, location, maxBytes)
}

// ReadRange reads a part of a file.
func (s queuedStore) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	if err := s.slots.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer s.slots.Release(1)
	return s.Store.ReadRange(ctx, location, offset, length)
}
