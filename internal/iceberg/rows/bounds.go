package rows

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// summary has the counts and the extremes of some entries of a column.
type summary struct {
	entries, nulls, nans int64
	// lower and upper use the encoding of the Go type "values": numbers are little-endian, and a boolean is one byte. Both bounds are valid only
	// if the field "bounded" is true. They are never NaN.
	lower, upper []byte
	bounded      bool
	// javaLower and javaUpper are the extremes of UUIDs in Java's order.
	javaLower, javaUpper javaUUID
}

// javaUUID is a UUID as Java compares it: as two signed numbers.
type javaUUID [2]int64

func newJavaUUID(value []byte) javaUUID {
	return javaUUID{int64(binary.BigEndian.Uint64(value)), int64(binary.BigEndian.Uint64(value[8:]))}
}

func (u javaUUID) less(other javaUUID) bool { return slices.Compare(u[:], other[:]) < 0 }

// addValues extends the bounds and counts the NaNs.
func (s *summary) addValues(c *column, v *values) {
	lower, upper, nans := c.extremes(v)
	if s.nans += int64(nans); nans == v.count() {
		return
	}
	added := summary{lower: v.at(lower), upper: v.at(upper)}
	if c.field.Type.Kind == types.KindUUID {
		added.javaLower, added.javaUpper = newJavaUUID(added.lower), newJavaUUID(added.lower)
		for i := range v.count() {
			u := newJavaUUID(v.at(i))
			added.extendJava(u, u)
		}
	}
	s.extend(c, &added)
}

func (s *summary) merge(c *column, other *summary) {
	s.entries, s.nulls, s.nans = s.entries+other.entries, s.nulls+other.nulls, s.nans+other.nans
	if other.bounded {
		s.extend(c, other)
	}
}

func (s *summary) extend(c *column, other *summary) {
	if !s.bounded || c.compare(other.lower, s.lower) < 0 {
		s.lower = append(s.lower[:0], other.lower...)
	}
	if !s.bounded || c.compare(other.upper, s.upper) > 0 {
		s.upper = append(s.upper[:0], other.upper...)
	}
	if !s.bounded {
		s.javaLower, s.javaUpper = other.javaLower, other.javaUpper
	}
	s.extendJava(other.javaLower, other.javaUpper)
	s.bounded = true
}

func (s *summary) extendJava(lower, upper javaUUID) {
	if lower.less(s.javaLower) {
		s.javaLower = lower
	}
	if s.javaUpper.less(upper) {
		s.javaUpper = upper
	}
}

// truncateBounds shortens the bounds of a string or binary column to a number of characters or
// bytes. A result is nil if there is no valid bound of that length.
func (s *summary) truncateBounds(c *column, length int) (lower, upper []byte) {
	// The page index keeps the returned bounds in memory, so copy only as many bytes as a bound can need.
	head := func(value []byte) []byte {
		return append([]byte{}, value[:min(len(value), max(c.width, utf8.UTFMax*(min(length, len(value))+1)))]...)
	}
	lower, upper = head(s.lower), head(s.upper)
	switch c.field.Type.Kind {
	case types.KindBinary:
		lower = lower[:min(len(lower), length)]
		if len(upper) > length {
			upper = nextBytes(upper[:length])
		}
	case types.KindString:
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

// nextBytes increments prefix in place, and returns a value greater than every value with that prefix. It returns nil if there is no such value.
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
