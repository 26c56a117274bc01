package metadata

import (
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Cache reads tables' metadata from the state and caches the newest version of each table: the document for loads,
// the decoded metadata for commits, and the table's paths.
type Cache struct {
	documents *newest.Cache[[][]byte]
	tables    *newest.Cache[*iceberg.Table]
	named     *newest.Cache[[]iceberg.NamedLocation]
	lookup    func(hit bool) // may be nil

	// A table may be too large for the cache. The next two fields keep each request from making its own copy: concurrent requests
	// share one copy, and only one large table is decoded at a time.
	shared   singleflight.Group
	decoding sync.Mutex
	// joining limits how many documents are read from the state at once.
	joining chan struct{}
	// lent limits the extra memory that commits may borrow to hold the text of tables. A commit borrows when its own memory account is
	// full; see ReserveText.
	lent *semaphore.Weighted
}

// joinsAtOnce limits how many documents are read from the state at once. This many reads keep a disk busy.
const joinsAtOnce = 16

// NewCache returns a cache whose total size is about 2.1 times bytes. If lookup is not nil, it is called for each lookup of a document.
func NewCache(bytes int64, lookup func(hit bool)) *Cache {
	documents := newest.New[[][]byte](bytes / 2)
	// Tables get the larger share, because a large document uses the memory of its decoded table.
	tableBytes := bytes + bytes/2
	tables := newest.New[*iceberg.Table](tableBytes)
	named := newest.New[[]iceberg.NamedLocation](bytes / 8) // 8 MiB are enough for some 30,000 tables
	return &Cache{
		documents: documents, tables: tables, named: named, lookup: lookup,
		joining: make(chan struct{}, joinsAtOnce), lent: semaphore.NewWeighted(tableBytes),
	}
}

// documentName names a table's document, with all snapshots or only referenced ones.
func documentName(id []byte, refsOnly bool) string {
	if refsOnly {
		return string(id) + "refs"
	}
	return string(id)
}

// cachedAs returns the cache key of a table version. Each past version gets its own key, so that it does not compete with the newest one.
func cachedAs(v *state.View, id []byte, revision uint64) []byte {
	if v.IsPast() {
		return binary.BigEndian.AppendUint64(slices.Clip(id), revision)
	}
	return id
}

// Document returns the metadata document of a table version.
func (c *Cache) Document(v *state.View, id []byte, revision uint64, refsOnly bool) ([][]byte, error) {
	cached := cachedAs(v, id, revision)
	doc, hit := c.documents.Get(documentName(cached, refsOnly), revision)
	if !hit {
		_, hit = c.tables.Get(string(cached), revision)
	}
	if c.lookup != nil {
		c.lookup(hit)
	}
	if doc != nil {
		return doc, nil
	}
	joined, err, _ := c.shared.Do(fmt.Sprint("document ", revision, documentName(cached, refsOnly)), func() (any, error) {
		doc, err := c.join(v, id, revision, refsOnly, hit)
		if err == nil {
			c.keepDocument(documentName(cached, refsOnly), revision, doc)
		}
		return doc, err
	})
	doc, _ = joined.([][]byte)
	return slices.Clip(doc), err
}

// join assembles a table's document. It joins a small document directly from the stored parts, unless the table
// is already decoded or refsOnly is set. Otherwise it builds the document from the decoded table.
func (c *Cache) join(v *state.View, id []byte, revision uint64, refsOnly, decoded bool) ([][]byte, error) {
	if !decoded && !refsOnly {
		joined, n, err := c.joinStored(v, id)
		if err != nil || n <= maxCachedDocument {
			return [][]byte{joined}, err
		}
	}
	t, err := c.Table(v, id, revision)
	if err != nil {
		return nil, err
	}
	return t.Pieces(refsOnly), nil
}

func (c *Cache) joinStored(v *state.View, id []byte) (joined []byte, size int, err error) {
	c.joining <- struct{}{}
	defer func() { <-c.joining }()
	return readStored(v, id, maxCachedDocument, iceberg.JoinParts)
}

// maxCachedDocument limits the size of a cached document. A larger document needs no cache entry: it can be assembled quickly from the
// decoded table, and then shares the table's memory.
const maxCachedDocument = 1 << 20

// PutDocument caches the whole document of a new table version.
func (c *Cache) PutDocument(id []byte, revision uint64, doc [][]byte) {
	c.keepDocument(documentName(id, false), revision, doc)
}

func (c *Cache) keepDocument(name string, revision uint64, doc [][]byte) {
	if n := Size(doc); n <= maxCachedDocument {
		c.documents.Keep(name, revision, doc, n)
	}
}

// Table returns the decoded metadata of a table version.
func (c *Cache) Table(v *state.View, id []byte, revision uint64) (*iceberg.Table, error) {
	cached := string(cachedAs(v, id, revision))
	if t, _ := c.tables.Get(cached, revision); t != nil {
		return t, nil
	}
	decoded, err, _ := c.shared.Do(fmt.Sprint("table ", revision, cached), func() (any, error) {
		return c.decode(v, id, revision)
	})
	t, _ := decoded.(*iceberg.Table)
	return t, err
}

// Outline returns a table version, possibly without its snapshots and logs. If the decoded table is in the cache, Outline returns the whole
// table. Otherwise it decodes the table without snapshots and logs.
func (c *Cache) Outline(v *state.View, id []byte, revision uint64) (*iceberg.Table, error) {
	if t, _ := c.tables.Get(string(cachedAs(v, id, revision)), revision); t != nil {
		return t, nil
	}
	return ReadOutline(v, id, nil)
}

// Carry moves a table's decoded metadata in the cache from one revision to another. Use it if the table's record has changed but its
// metadata has not.
func (c *Cache) Carry(id []byte, from, to uint64) {
	if t, _ := c.tables.Get(string(id), from); t != nil {
		c.PutTable(id, to, t, int(t.TextBytes()))
	}
}

// decode reads a table version from the state and caches it.
func (c *Cache) decode(v *state.View, id []byte, revision uint64) (*iceberg.Table, error) {
	large := false
	t, n, err := readStored(v, id, math.MaxInt, func(head []byte, parts iter.Seq[iceberg.Part]) (*iceberg.Table, error) {
		defer func() {
			if large {
				c.decoding.Unlock()
			}
		}()
		return iceberg.TableFromParts(head, func(yield func(iceberg.Part) bool) {
			read := len(head)
			for part := range parts {
				if read += len(part.JSON); read > maxCachedDocument && !large {
					large = true
					c.decoding.Lock()
				}
				if !yield(part) {
					return
				}
			}
		})
	})
	if err != nil {
		return nil, err
	}
	// After a commit on another node, most of the history equals that of the cached version, which is already compressed.
	if other, ok := c.tables.Any(string(id)); ok {
		t = t.ShareWith(other)
	}
	c.PutTable(cachedAs(v, id, revision), revision, t, n)
	return t, nil
}

// PutTable caches decoded metadata; bytes is the size of its document. The memory is estimated as that size plus
// an eighth, a fixed amount, and the table's properties and parsed schemas.
func (c *Cache) PutTable(id []byte, revision uint64, t *iceberg.Table, bytes int) {
	const fixed = 2 << 10
	c.tables.Keep(string(id), revision, t, fixed+bytes+bytes/8+int(t.DecodedBytes()))
}

// Size returns the total number of bytes in the pieces of a document.
func Size(doc [][]byte) int {
	n := 0
	for _, piece := range doc {
		n += len(piece)
	}
	return n
}

// Remove removes all that is cached of a dropped table.
func (c *Cache) Remove(id []byte) {
	c.documents.Remove(documentName(id, false))
	c.documents.Remove(documentName(id, true))
	c.tables.Remove(string(id))
	c.named.Remove(string(id))
}

// Paths returns the current paths in the document of a table version, as iceberg.Table.Paths does.
func (c *Cache) Paths(id []byte, revision uint64, doc [][]byte) ([]iceberg.NamedLocation, error) {
	if kept, ok := c.named.Get(string(id), revision); ok && revision != 0 {
		return kept, nil
	}
	named, err := iceberg.ReadPaths(doc...)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if revision != 0 { // a staged table has no generation
		size := 0
		for _, n := range named {
			size += len(n.Location)
		}
		c.named.Keep(string(id), revision, named, size)
	}
	return named, nil
}
