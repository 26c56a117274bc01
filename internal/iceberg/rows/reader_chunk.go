package rows

import (
	"errors"
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// chunkReader reads a leaf of a row group. The Parquet library decodes the pages.
type chunkReader struct {
	source *source
	leaf   *node
	chunk  parquet.ColumnChunk
	pages  parquet.Pages
	begun  bool

	// page is the current page, of which some entries are left. rep and def have their levels, if the leaf has any.
	page     parquet.Page
	left     int
	rep, def []byte
	// values has the values of the page, or its dictionary if it has indexes. next is the first unread one.
	values  values
	indexes []int32
	indexed bool
	next    int
}

func tooLarge(column string) error {
	return refuse("a few rows of column %s have more than %d MiB", column, maxVectorBytes>>20)
}

// read replaces the content of v by the next rows.
func (r *chunkReader) read(v *vector, rows int) (err error) {
	defer recoverDamage(&err)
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
		v.addRange(&r.values, begin, r.next)
	case !v.addIndexed(&r.values, r.indexes[begin:r.next]):
		return false
	}
	return v.size() <= maxVectorBytes
}

// advance reads pages until one has entries left. It returns false at the end of the chunk.
func (r *chunkReader) advance() (bool, error) {
	if r.pages == nil {
		r.pages = r.chunk.Pages()
	}
	for r.left == 0 {
		parquet.Release(r.page)
		var err error
		if r.page, err = r.pages.ReadPage(); errors.Is(err, io.EOF) && r.source.failed == nil {
			return false, nil
		} else if err != nil {
			return false, r.source.explain(err)
		}
		if err := r.beginPage(); err != nil {
			return false, err
		}
	}
	return true, nil
}

// beginPage checks that the levels and values of a page agree. The library does not check that.
func (r *chunkReader) beginPage() error {
	r.left, r.next = int(r.page.NumValues()), 0
	r.rep, r.def = r.page.RepetitionLevels(), r.page.DefinitionLevels()
	if r.left == 0 {
		return nil
	}
	count := r.left
	if r.leaf.maxDef > 0 {
		if !validLevels(r.def, r.left, r.leaf.maxDef) {
			return damaged("a page has invalid definition levels")
		}
		count = countLevel(r.def, r.leaf.maxDef)
	}
	if r.leaf.maxRep > 0 && (!validLevels(r.rep, r.left, r.leaf.maxRep) || !r.begun && r.rep[0] > 0) {
		return damaged("a page has invalid repetition levels")
	}
	r.begun = true
	if count == 0 {
		return nil
	}
	var found int
	if dictionary := r.page.Dictionary(); dictionary != nil {
		data := r.page.Data()
		r.indexed, r.indexes, r.values = true, data.Int32(), r.valuesOf(dictionary.Page(), dictionary.Len())
		found = len(r.indexes)
	} else {
		r.indexed, r.values = false, r.valuesOf(r.page, count)
		found = r.values.count()
	}
	if found != count {
		return damaged("a page has %d values instead of %d", found, count)
	}
	return nil
}

// valuesOf returns at most count values of a page.
func (r *chunkReader) valuesOf(page parquet.Page, count int) values {
	encoded := page.Data()
	v := values{width: widthOf(&r.leaf.SchemaElement)}
	v.data, v.offsets = encoded.Data()
	switch {
	case r.leaf.Type.V == format.Boolean:
		bits := v.data
		v.data = make([]byte, min(count, 8*len(bits)))
		for i := range v.data {
			v.data[i] = bits[i/8] >> (i % 8) & 1
		}
	case v.width > 0:
		v.data = v.data[:min(len(v.data), count*v.width)]
	}
	return v
}

// checkEnd returns an error if the chunk has more entries.
func (r *chunkReader) checkEnd() (err error) {
	defer recoverDamage(&err)
	more, err := r.advance()
	if more {
		return damaged("the column has more rows than its row group")
	}
	return err
}

func (r *chunkReader) close() {
	if r.pages != nil {
		parquet.Release(r.page)
		r.pages.Close()
	}
	*r = chunkReader{}
}
