package jsonread

import (
	"bytes"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// These functions scan compact JSON that Compact has validated or that comes from the
// store. They skip unneeded members and report damage as errors.

// Cursor iterates over the members of an object or the elements of an array.
type Cursor struct {
	b     []byte
	i     int
	end   byte
	Key   []byte // unescaped name of the member; nil in an array
	Value []byte
	Bad   bool
	Done  bool
}

// WalkObject returns a cursor before the first member.
func WalkObject(raw []byte) Cursor { return open(raw, '{', '}') }

// WalkArray returns a cursor before the first element.
func WalkArray(raw []byte) Cursor { return open(raw, '[', ']') }

func open(raw []byte, first, end byte) Cursor {
	c := Cursor{b: raw, i: 1, end: end}
	if len(raw) < 2 || raw[0] != first || raw[len(raw)-1] != end {
		c.Bad = true
	} else if len(raw) == 2 {
		c.Done = true
	}
	return c
}

// Next advances to the next member or element. It returns false at the end. If the JSON is damaged, it sets Bad and returns false.
func (c *Cursor) Next() bool {
	if c.Bad || c.Done {
		return false
	}
	if c.end == '}' {
		n := stringEnd(c.b, c.i)
		if n < 0 || n >= len(c.b) || c.b[n] != ':' {
			c.Bad = true
			return false
		}
		c.Key = c.b[c.i+1 : n-1]
		if bytes.IndexByte(c.Key, '\\') >= 0 {
			c.Key = unescape(c.Key)
		}
		c.i = n + 1
	}
	n := valueEnd(c.b, c.i)
	if n < 0 || n >= len(c.b) {
		c.Bad = true
		return false
	}
	c.Value = c.b[c.i:n:n]
	switch {
	case c.b[n] == ',':
		c.i = n + 1
	case c.b[n] == c.end && n == len(c.b)-1:
		c.Done = true
	default:
		c.Bad = true
		return false
	}
	return true
}

// stringEnd returns the index after the string that starts at b[i], or -1 if there is
// none.
func stringEnd(b []byte, i int) int {
	if i >= len(b) || b[i] != '"' {
		return -1
	}
	j := i + 1
	for {
		k := bytes.IndexByte(b[j:], '"')
		if k < 0 {
			return -1
		}
		j += k
		slashes := 0
		for j-1-slashes > i && b[j-1-slashes] == '\\' {
			slashes++
		}
		j++
		if slashes%2 == 0 {
			return j
		}
	}
}

// valueEnd returns the index after the value that starts at b[i], or -1 if there is none.
func valueEnd(b []byte, i int) int {
	if i >= len(b) {
		return -1
	}
	switch b[i] {
	case '"':
		return stringEnd(b, i)
	case '{', '[':
		depth := 0
		for i < len(b) {
			switch b[i] {
			case '"':
				if i = stringEnd(b, i); i < 0 {
					return -1
				}
				continue
			case '{', '[':
				depth++
			case '}', ']':
				if depth--; depth == 0 {
					return i + 1
				}
			}
			i++
		}
		return -1
	}
	start := i
	for i < len(b) && b[i] != ',' && b[i] != '}' && b[i] != ']' {
		i++
	}
	if i == start {
		return -1
	}
	return i
}

// unescape returns the content of a string with its escape sequences replaced.
func unescape(b []byte) []byte {
	out := make([]byte, 0, len(b))
	for i := 0; i < len(b); {
		if b[i] != '\\' || i+1 >= len(b) {
			out = append(out, b[i])
			i++
			continue
		}
		i += 2
		switch e := b[i-1]; e {
		case 'b':
			out = append(out, '\b')
		case 'f':
			out = append(out, '\f')
		case 'n':
			out = append(out, '\n')
		case 'r':
			out = append(out, '\r')
		case 't':
			out = append(out, '\t')
		case 'u':
			r, ok := hex4(b[i:])
			if !ok {
				out = utf8.AppendRune(out, utf8.RuneError)
				break
			}
			i += 4
			if utf16.IsSurrogate(r) && len(b) >= i+6 {
				low, _ := hex4(b[i+2:])
				r = utf16.DecodeRune(r, low)
				i += 6
			}
			out = utf8.AppendRune(out, r)
		default:
			out = append(out, e)
		}
	}
	return out
}

// hex4 parses the four hexadecimal digits at the start of b.
func hex4(b []byte) (rune, bool) {
	if len(b) < 4 {
		return 0, false
	}
	n, err := strconv.ParseUint(string(b[:4]), 16, 16)
	return rune(n), err == nil
}

// IsNull reports whether raw is null.
func IsNull(raw []byte) bool { return string(raw) == "null" }

// DecodeString returns the unescaped string, and false if raw is not a string.
func DecodeString(raw []byte) (string, bool) {
	if len(raw) < 2 || raw[0] != '"' || raw[len(raw)-1] != '"' {
		return "", false
	}
	content := raw[1 : len(raw)-1]
	if bytes.IndexByte(content, '\\') >= 0 {
		content = unescape(content)
	}
	return string(content), true
}

// DecodeInt parses an integer. Like Iceberg's Java parsers, it rejects numbers with a
// fraction or an exponent.
func DecodeInt(raw []byte, bits int) (int64, bool) {
	if len(raw) == 0 || raw[0] != '-' && (raw[0] < '0' || raw[0] > '9') {
		return 0, false
	}
	n, err := strconv.ParseInt(string(raw), 10, bits)
	return n, err == nil
}

// AppendString appends s as a JSON string.
func AppendString(dst []byte, s string) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	from := 0
	for i := 0; i < len(s); i++ {
		b := s[i]
		if b >= 0x20 && b != '"' && b != '\\' {
			continue
		}
		dst = append(dst, s[from:i]...)
		from = i + 1
		switch b {
		case '"', '\\':
			dst = append(dst, '\\', b)
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case '\t':
			dst = append(dst, '\\', 't')
		default:
			dst = append(dst, '\\', 'u', '0', '0', hex[b>>4], hex[b&15])
		}
	}
	dst = append(dst, s[from:]...)
	return append(dst, '"')
}

