package catalog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// tableCache reads tables' metadata from the state and caches the newest generations:
// documents for loads, decoded metadata for commits, and their paths.
type tableCache struct {
	documents *newest.Cache[[][]byte]
	tables    *newest.Cache[*iceberg.Table]
	named     *newest.Cache[[]iceberg.NamedLocation]
	lookup    func(hit bool) // may be nil

	// A table may be too large for the cache. So that each request does not make a copy of its own, those that come
	// together share one, and only one large table is decoded at a time.
	shared   singleflight.Group
	decoding sync.Mutex
	// joining limits the documents that are read from the state at once.
	joining chan struct{}
	// lent limits the text of tables that commits hold outside of their accounts; see plan.reserveText.
	lent *semaphore.Weighted
}

// joinsAtOnce is enough to keep a disk busy.
const joinsAtOnce = 16

func newTableCache(bytes int64, lookup func(hit bool)) (*tableCache, error) {
	documents, err := newest.New[[][]byte](bytes / 2)
	if err != nil {
		return nil, fmt.Errorf("catalog: document cache: %w", err)
	}
	// Large documents need no other memory than that of their table.
	tableBytes := bytes + bytes/2
	tables, err := newest.New[*iceberg.Table](tableBytes)
	if err != nil {
		return nil, fmt.Errorf("catalog: table cache: %w", err)
	}
	named, err := newest.New[[]iceberg.NamedLocation](bytes / 8) // 8 MiB are enough for some 30,000 tables
	if err != nil {
		return nil, fmt.Errorf("catalog: cache of locations: %w", err)
	}
	return &tableCache{
		documents: documents, tables: tables, named: named, lookup: lookup,
		joining: make(chan struct{}, joinsAtOnce), lent: semaphore.NewWeighted(tableBytes),
	}, nil
}

// documentName names a table's document, with all snapshots or only referenced ones.
func documentName(id []byte, refsOnly bool) string {
	if refsOnly {
		return string(id) + "refs"
	}
	return string(id)
}

// cachedAs returns the id under which a generation is cached. Each one of the past has its own, so that it does not compete
// with the newest.
func cachedAs(v *state.View, e *tableEntry) []byte {
	if v.IsPast() {
		return binary.BigEndian.AppendUint64(slices.Clip(e.record.Id), e.revision)
	}
	return e.record.Id
}

// document returns the metadata document of a generation.
func (c *tableCache) document(v *state.View, e *tableEntry, refsOnly bool) ([][]byte, error) {
	id := cachedAs(v, e)
	doc, hit := c.documents.Get(documentName(id, refsOnly), e.revision)
	if !hit {
		_, hit = c.tables.Get(string(id), e.revision)
	}
	if c.lookup != nil {
		c.lookup(hit)
	}
	if doc != nil {
		return doc, nil
	}
	joined, err, _ := c.shared.Do(fmt.Sprint("document ", e.revision, documentName(id, refsOnly)), func() (any, error) {
		doc, err := c.join(v, e, refsOnly, hit)
		if err == nil {
			c.putDocument(id, e.revision, refsOnly, doc)
		}
		return doc, err
	})
	doc, _ = joined.([][]byte)
	return slices.Clip(doc), err
}

// join makes a document: a small one from the state, unless its table is decoded already.
func (c *tableCache) join(v *state.View, e *tableEntry, refsOnly, decoded bool) ([][]byte, error) {
	if !decoded && !refsOnly {
		joined, n, err := c.joinStored(v, e)
		if err != nil || n <= maxCachedDocument {
			return [][]byte{joined}, err
		}
	}
	t, err := c.table(v, e)
	if err != nil {
		return nil, err
	}
	return t.Pieces(refsOnly), nil
}

func (c *tableCache) joinStored(v *state.View, e *tableEntry) (joined []byte, size int, err error) {
	c.joining <- struct{}{}
	defer func() { <-c.joining }()
	return readStored(v, e.record.Id, maxCachedDocument, iceberg.JoinParts)
}

// maxCachedDocument limits the documents that are cached. Larger ones take little time to join
// from the table, whose memory they share.
const maxCachedDocument = 1 << 20

func (c *tableCache) putDocument(id []byte, revision uint64, refsOnly bool, doc [][]byte) {
	if n := size(doc); n <= maxCachedDocument {
		c.documents.Keep(documentName(id, refsOnly), revision, doc, n)
	}
}

