package rows

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/bits"
	"slices"

	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// pageEncoder encodes version 1 pages, one at a time. If a method fails, the method end returns the error.
type pageEncoder struct {
	codec         compress.Codec
	body, scratch []byte
	keys          []uint64 // of the values, while they are indexed
	err           error
}

func (e *pageEncoder) begin() { e.body = e.body[:0] }

func (e *pageEncoder) addLevels(levels []byte, highest byte) {
	if highest == 0 {
		return
	}
	var err error
	e.scratch, err = (&rle.Encoding{BitWidth: bits.Len8(highest)}).EncodeLevels(e.scratch, levels)
	e.body = append(binary.LittleEndian.AppendUint32(e.body, uint32(len(e.scratch))), e.scratch...)
	e.err = errors.Join(e.err, err)
}

func (e *pageEncoder) addIndexes(indexes []int32, width int) {
	var err error
	e.scratch, err = (&rle.Encoding{BitWidth: width}).EncodeInt32(e.scratch, indexes)
	e.body = append(append(e.body, byte(width)), e.scratch...)
	e.err = errors.Join(e.err, err)
}

func (e *pageEncoder) addPlain(v *values, physical format.Type) {
	switch physical {
	case format.Boolean:
		start := len(e.body)
		e.body = appendZeros(e.body, (len(v.data)+7)/8)
		for i, value := range v.data {
			e.body[start+i/8] |= value << (i % 8)
		}
	case format.ByteArray:
		body := slices.Grow(e.body, v.plainSize())
		for i := range v.count() {
			value := v.at(i)
			body = appendArray(binary.LittleEndian.AppendUint32(body, uint32(len(value))), value)
		}
		e.body = body
	default:
		e.body = append(e.body, v.data...)
	}
}

// end completes the header, and returns it with the compressed page.
func (e *pageEncoder) end(header *format.PageHeader) ([]byte, error) {
	if e.err != nil {
		return nil, e.err
	}
	var err error
	if e.scratch, err = e.codec.Encode(e.scratch[:0], e.body); err != nil {
		return nil, err
	}
	header.UncompressedPageSize, header.CompressedPageSize = int32(len(e.body)), int32(len(e.scratch))
	header.CRC = int32(crc32.ChecksumIEEE(e.scratch))
	head, err := thrift.Marshal(&thrift.CompactProtocol{}, header)
	return append(head, e.scratch...), err
}
