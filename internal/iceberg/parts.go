package iceberg

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// List identifies a list of parts. A part is an element of a table's metadata document, such as a snapshot, that is stored on its
// own. The rest of the document is the head.
type List uint8

// The lists in document order. Stored keys contain these numbers: never change or reuse
// one.
const (
	Snapshots           List = 1
	SnapshotLog         List = 2
	MetadataLog         List = 3
	Statistics          List = 4
	PartitionStatistics List = 5

	// The lists below are stored as parts only if the head is small (see Table.WithSmallHead). Otherwise the head itself contains their elements.

	Schemas        List = 6
	PartitionSpecs List = 7
	SortOrders     List = 8
	EncryptionKeys List = 9
	// Members has one element: an object with the members that rarely change, such as the
	// properties.
	Members List = 10

	numLists = 10
)

var listNames = [numLists + 1]string{
	Snapshots: "snapshots", SnapshotLog: "snapshot-log", MetadataLog: "metadata-log",
	Statistics: "statistics", PartitionStatistics: "partition-statistics",
	Schemas: "schemas", PartitionSpecs: "partition-specs", SortOrders: "sort-orders",
	EncryptionKeys: "encryption-keys", Members: "members",
}

// String returns the name of the list.
func (l List) String() string {
	if l < 1 || l > numLists {
		return "list " + strconv.Itoa(int(l))
	}
	return listNames[l]
}

// PartKey identifies an element of a list. Elements are ordered by ordinal.
// Ordinals are never reused within a table.
type PartKey struct {
	List    List
	Ordinal uint64
}

// Compare orders keys by list and ordinal.
func (k PartKey) Compare(other PartKey) int {
	return cmp.Or(cmp.Compare(k.List, other.List), cmp.Compare(k.Ordinal, other.Ordinal))
}

// Part is one element of a list as raw JSON, including unknown members.
type Part struct {
	PartKey
	JSON []byte
}

// chunkBytes limits the text of a chunk, unless a single element is larger.
const chunkBytes = 64 << 10

// list is one list of parts. The versions of a table share most of the list's chunks in memory, so the cost of a change does not depend on the
// length of the list.
type list struct {
	chunks []*chunk
	own    *chunk // the last chunk if no other version has it: it may still grow
	next   uint64 // ordinal of the next element
}

// chunk holds successive elements of a list.
type chunk struct {
	text     []byte // the elements, each with a comma behind it
	elements []element
}

type element struct {
	ordinal uint64
	id      int64 // of a snapshot, otherwise 0
	end     int   // of its text
}

// item is one element with its text.
type item struct {
	ordinal uint64
	id      int64
	raw     []byte
}

func (c *chunk) item(i int) item {
	start := 0
	if i > 0 {
		start = c.elements[i-1].end + 1
	}
	e := c.elements[i]
	return item{e.ordinal, e.id, c.text[start:e.end:e.end]}
}

// joined returns the elements, separated by commas.
func (c *chunk) joined() []byte { return c.text[:len(c.text)-1] }

// all yields the elements in order.
func (l *list) all() iter.Seq[item] {
	return func(yield func(item) bool) {
		for _, c := range l.chunks {
			for i := range c.elements {
				if !yield(c.item(i)) {
					return
				}
			}
		}
	}
}

// newestFirst yields the elements in reverse order.
func (l *list) newestFirst() iter.Seq[item] {
	return func(yield func(item) bool) {
		for _, c := range slices.Backward(l.chunks) {
			for i := range slices.Backward(c.elements) {
				if !yield(c.item(i)) {
					return
				}
			}
		}
	}
}

func (l *list) len() int {
	n := 0
	for _, c := range l.chunks {
		n += len(c.elements)
	}
	return n
}

// append adds a new element. Only elements of Snapshots have an id, others have 0.
func (l *list) append(raw []byte, id int64) {
	l.add(item{l.next, id, raw})
	l.next++
}

// add appends a copy of an element. It copies the last chunk if another version of the table shares that chunk.
func (l *list) add(it item) {
	if l.own == nil {
		l.chunks = slices.Clip(l.chunks)
	}
	n := len(l.chunks)
	switch {
	case n == 0:
		l.own = &chunk{}
		l.chunks = append(l.chunks, l.own)
	case len(l.chunks[n-1].text) > 0 && len(l.chunks[n-1].text)+len(it.raw) >= chunkBytes:
		l.own = &chunk{text: make([]byte, 0, max(chunkBytes, len(it.raw)+1))}
		l.chunks = append(l.chunks, l.own)
	case l.own == nil:
		last := l.chunks[n-1]
		l.own = &chunk{append(make([]byte, 0, len(last.text)+len(it.raw)+1), last.text...), slices.Clip(last.elements)}
		l.chunks = append(l.chunks[:n-1:n-1], l.own)
	}
	l.own.text = append(l.own.text, it.raw...)
	l.own.elements = append(l.own.elements, element{it.ordinal, it.id, len(l.own.text)})
	l.own.text = append(l.own.text, ',')
}