// table returns the decoded metadata of a generation.
func (c *tableCache) table(v *state.View, e *tableEntry) (*iceberg.Table, error) {
	id := string(cachedAs(v, e))
	if t, _ := c.tables.Get(id, e.revision); t != nil {
		return t, nil
	}
	decoded, err, _ := c.shared.Do(fmt.Sprint("table ", e.revision, id), func() (any, error) {
		return c.decode(v, e)
	})
	t, _ := decoded.(*iceberg.Table)
	return t, err
}

// decode reads a generation from the state and caches it.
func (c *tableCache) decode(v *state.View, e *tableEntry) (*iceberg.Table, error) {
	large := false
	t, n, err := readStored(v, e.record.Id, math.MaxInt, func(head []byte, parts iter.Seq[iceberg.Part]) (*iceberg.Table, error) {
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
	c.putTable(cachedAs(v, e), e.revision, t, n)
	return t, nil
}

// readStored makes something of a table's head and parts, and returns their size. It stops
// reading beyond a limit.
func readStored[T any](
	v *state.View, id []byte, limit int, read func(head []byte, parts iter.Seq[iceberg.Part]) (T, error),
) (value T, size int, err error) {
	head, err := readHead(v, id)
	if err != nil {
		return value, 0, err
	}
	size = len(head)
	var failed error
	value, err = read(head, func(yield func(iceberg.Part) bool) {
		failed = eachPart(v, id, func(part iceberg.Part) bool {
			size += len(part.JSON)
			return size <= limit && yield(part)
		})
	})
	if err != nil {
		err = ledger.Unreadable(err)
	}
	return value, size, cmp.Or(failed, err)
}

// putTable caches decoded metadata; bytes is the size of its document. Decoded metadata
// takes an eighth more memory, a fixed amount for each table, and its properties and parsed schemas.
func (c *tableCache) putTable(id []byte, revision uint64, t *iceberg.Table, bytes int) {
	const fixed = 2 << 10
	c.tables.Keep(string(id), revision, t, fixed+bytes+bytes/8+int(t.DecodedBytes()))
}

func size(doc [][]byte) int {
	n := 0
	for _, piece := range doc {
		n += len(piece)
	}
	return n
}

// removeTable removes all that is cached of a dropped table.
func (c *tableCache) removeTable(id []byte) {
	c.documents.Remove(documentName(id, false))
	c.documents.Remove(documentName(id, true))
	c.tables.Remove(string(id))
	c.named.Remove(string(id))
}

var errHeadMissing = errors.New("the table's metadata has no head")

func readHead(v *state.View, id []byte) ([]byte, error) {
	value, ok, err := v.Get(state.HeadKey(id))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok {
		return nil, ledger.Unreadable(errHeadMissing)
	}
	return bytes.Clone(value.Data), nil
}

// eachPart calls fn for each part of a table in order, until it returns false. The bytes
// are valid only during the call.
func eachPart(v *state.View, id []byte, fn func(iceberg.Part) bool) error {
	return eachPartIn(v, state.PartsOf(id), fn)
}

func eachPartIn(v *state.View, keys state.KeyRange, fn func(iceberg.Part) bool) error {
	var failed error
	err := v.Scan(keys, func(key []byte, value state.Value) bool {
		var list uint8
		var ordinal uint64
		if list, ordinal, failed = state.PartOf(key); failed != nil {
			return false
		}
		return fn(iceberg.Part{PartKey: iceberg.PartKey{List: iceberg.List(list), Ordinal: ordinal}, JSON: value.Data})
	})
	if err == nil {
		err = failed
	}
	if err != nil {
		return ledger.Unreadable(err)
	}
	return nil
}

func partsSize(parts []iceberg.Part) int {
	size := 0
	for _, part := range parts {
		size += len(part.JSON)
	}
	return size
}

// writeParts adds the writes that a change of a table's metadata stores.
func writeParts(p *ledger.Plan, id []byte, t *iceberg.Table, ch iceberg.Changes) {
	p.Write(command.PutValue(state.HeadKey(id), t.Head()))
	for _, key := range ch.Delete {
		p.Write(command.DeleteKey(state.PartKey(id, uint8(key.List), key.Ordinal)))
	}
	for _, part := range ch.Put {
		p.Write(command.PutValue(state.PartKey(id, uint8(part.List), part.Ordinal), part.JSON))
	}
}
