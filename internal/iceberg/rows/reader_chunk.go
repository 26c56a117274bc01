package rows

import (
	"sync"

	"github.com/parquet-go/parquet-go/format"
)

// chunkReader reads a leaf of a row group.
type chunkReader struct {
	leaf   *node
	stream pageStream
	check  footerCheck
	// page is the current page. Its memory comes from pool.
	page *page
	pool *sync.Pool
	// dictionaryFits is true if all entries of the dictionary are within the footer's bounds.
	dictionaryFits bool

	// left is the number of unread entries of the page. rep and def hold the repetition and definition levels of these entries, if
	// the leaf has levels.
	left     int
	rep, def []byte
	// indexed is true if the page has dictionary indexes instead of values. next is the position of the first unread index or value.
	indexed bool
	next    int
}

// page is a decoded page, with the dictionary of its chunk.
type page struct {
	rep, def           []byte
	values, dictionary values
	indexes            []int32
}

// decompressed has the memory for a page while it is decoded, as *[]byte.
var decompressed = sync.Pool{New: func() any { return new([]byte) }}

// open begins to read the chunk of a leaf. pool may be nil.
func (r *chunkReader) open(src *source, leaf *node, group *format.RowGroup, pool *sync.Pool) (err error) {
	meta := &group.Columns[leaf.leaf].MetaData
	*r = chunkReader{leaf: leaf, check: newFooterCheck(leaf, meta), pool: pool}
	if pool != nil {
		r.page, _ = pool.Get().(*page)
	}
	if r.page == nil {
		r.page = &page{}
	}
	r.page.dictionary.reset(0)
	r.stream, err = newPageStream(src, meta)
	return err
}

// memory returns the size of the buffers for the current page, the dictionary and the reads from the store.
func (r *chunkReader) memory() int {
	p := r.page
	buffered := int(min(r.check.meta.TotalCompressedSize, r.stream.source.readBytes())) + cap(r.stream.joined)
	return buffered + cap(p.rep) + cap(p.def) + 4*cap(p.indexes) + p.values.memory() + p.dictionary.memory()
}

func tooLarge(column string) error {
	return refuse("a few rows of column %s have more than %d MiB", column, maxVectorBytes>>20)
}

// read replaces the content of v by the next rows.
func (r *chunkReader) read(v *vector, rows int) (err error) {
	defer recoverDecoder(&err)
	v.reset(widthOf(&r.leaf.SchemaElement))
	// A row of a repeated leaf may continue on the next page.
	for rows > 0 || r.leaf.maxRep > 0 {
		if more, err := r.advance(); err != nil {
			return err
		} else if !more {
			break
		}
		entries := 0
		if r.leaf.maxRep == 0 {
			entries = min(rows, r.left)
			rows -= entries
		} else {
			for ; entries < r.left && (rows > 0 || r.rep[entries] > 0); entries++ {
				if r.rep[entries] == 0 {
					rows--
				}
			}
		}
		if entries == 0 {
			break
		}
		if !r.take(v, entries) {
			return tooLarge(r.leaf.Name)
		}
	}
	if rows > 0 {
		return damaged("the column has fewer rows than its row group")
	}
	return nil
}

// take moves entries of the page to v. It returns false if v gets too large.
func (r *chunkReader) take(v *vector, entries int) bool {
	count := entries
	if r.leaf.maxRep > 0 {
		v.rep, r.rep = append(v.rep, r.rep[:entries]...), r.rep[entries:]
	} else {
		v.rep = appendZeros(v.rep, entries)
	}
	if r.leaf.maxDef > 0 {
		count = countLevel(r.def[:entries], r.leaf.maxDef)
		v.def, r.def = append(v.def, r.def[:entries]...), r.def[entries:]
	} else {
		v.def = appendZeros(v.def, entries)
	}
	begin := r.next
	r.left, r.next = r.left-entries, begin+count
	switch {
	case count == 0:
	case !r.indexed:
		v.addRange(&r.page.values, begin, r.next)
	case !v.addIndexed(&r.page.dictionary, r.page.indexes[begin:r.next]):
		return false
	}
	return v.size() <= maxVectorBytes
}

// advance reads pages until one has entries left. It returns false at the end of the chunk.
func (r *chunkReader) advance() (bool, error) {
	for r.left == 0 && !r.stream.ended() {
		if err := r.readPage(); err != nil {
			return false, err
		}
	}
	return r.left > 0, nil
}

// checkEnd returns an error if the chunk has more entries, or contradicts the footer.
func (r *chunkReader) checkEnd() (err error) {
	defer recoverDecoder(&err)
	switch more, err := r.advance(); {
	case err != nil:
		return err
	case more:
		return damaged("the column has more rows than its row group")
	}
	return r.check.result()
}

func (r *chunkReader) close() {
	if r.pool != nil {
		r.pool.Put(r.page)
	}
	*r = chunkReader{}
}