// AppendName appends the name of a member, preceded by a comma if needed.
func AppendName(dst []byte, name string) []byte {
	if n := len(dst); n > 0 && dst[n-1] != '{' {
		dst = append(dst, ',')
	}
	dst = AppendString(dst, name)
	return append(dst, ':')
}

// AppendIntMember appends a member whose value is an integer.
func AppendIntMember(dst []byte, name string, n int64) []byte {
	return strconv.AppendInt(AppendName(dst, name), n, 10)
}

// AppendStringMember appends a member whose value is a string.
func AppendStringMember(dst []byte, name, s string) []byte {
	return AppendString(AppendName(dst, name), s)
}

// AppendRawMember appends a member whose value is JSON.
func AppendRawMember(dst []byte, name string, raw []byte) []byte {
	return append(AppendName(dst, name), raw...)
}

// AppendWithoutNulls appends compact JSON, and omits the members that are null. Some of Iceberg's parsers accept a missing member but reject a
// null one. The function runs in linear time at any nesting depth.
func AppendWithoutNulls(dst, raw []byte) []byte {
	start := len(dst)
	separate := func() {
		if n := len(dst); n > start && dst[n-1] != '{' && dst[n-1] != '[' && dst[n-1] != ':' {
			dst = append(dst, ',')
		}
	}
	for i := 0; i < len(raw); {
		switch raw[i] {
		case ',':
			i++
		case '}', ']':
			dst = append(dst, raw[i])
			i++
		case '{', '[':
			separate()
			dst = append(dst, raw[i])
			i++
		default:
			end := valueEnd(raw, i)
			if end < 0 {
				return append(dst, raw[i:]...)
			}
			if isName := end < len(raw) && raw[end] == ':'; isName {
				end++
				if bytes.HasPrefix(raw[end:], []byte("null")) {
					i = end + len("null")
					continue
				}
			}
			separate()
			dst = append(dst, raw[i:end]...)
			i = end
		}
	}
	return dst
}

// Excerpt shortens raw text for an error message.
func Excerpt(raw []byte) string {
	const most = 200
	if len(raw) <= most {
		return string(raw)
	}
	cut := most
	for cut > 0 && !utf8.RuneStart(raw[cut]) {
		cut--
	}
	return string(raw[:cut]) + "…"
}

// AppendRawArray appends a member whose value is the array of the elements' JSON.
func AppendRawArray[E any](dst []byte, name string, elems []E, raw func(E) []byte) []byte {
	dst = append(AppendName(dst, name), '[')
	for i, e := range elems {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, raw(e)...)
	}
	return append(dst, ']')
}
