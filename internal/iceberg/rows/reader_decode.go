package rows

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/format"
)

// cutRuns truncates run-length encoded data after the runs that hold the first count numbers, each of width bits.
// The library would otherwise decode all runs, and allocate the length that each one claims.
func cutRuns(data []byte, width, count int) ([]byte, error) {
	const maxPadding = 1 << 16 // Writers fill up their last run.
	end := 0
	for count > 0 {
		header, n := binary.Uvarint(data[end:])
		if n <= 0 || header>>1 > uint64(count+maxPadding) {
			return nil, damaged("a page has runs of a wrong length")
		}
		length, size := int(header>>1), (width+7)/8
		if header&1 == 1 { // groups of eight packed numbers
			length, size = 8*length, length*width
		}
		if end += n + size; end > len(data) {
			// Some writers leave out the padding of their last run.
			if header&1 == 0 || 8*(end-len(data)) > (length-count)*width {
				return nil, damaged("a page ends within a run")
			}
			return appendZeros(slices.Clone(data), end-len(data)), nil
		}
		count -= length
	}
	return data[:end], nil
}

// cutPrefixed splits data after a part that begins with its length.
func cutPrefixed(data []byte) (part, rest []byte, err error) {
	if len(data) < 4 || uint64(binary.LittleEndian.Uint32(data)) > uint64(len(data)-4) {
		return nil, nil, damaged("a page ends within its levels or booleans")
	}
	end := 4 + int(binary.LittleEndian.Uint32(data))
	return data[4:end], data[end:], nil
}

// decodeLevels decodes count levels, each between 0 and highest. It returns no levels if highest is 0. It uses the memory of dst.
func decodeLevels(dst, data []byte, count int, highest byte) ([]byte, error) {
	if highest == 0 {
		return dst[:0], nil
	}
	width := bits.Len8(highest)
	runs, err := cutRuns(data, width, count)
	if err != nil {
		return nil, err
	}
	if dst, err = (&rle.Encoding{BitWidth: width}).DecodeLevels(dst, runs); err != nil || !validLevels(dst[:count], count, highest) {
		return nil, damaged("a page has invalid levels")
	}
	return dst[:count], nil
}

// decodeIndexes decodes count indexes into a dictionary with the given number of entries. It uses the memory of dst.
func decodeIndexes(dst []int32, data []byte, count, entries int) ([]int32, error) {
	if len(data) == 0 || data[0] > 32 {
		return nil, damaged("a page has invalid dictionary indexes")
	}
	width := int(data[0])
	runs, err := cutRuns(data[1:], width, count)
	if err != nil {
		return nil, err
	}
	if width == 0 {
		dst = append(dst[:0], make([]int32, count)...)
	} else if dst, err = (&rle.Encoding{BitWidth: width}).DecodeInt32(dst, runs); err != nil {
		return nil, damaged("%v", err)
	}
	var highest uint32
	for _, i := range dst[:count] {
		highest = max(highest, uint32(i))
	}
	if int64(highest) >= int64(entries) {
		return nil, damaged("a page has the index %d, but the dictionary has %d entries", highest, entries)
	}
	return dst[:count], nil
}

// decode replaces the content of v by count values of a leaf.
func (v *values) decode(leaf *node, kind format.Encoding, data []byte, count int) error {
	v.reset(widthOf(&leaf.SchemaElement))
	var err error
	switch physical := leaf.Type.V; {
	case count == 0:
		return nil
	case physical == format.Boolean:
		return v.decodeBooleans(kind, data, count)
	case kind == format.Plain && v.width > 0:
		v.data = append(v.data, data...)
	case kind == format.DeltaBinaryPacked && physical == format.Int32:
		// DuckDB stores deltas of 33 bits, which the library's INT32 decoder gets wrong. So decode them as INT64, and keep the low
		// halves, which are always right.
		err = v.decodeAs(parquet.Int64Type, kind, data)
		for i := range len(v.data) / 8 {
			*(*[4]byte)(v.data[4*i:]) = [4]byte(v.data[8*i:])
		}
		v.data = v.data[:len(v.data)/2]
	case kind == format.ByteStreamSplit && len(data) != count*v.width: // The size says where each stream begins.
		return damaged("a page has %d bytes for %d values", len(data), count)
	case kind == format.RLE:
		err = encoding.ErrNotSupported
	default:
		err = v.decodeAs(libraryType(leaf), kind, data)
	}
	switch {
	case errors.Is(err, encoding.ErrNotSupported):
		return unsupportedEncoding(kind)
	case err != nil:
		return damaged("%v", err)
	case v.count() < count:
		return damaged("a page has %d values instead of %d", max(v.count(), 0), count)
	case v.width == 0:
		v.data, v.offsets = v.data[:v.offsets[count]], v.offsets[:count+1]
	default:
		v.data = v.data[:count*v.width]
	}
	return nil
}

func unsupportedEncoding(kind format.Encoding) error {
	return refuse("a page has the encoding %s, which is not supported", kind)
}

func (v *values) decodeAs(t parquet.Type, kind format.Encoding, data []byte) error {
	decoded, err := t.Decode(t.NewValues(v.data, v.offsets), data, parquet.LookupEncoding(kind))
	if v.width == 0 {
		v.data, v.offsets = decoded.Data()
	} else {
		v.data, _ = decoded.Data()
	}
	return err
}

func (v *values) decodeBooleans(kind format.Encoding, data []byte, count int) error {
	switch {
	case kind == format.RLE:
		runs, _, err := cutPrefixed(data)
		if err == nil {
			v.data, err = decodeLevels(v.data, runs, count, 1)
		}
		return err
	case kind != format.Plain:
		return unsupportedEncoding(kind)
	case 8*len(data) < count:
		return damaged("a page has %d values instead of %d", 8*len(data), count)
	}
	v.data = slices.Grow(v.data, count)[:count]
	for i := range v.data {
		v.data[i] = data[i/8] >> (i % 8) & 1
	}
	return nil
}

func libraryType(leaf *node) parquet.Type {
	switch leaf.Type.V {
	case format.Int32:
		return parquet.Int32Type
	case format.Int64:
		return parquet.Int64Type
	case format.Float:
		return parquet.FloatType
	case format.Double:
		return parquet.DoubleType
	case format.ByteArray:
		return parquet.ByteArrayType
	}
	return parquet.FixedLenByteArrayType(widthOf(&leaf.SchemaElement))
}
