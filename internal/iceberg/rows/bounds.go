package rows

import (
	"unicode/utf8"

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
	lower, upper, nans := c.extremes(v)
	if s.nans += int64(nans); nans < v.count() {
		s.extend(c, v.at(lower), v.at(upper))
	}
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
