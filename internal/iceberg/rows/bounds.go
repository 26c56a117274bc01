package rows

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// summary has the counts and the extremes of some entries of a column.
type summary struct {
	entries, nulls, nans int64
	// lower and upper are in the form of values, if bounded is true. They are never NaN.
	lower, upper []byte
	bounded      bool
}

// addValues extends the bounds and counts the NaNs.
func (s *summary) addValues(c *column, v *values) {
	count := v.count()
	if count == 0 {
		return
	}
	var lower, upper int
	switch physical := c.element.Type.V; {
	case physical == format.Int32 || physical == format.Int64:
		lower, upper = extremeIntegers(v)
	case physical == format.Float || physical == format.Double:
		var nans int
		lower, upper, nans = extremeFloats(v)
		if s.nans += int64(nans); nans == count {
			return
		}
	default:
		lower, upper = extremeBytes(v, c.field.Type.Kind == iceberg.KindDecimal)
	}
	s.extend(c, v.at(lower), v.at(upper))
}

func (s *summary) merge(c *column, other *summary) {
	s.entries, s.nulls, s.nans = s.entries+other.entries, s.nulls+other.nulls, s.nans+other.nans
	if other.bounded {
		s.extend(c, other.lower, other.upper)
	}
}

func (s *summary) extend(c *column, lower, upper []byte) {
	if !s.bounded || c.compare(lower, s.lower) < 0 {
		s.lower = append(s.lower[:0], lower...)
	}
	if !s.bounded || c.compare(upper, s.upper) > 0 {
		s.upper = append(s.upper[:0], upper...)
	}
	s.bounded = true
}

// compare compares two values that are not NaN.
func (c *column) compare(a, b []byte) int {
	switch c.element.Type.V {
	case format.Int32, format.Int64:
		return cmp.Compare(readInteger(a), readInteger(b))
	case format.Float, format.Double:
		return cmp.Compare(floatOrder(readFloat(a)), floatOrder(readFloat(b)))
	}
	if c.field.Type.Kind == iceberg.KindDecimal && a[0] != b[0] {
		return cmp.Compare(int8(a[0]), int8(b[0]))
	}
	return bytes.Compare(a, b)
}

// floatOrder returns an integer in the order of the numbers, in which -0.0 precedes 0.0.
func floatOrder(f float64) int64 {
	n := int64(math.Float64bits(f))
	return n ^ n>>63&math.MaxInt64
}

// extremeIntegers returns the indexes of the lowest and the highest value.
func extremeIntegers(v *values) (lower, upper int) {
	least, most := int64(math.MaxInt64), int64(math.MinInt64)
	for i, data := 0, v.data; len(data) > 0; i, data = i+1, data[v.width:] {
		n := readInteger(data[:v.width])
		if n <= least {
			least, lower = n, i
		}
		if n >= most {
			most, upper = n, i
		}
	}
	return lower, upper
}

func extremeFloats(v *values) (lower, upper, nans int) {
	least, most := int64(math.MaxInt64), int64(math.MinInt64)
	for i, data := 0, v.data; len(data) > 0; i, data = i+1, data[v.width:] {
		f := readFloat(data[:v.width])
		if math.IsNaN(f) {
			nans++
			continue
		}
		n := floatOrder(f)
		if n < least {
			least, lower = n, i
		}
		if n > most {
			most, upper = n, i
		}
	}
	return lower, upper, nans
}

// extremeBytes compares unsigned bytes, or big-endian numbers of one width if signed is true.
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

// truncateBounds shortens the bounds of a string or binary column to a number of characters or
// bytes. A result is nil if there is no valid bound of that length.
func (s *summary) truncateBounds(c *column, length int) (lower, upper []byte) {
	lower, upper = append([]byte{}, s.lower...), append([]byte{}, s.upper...)
	switch c.field.Type.Kind {
	case iceberg.KindBinary:
		lower = lower[:min(len(lower), length)]
		if len(upper) > length {
			upper = nextBytes(upper[:length])
		}
	case iceberg.KindString:
		if lower = firstCharacters(lower, length); !utf8.Valid(lower) {
			lower = nil
		}
		if short := firstCharacters(upper, length); !utf8.Valid(short) {
			upper = nil
		} else if len(short) < len(upper) {
			upper = nextText(short)
		}
	}
	return lower, upper
}

func firstCharacters(text []byte, n int) []byte {
	end := 0
	for ; n > 0 && end < len(text); n-- {
		_, size := utf8.DecodeRune(text[end:])
		end += size
	}
	return text[:end]
}

// nextBytes changes a prefix to a value above all that begin with it. It returns nil if there is none.
func nextBytes(prefix []byte) []byte {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i]++; prefix[i] != 0 {
			return prefix[:i+1]
		}
	}
	return nil
}

// nextText is nextBytes for valid UTF-8.
func nextText(prefix []byte) []byte {
	const beforeSurrogates, afterSurrogates = 0xD7FF, 0xE000
	for len(prefix) > 0 {
		r, size := utf8.DecodeLastRune(prefix)
		prefix = prefix[:len(prefix)-size]
		switch r {
		case utf8.MaxRune:
		case beforeSurrogates:
			return utf8.AppendRune(prefix, afterSurrogates)
		default:
			return utf8.AppendRune(prefix, r+1)
		}
	}
	return nil
}
