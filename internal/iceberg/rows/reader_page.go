package rows

import "github.com/parquet-go/parquet-go/format"

// pageParts is a data page of either version, after decompression.
type pageParts struct {
	entries          int
	encoding         format.Encoding
	rep, def, values []byte
}

// readPage decodes the next page of the chunk.
func (r *chunkReader) readPage() error {
	header, body, err := r.stream.next()
	if err != nil {
		return err
	}
	buffer, _ := decompressed.Get().(*[]byte)
	defer decompressed.Put(buffer)
	var parts pageParts
	switch size := int(header.UncompressedPageSize); {
	case header.Type == format.DictionaryPage && header.DictionaryPageHeader.Valid && r.check.entries == 0:
		if body, err = r.stream.decompress(body, size, buffer); err != nil {
			return err
		}
		return r.readDictionary(&header.DictionaryPageHeader.V, body)
	case header.Type == format.DataPage && header.DataPageHeader.Valid:
		if body, err = r.stream.decompress(body, size, buffer); err == nil {
			parts, err = r.splitVersion1(&header.DataPageHeader.V, body)
		}
	case header.Type == format.DataPageV2 && header.DataPageHeaderV2.Valid:
		parts, err = r.splitVersion2(&header.DataPageHeaderV2.V, body, size, buffer)
	default:
		err = damaged("the column has an unexpected page of the type %s", header.Type)
	}
	if err != nil {
		return err
	}
	return r.decodePage(&parts)
}

func (r *chunkReader) readDictionary(header *format.DictionaryPageHeader, body []byte) error {
	switch {
	case header.Encoding != format.Plain && header.Encoding != dictionaryEncoding:
		return unsupportedEncoding(header.Encoding)
	case header.NumValues < 0 || r.page.dictionary.count() > 0:
		return damaged("the column has an invalid dictionary")
	}
	if err := r.page.dictionary.decode(r.leaf, format.Plain, body, int(header.NumValues)); err != nil {
		return err
	}
	r.dictionaryFits = r.check.within(&r.page.dictionary)
	return nil
}

// splitVersion1 splits the decompressed body of a version 1 page. In that body, the repetition levels and the definition levels each have a
// length prefix.
func (r *chunkReader) splitVersion1(header *format.DataPageHeader, body []byte) (p pageParts, err error) {
	p = pageParts{entries: int(header.NumValues), encoding: header.Encoding, values: body}
	cutLevels := func(highest byte, kind format.Encoding) (levels []byte) {
		switch {
		case err != nil || highest == 0 || p.entries == 0:
		case kind != format.RLE:
			err = unsupportedEncoding(kind)
		default:
			levels, p.values, err = cutPrefixed(p.values)
		}
		return levels
	}
	p.rep = cutLevels(r.leaf.maxRep, header.RepetitionLevelEncoding)
	p.def = cutLevels(r.leaf.maxDef, header.DefinitionLevelEncoding)
	return p, err
}

// splitVersion2 splits the stored body of a version 2 page, in which only the values can be compressed. size is the body's decompressed size.
func (r *chunkReader) splitVersion2(header *format.DataPageHeaderV2, body []byte, size int, buffer *[]byte) (p pageParts, err error) {
	rep, def := int(header.RepetitionLevelsByteLength), int(header.DefinitionLevelsByteLength)
	if rep < 0 || def < 0 || rep+def > len(body) {
		return p, damaged("a page ends within its levels")
	}
	p = pageParts{entries: int(header.NumValues), encoding: header.Encoding, rep: body[:rep], def: body[rep : rep+def], values: body[rep+def:]}
	if compressed, ok := header.IsCompressed.Get(); compressed || !ok {
		p.values, err = r.stream.decompress(p.values, size-rep-def, buffer)
	}
	return p, err
}

// decodePage decodes a data page, and makes it the current page.
func (r *chunkReader) decodePage(p *pageParts) (err error) {
	page, leaf, check := r.page, r.leaf, &r.check
	first := check.entries == 0
	// This check comes first, so that a damaged header can't cause a huge allocation.
	if check.entries += int64(p.entries); p.entries < 0 || check.entries > check.meta.NumValues {
		return footerMismatch("the column has more than %d values", check.meta.NumValues)
	}
	if page.rep, err = decodeLevels(page.rep, p.rep, p.entries, leaf.maxRep); err != nil {
		return err
	}
	if page.def, err = decodeLevels(page.def, p.def, p.entries, leaf.maxDef); err != nil {
		return err
	}
	if first && len(page.rep) > 0 && page.rep[0] > 0 {
		return damaged("the column begins within a row")
	}
	count := p.entries
	if leaf.maxDef > 0 {
		count = countLevel(page.def, leaf.maxDef)
	}
	check.nulls += int64(p.entries - count)
	r.left, r.next, r.rep, r.def = p.entries, 0, page.rep, page.def
	r.indexed = count > 0 && (p.encoding == format.RLEDictionary || p.encoding == dictionaryEncoding)
	if !r.indexed {
		if err = page.values.decode(leaf, p.encoding, p.values, count); err == nil {
			check.addValues(&page.values)
		}
		return err
	}
	// The unused entries of a dictionary may be outside the bounds.
	if page.indexes, err = decodeIndexes(page.indexes, p.values, count, page.dictionary.count()); err == nil && !r.dictionaryFits {
		check.addValues(usedEntries(&page.dictionary, page.indexes))
	}
	return err
}
