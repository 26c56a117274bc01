package state

import "sync"

// Caches holds values that are computed from a node's state. The zero value caches nothing.
type Caches struct {
	// Grants and Namespaces are for two keyspaces that are read often and change rarely. All states with the same records in a
	// keyspace share its cache.
	Grants, Namespaces *Cache
	Derived            *Derived
}

// NewCaches returns empty caches.
func NewCaches() Caches {
	return Caches{Grants: &Cache{}, Namespaces: &Cache{}, Derived: &Derived{values: map[string]*derivedValue{}}}
}

// Invalidate must be called when the log entry with an index changes a key, before a view shows that. Copies of c keep their Cache.
func (c *Caches) Invalidate(key []byte, index uint64) {
	if c.Derived != nil && isTracked(key) {
		c.Derived.changes.add(key, index)
	}
	switch Space(key[0]) {
	case SpaceGrant:
		c.Grants = &Cache{}
	case SpaceNamespace:
		c.Namespaces = &Cache{}
	}
}

// Cache has the values of Cached. It is safe for concurrent use.
type Cache struct {
	mu     sync.RWMutex
	values map[cacheKey]any
	bytes  int
}

type cacheKey struct{ warehouse, name string }

// A cache starts again when its keys reach maxCacheBytes, because clients choose them. The state's size limits the values.
const maxCacheBytes, cacheEntryBytes = 4 << 20, 96

// Cached returns the result of derive, which must read only the cache's keyspace. Callers must not change it. The cache may be nil.
func Cached[T any](c *Cache, warehouse, name string, derive func() (T, error)) (T, error) {
	if c == nil {
		return derive()
	}
	key := cacheKey{warehouse, name}
	c.mu.RLock()
	value, ok := c.values[key].(T)
	c.mu.RUnlock()
	if ok {
		return value, nil
	}
	value, err := derive()
	if err != nil {
		return value, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || c.bytes > maxCacheBytes {
		c.values, c.bytes = map[cacheKey]any{}, 0
	}
	c.values[key] = value
	c.bytes += cacheEntryBytes + len(warehouse) + len(name)
	return value, nil
}
