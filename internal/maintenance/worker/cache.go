package worker

import (
	"context"
	"strings"
	"sync"

	"github.com/floeberg/floeberg/internal/storage"
)

// cacheBytes returns the limit for all cached manifests of this process.
func cacheBytes() int64 { return min(memoryLimit()/16, 64<<20) }

// manifestCache is a store that caches manifests and manifest lists, because each part of a run begins by reading the same files.
// A full cache takes no more files: the parts read them in the same order, so an eviction would remove the files that are needed next.
type manifestCache struct {
	storage.Store
	limit int64

	mu     sync.Mutex
	bodies map[string][]byte
	bytes  int64
}

func newManifestCache(store storage.Store, limit int64) *manifestCache {
	return &manifestCache{Store: store, limit: limit, bodies: map[string][]byte{}}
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
	if err != nil || !strings.HasSuffix(location, ".avro") {
		return body, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if bytes := c.bytes + int64(cap(body)-cap(c.bodies[location])); bytes <= c.limit {
		c.bodies[location], c.bytes = body, bytes
	}
	return body, nil
}

// evict removes files from the cache.
func (c *manifestCache) evict(locations []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, location := range locations {
		c.bytes -= int64(cap(c.bodies[location]))
		delete(c.bodies, location)
	}
}

// empty removes all files from the cache.
func (c *manifestCache) empty() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.bodies)
	c.bytes = 0
}