// edit calls the function change for each element, and replaces the element's text with the result. A nil result removes the element.
func (l *list) edit(change func(item) []byte) {
	out := list{next: l.next}
	var kept []item
	for _, c := range l.chunks {
		same, size := true, 0
		kept = slices.Grow(kept[:0], len(c.elements))
		for i := range c.elements {
			it := c.item(i)
			raw := change(it)
			same = same && raw != nil && &raw[0] == &it.raw[0]
			if it.raw = raw; raw != nil {
				kept = append(kept, it)
				size += len(raw) + 1
			}
		}
		if same {
			out.chunks, out.own = append(out.chunks, c), nil
			continue
		}
		if len(out.chunks) == 0 && len(kept) > 0 {
			// Leave room for one more element, because many changes replace the oldest element by a new one.
			room := size + size/len(kept) + 64
			out.own = &chunk{make([]byte, 0, room), make([]element, 0, len(kept)+1)}
			out.chunks = append(out.chunks, out.own)
		}
		for _, it := range kept {
			out.add(it)
		}
	}
	*l = out
}

// set replaces the elements of a list. An element that was already in the list keeps its ordinal, unless a new element precedes it.
func (l *list) set(elems [][]byte) {
	old := slices.Collect(l.all())
	if slices.EqualFunc(old, elems, func(it item, raw []byte) bool { return sameText(it.raw, raw) }) {
		return
	}
	l.chunks, l.own = nil, nil
	for _, raw := range elems {
		n := slices.IndexFunc(old, func(it item) bool { return sameText(it.raw, raw) })
		if n < 0 {
			old = nil
			l.append(raw, 0)
			continue
		}
		l.add(old[n])
		old = old[n+1:]
	}
}

// setOnly makes raw the only element of a list.
// It reuses the ordinal of the previous element, so that the catalog's history stores only the difference between them.
func (l *list) setOnly(raw []byte) {
	if l.len() != 1 {
		l.set([][]byte{raw})
	} else if old := l.chunks[0].item(0); !sameText(old.raw, raw) {
		l.chunks, l.own = nil, nil
		l.add(item{ordinal: old.ordinal, raw: raw})
	}
}

// sameText compares two texts. Versions of a table share the memory of most unchanged texts, which makes the comparison cheap.
func sameText(a, b []byte) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0] || bytes.Equal(a, b))
}

// ordinalsName is the text with which every stored head starts. It is followed by the next ordinal of each list, and then by the
// document's members. The ordinals are not part of the document.
const ordinalsName = `{"part-ordinals":[`

// splitHead separates the next ordinals of a stored head from the members.
func splitHead(stored []byte) (ordinals, members []byte, ok bool) {
	rest, ok := bytes.CutPrefix(stored, []byte(ordinalsName))
	if !ok {
		return nil, nil, false
	}
	i := bytes.IndexByte(rest, ']')
	if i < 0 || i+2 > len(rest)-1 || rest[i+1] != ',' || rest[len(rest)-1] != '}' {
		return nil, nil, false
	}
	return rest[:i], rest[i+2 : len(rest)-1], true
}

// IsSmallHead reports whether a stored head has the small form, in which schemas, partition specs and the like are stored as separate parts
// (see Table.WithSmallHead).
func IsSmallHead(stored []byte) bool {
	ordinals, _, ok := splitHead(stored)
	return ok && bytes.Count(ordinals, []byte{','}) == numLists-1
}

func (t *Table) appendOrdinals(dst []byte) []byte {
	dst = append(dst, ordinalsName...)
	for l := Snapshots; l <= t.lastList(); l++ {
		if l > Snapshots {
			dst = append(dst, ',')
		}
		dst = strconv.AppendUint(dst, t.lists[l].next, 10)
	}
	return append(dst, ']', ',')
}

// readOrdinals reads the next ordinal of each list. A small head has ten ordinals, and any other head has five.
func (t *Table) readOrdinals(raw []byte) error {
	fields := bytes.Split(raw, []byte{','})
	t.small = len(fields) == numLists
	if len(fields) != int(t.lastList()) {
		return formaterr.Invalidf("Stored head has %d ordinals, expected %d or %d", len(fields), PartitionStatistics, numLists)
	}
	for i, field := range fields {
		n, err := strconv.ParseUint(string(field), 10, 64)
		if err != nil {
			return formaterr.Invalidf("Stored head has an invalid ordinal: %s", jsonread.Excerpt(field))
		}
		t.lists[i+1].next = n
	}
	return nil
}
