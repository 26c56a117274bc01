package state

import "sync"

// Caches holds values that are computed from a node's state. The zero value caches nothing.
type Caches struct {
	// Grants and Namespaces are the caches for two keyspaces that are read often and change rarely. Successive states share a
	// cache until a record in its keyspace changes.
	Grants, Namespaces *Cache
	Derived            *Derived
}

// NewCaches returns empty caches.
func NewCaches() Caches {
	return Caches{Grants: &Cache{}, Namespaces: &Cache{}, Derived: &Derived{values: map[string]*derivedValue{}}}
}

// Invalidate records that a key is changed by the log entry with the given index. It must be called before any view shows the
// change. It replaces the affected Cache instead of clearing it, so earlier copies of c keep their old Cache.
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

// Cache stores the results of Cached. It is safe for concurrent use.
type Cache struct {
	mu     sync.RWMutex
	values map[cacheKey]any
	bytes  int
}

type cacheKey struct{ warehouse, name string }

// A cache is emptied when the total size of its keys exceeds maxCacheBytes, because clients can choose arbitrary keys. The
// values need no limit: the size of the state bounds them.
const maxCacheBytes, cacheEntryBytes = 4 << 20, 96

// Cached calls derive and caches its result in c, which may be nil. derive must read only the cache's keyspace. Callers must
// not modify the result.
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
