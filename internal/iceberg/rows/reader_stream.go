package rows

import (
	"hash/crc32"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/base/pipeline"
)

const (
	// pagePartsAtOnce limits the parts of one large page that are requested together.
	pagePartsAtOnce = 8
	// maxHeaderBytes limits the header of a page. Some writers put long bounds there.
	maxHeaderBytes = 16 << 20
)

// pageStream cuts a column chunk into pages. The page reader of the Parquet library is not used, because it decodes some valid pages
// wrongly, panics on others, and fills up short ones with zeros.
type pageStream struct {
	source *source
	codec  format.CompressionCodec
	// window buffers the next bytes of the chunk. The rest of the chunk is in the file, from offset up to end.
	window      []byte
	offset, end int64
	// joined is the memory for a window that has bytes of two reads.
	joined []byte
	// parts has the numbers of the reads in ahead that return the rest of the chunk. It is empty in a preview.
	parts []int
	ahead *pipeline.ReadAhead[[]byte]
}

// locateChunk returns the range of a chunk in its file.
func locateChunk(src *source, meta *format.ColumnMetaData) (start, end int64, _ error) {
	start = meta.DataPageOffset
	if at := meta.DictionaryPageOffset; at > 0 && at < start {
		start = at
	}
	if start < 0 || meta.TotalCompressedSize < 0 || meta.TotalCompressedSize > src.size-start {
		return 0, 0, damaged("the column is outside the file")
	}
	return start, start + meta.TotalCompressedSize, nil
}

func newPageStream(src *source, meta *format.ColumnMetaData) (pageStream, error) {
	start, end, err := locateChunk(src, meta)
	if err != nil {
		return pageStream{}, err
	}
	s := pageStream{source: src, codec: meta.Codec, offset: start, end: end}
	if src.whole != nil {
		s.window, s.offset = src.whole[start:end], end
	}
	return s, nil
}

func (s *pageStream) ended() bool { return len(s.window) == 0 && s.offset == s.end }

// fill extends the window to size bytes, or to the end of the chunk.
func (s *pageStream) fill(size int) error {
	for len(s.window) < size && s.offset < s.end {
		more, err := s.readMore(size - len(s.window))
		if err != nil {
			return err
		}
		s.offset += int64(len(more))
		if len(s.window) > 0 {
			s.joined = append(append(slices.Grow(s.joined[:0], size), s.window...), more...)
			more = s.joined
		}
		s.window = more
	}
	return nil
}

// readMore returns the next bytes of the chunk. They may be more or fewer than the missing ones.
func (s *pageStream) readMore(missing int) ([]byte, error) {
	if len(s.parts) == 0 {
		return s.source.readRange(s.offset, min(max(int64(missing), s.source.readBytes()), s.end-s.offset))
	}
	// The plan assumes small pages, so it may not have reached these parts.
	for _, i := range s.parts[:min((missing+partBytes-1)/partBytes, pagePartsAtOnce, len(s.parts))] {
		s.ahead.Request(i)
	}
	next := s.parts[0]
	s.parts = s.parts[1:]
	return s.ahead.Get(next)
}

// next returns the header and the stored body of the next page. The body is valid until the next call.
func (s *pageStream) next() (*format.PageHeader, []byte, error) {
	header, err := s.readHeader()
	if err != nil {
		return nil, nil, err
	}
	size := int(header.CompressedPageSize)
	if size < 0 || header.UncompressedPageSize < 0 || int64(size-len(s.window)) > s.end-s.offset {
		return nil, nil, damaged("a page does not fit into its column")
	}
	if max(size, int(header.UncompressedPageSize)) > maxVectorBytes {
		return nil, nil, refuse("a page claims more than %d MiB, which is not supported", maxVectorBytes>>20)
	}
	if err := s.fill(size); err != nil {
		return nil, nil, err
	}
	body := s.window[:size]
	s.window = s.window[size:]
	if header.CRC != 0 && uint32(header.CRC) != crc32.ChecksumIEEE(body) {
		return nil, nil, damaged("a page has a wrong checksum")
	}
	return header, body, nil
}

// readHeader extends the window until it has the whole header.
func (s *pageStream) readHeader() (*format.PageHeader, error) {
	for size := 1; ; size = 2 * len(s.window) {
		if err := s.fill(size); err != nil {
			return nil, err
		}
		var header format.PageHeader
		r := (&thrift.CompactProtocol{}).NewReaderFromBytes(s.window)
		err := thrift.NewDecoder(r).Decode(&header)
		if err == nil {
			s.window = s.window[r.BytesRead():]
			return &header, nil
		}
		if s.offset == s.end || len(s.window) >= maxHeaderBytes {
			return nil, damaged("a page has an invalid header: %v", err)
		}
	}
}

// decompress decompresses data, whose decompressed length must be size. It may use the memory of buffer.
func (s *pageStream) decompress(data []byte, size int, buffer *[]byte) ([]byte, error) {
	// Java stores no byte for the values of a page that has only nulls.
	if s.codec == format.Uncompressed || len(data) == 0 && size == 0 {
		return data, nil
	}
	// The spare bytes let a codec reach the end of its input. They also let the decoders read whole words at the end of the data.
	const spare = 64
	out, err := parquet.LookupCompressionCodec(s.codec).Decode(slices.Grow((*buffer)[:0], max(size, 0)+spare), data)
	if err != nil {
		return nil, damaged("a page can't be decompressed: %v", err)
	}
	if *buffer = out; len(out) != size {
		return nil, damaged("a page has %d bytes instead of %d", len(out), size)
	}
	return out, nil
}
