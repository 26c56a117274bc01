package planner

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/maypok86/otter/v2"
	"golang.org/x/sync/singleflight"

	"github.com/floeberg/floeberg/internal/base/bounded"
	"github.com/floeberg/floeberg/internal/ledger"
)

// cache holds the parsed content of files. The files never change. Concurrent lookups of the same file share one read.
type cache struct {
	entries      bounded.Cache[string, entry]
	reading      singleflight.Group
	hits, misses atomic.Uint64
}

type entry struct {
	value any
	bytes uint32
}

func newCache(bytes int64) (*cache, error) {
	entries, err := otter.New(&otter.Options[string, entry]{
		MaximumWeight: uint64(bytes),
		Weigher:       func(_ string, e entry) uint32 { return e.bytes },
	})
	return &cache{entries: entries}, err
}

// errLeft means that the request that performed a shared read has ended. The other requests that wait for this read get errLeft.
var errLeft = errors.New("the request that read the file has ended")

// lacksRoom reports whether a read failed because the reading request ran out of memory or hit another limit. The same read may
// succeed for another request.
func lacksRoom(err error) bool {
	kind := ledger.KindOf(err)
	return kind == ledger.KindBusy || kind == ledger.KindTooLarge
}

// get returns the value of a key. On a cache miss it calls read, which must use ctx as its context.
func (c *cache) get(ctx context.Context, key string, read func() (value any, bytes int, err error)) (any, error) {
	if e, ok := c.entries.GetIfPresent(key); ok {
		c.hits.Add(1)
		return e.value, nil
	}
	c.misses.Add(1)
	for {
		own := false
		result := c.reading.DoChan(key, func() (any, error) {
			if e, ok := c.entries.GetIfPresent(key); ok { // another call was first
				return e.value, nil
			}
			own = true
			value, bytes, err := read()
			if err != nil {
				if ctx.Err() != nil {
					err = errLeft
				}
				return nil, err
			}
			const overhead = 128 // of the cache itself for an entry
			c.entries.Set(key, entry{value, uint32(min(len(key)+bytes+overhead, 1<<31))})
			return value, nil
		})
		select {
		case r := <-result:
			if !errors.Is(r.Err, errLeft) && (own || !lacksRoom(r.Err)) {
				return r.Val, r.Err
			}
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
	}
}
