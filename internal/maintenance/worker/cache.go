package worker

import (
	"context"
	"strings"
	"sync"

	"github.com/floeberg/floeberg/internal/storage"
)

// maxCachedBytes bounds a manifestCache.
const maxCachedBytes = 8 << 20

// manifestCache is a store that caches manifests and manifest lists, because each part of a run begins by reading the same files.
type manifestCache struct {
	storage.Store
	mu     sync.Mutex
	bodies map[string][]byte
	bytes  int
}

// Get reads a whole file. The caller must not change the result.
func (c *manifestCache) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	c.mu.Lock()
	body, cached := c.bodies[location]
	c.mu.Unlock()
	if cached && int64(len(body)) <= maxBytes {
		return body, nil
	}
	body, err := c.Store.Get(ctx, location, maxBytes)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && strings.HasSuffix(location, ".avro") && c.bytes+cap(body) <= maxCachedBytes {
		c.bodies[location] = body
		c.bytes += cap(body)
	}
	return body, err
}
