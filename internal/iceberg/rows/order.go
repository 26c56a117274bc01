package rows

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/parquet-go/parquet-go/format"
)

// order is the order that Parquet defines for the values of a leaf.
type order byte

const (
	noOrder order = iota // only in files of other writers
	integerOrder
	floatOrder
	bytesOrder
	decimalOrder // of big-endian numbers of one width
)

func orderOf(e *format.SchemaElement) order {
	logical, known := logicalType(e)
	physical := e.Type.V
	if t, ok := logical.(*format.IntType); !known || ok && !t.IsSigned && t.BitWidth >= 32 || physical == format.Int96 {
		return noOrder
	}
	switch physical {
	case format.Int32, format.Int64:
		return integerOrder
	case format.Float, format.Double:
		return floatOrder
	}
	switch logical.(type) {
	case nil, *format.StringType, *format.EnumType, *format.JsonType, *format.UUIDType:
		return bytesOrder
	case *format.DecimalType:
		if physical == format.FixedLenByteArray {
			return decimalOrder
		}
	}
	return noOrder
}

// compare compares two values that are not NaN.
func (o order) compare(a, b []byte) int {
	switch {
	case o == integerOrder:
		return cmp.Compare(readInteger(a), readInteger(b))
	case o == floatOrder:
		return cmp.Compare(floatRank(readFloat(a)), floatRank(readFloat(b)))
	case o == decimalOrder && a[0] != b[0]:
		return cmp.Compare(int8(a[0]), int8(b[0]))
	}
	return bytes.Compare(a, b)
}

// extremes returns the indexes of the lowest and the highest value that is not NaN, if there is one, and the number of NaNs.
func (o order) extremes(v *values) (lower, upper, nans int) {
	switch {
	case v.count() == 0:
	case o == integerOrder:
		lower, upper = extremeIntegers(v)
	case o == floatOrder:
		return extremeFloats(v)
	case v.width == 1 && o == bytesOrder: // mostly booleans
		lower, upper = bytes.IndexByte(v.data, slices.Min(v.data)), bytes.IndexByte(v.data, slices.Max(v.data))
	default:
		lower, upper = extremeBytes(v, o == decimalOrder)
	}
	return lower, upper, 0
}

// floatRank maps f to an integer that sorts in the same order as the floats do, with -0.0 before 0.0.
func floatRank(f float64) int64 {
	n := int64(math.Float64bits(f))
	return n ^ n>>63&math.MaxInt64
}

// extremeIntegers returns the indexes of the lowest and the highest value.
func extremeIntegers(v *values) (lower, upper int) {
	least, most := int64(math.MaxInt64), int64(math.MinInt64)
	visit := func(i int, n int64) {
		if n <= least {
			least, lower = n, i
		}
		if n >= most {
			most, upper = n, i
		}
	}
	// Each width has its own loop, in which the compiler knows the size of a value.
	if data := v.data; v.width == 4 {
		for i := range len(data) / 4 {
			visit(i, readInteger(data[4*i:4*i+4]))
		}
	} else {
		for i := range len(data) / 8 {
			visit(i, readInteger(data[8*i:8*i+8]))
		}
	}
	return lower, upper
}

func extremeFloats(v *values) (lower, upper, nans int) {
	least, most := int64(math.MaxInt64), int64(math.MinInt64)
	visit := func(i int, f float64) {
		if math.IsNaN(f) {
			nans++
			return
		}
		n := floatRank(f)
		if n < least {
			least, lower = n, i
		}
		if n > most {
			most, upper = n, i
		}
	}
	if data := v.data; v.width == 4 {
		for i := range len(data) / 4 {
			visit(i, readFloat(data[4*i:4*i+4]))
		}
	} else {
		for i := range len(data) / 8 {
			visit(i, readFloat(data[8*i:8*i+8]))
		}
	}
	return lower, upper, nans
}

// extremeBytes returns the indexes of the lowest and the highest value. It compares the values as unsigned bytes. If signed is true, it
// compares them as signed big-endian numbers of equal width.
func extremeBytes(v *values, signed bool) (lower, upper int) {
	var sign uint64
	if signed {
		sign = 1 << 63
	}
	least, most := v.at(0), v.at(0)
	leastPrefix := prefixOf(least) ^ sign
	mostPrefix := leastPrefix
	for i := range v.count() {
		value := v.at(i)
		prefix := prefixOf(value) ^ sign
		if prefix > leastPrefix && prefix < mostPrefix {
			continue
		}
		if prefix < leastPrefix || prefix == leastPrefix && bytes.Compare(value, least) < 0 {
			least, leastPrefix, lower = value, prefix, i
		}
		if prefix > mostPrefix || prefix == mostPrefix && bytes.Compare(value, most) > 0 {
			most, mostPrefix, upper = value, prefix, i
		}
	}
	return lower, upper
}

// prefixOf returns the first eight bytes as a big-endian number, filled with zeros.
func prefixOf(value []byte) uint64 {
	if cap(value) >= 8 {
		return binary.BigEndian.Uint64(value[:8]) &^ (math.MaxUint64 >> (8 * min(len(value), 8)))
	}
	var padded [8]byte
	copy(padded[:], value)
	return binary.BigEndian.Uint64(padded[:])
}
