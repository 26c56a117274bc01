package storepath

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

const (
	// escape is the character that precedes the two hexadecimal digits of an encoded byte. Unlike the percent sign, the tilde is an
	// unreserved character in URLs, so no client, proxy or signer decodes or re-encodes it.
	escape = '~'

	// marker can't occur in an escaped name, because a hexadecimal digit always follows the escape character. On its own, marker
	// encodes the empty name. In a shortened name, it precedes the final digest.
	marker = "~~"

	// longestName limits a segment to the 255 bytes that file systems allow.
	longestName = 255

	hexDigits = "0123456789ABCDEF"
)

// Join returns a location below root, with one path segment for each of the given names. A name may hold any bytes. The result is
// the same on every node and in every version of floeberg, because locations are stored but also recomputed.
//
// ASCII letters, digits, "_", "-" and "." are copied unchanged. Every other byte is encoded as "~" and two hexadecimal
// digits. So different names give different locations, and no name leads out of its folder. A name that would take more
// than 255 bytes is cut and ends in its SHA-256.
//
// Join(root, "a", "b") is the location both of table b in namespace a and of namespace a.b. A caller that has both must keep them
// apart. With many levels the result can be too long for a store, which Canonical reports.
func Join(root string, names ...string) string {
	var b strings.Builder
	b.WriteString(strings.TrimSuffix(root, "/"))
	for _, name := range names {
		b.WriteByte('/')
		writeName(&b, name)
	}
	if len(names) == 0 {
		return root
	}
	return b.String()
}

func writeName(b *strings.Builder, name string) {
	switch name {
	case "":
		b.WriteString(marker)
		return
	case ".":
		b.WriteString("~2E")
		return
	case "..":
		b.WriteString("~2E~2E")
		return
	}
	const digestBytes = len(marker) + 2*sha256.Size
	size, cut, cutSize := 0, 0, 0
	for i := range len(name) {
		size += encodedSize(name[i])
		if size <= longestName-digestBytes {
			cut, cutSize = i+1, size
		}
	}
	if size <= longestName {
		b.Grow(size)
		writeBytes(b, name)
		return
	}
	digest := sha256.Sum256([]byte(name))
	b.Grow(cutSize + digestBytes)
	writeBytes(b, name[:cut])
	b.WriteString(marker)
	b.WriteString(hex.EncodeToString(digest[:]))
}

func writeBytes(b *strings.Builder, s string) {
	for i := range len(s) {
		if c := s[i]; isUnescaped(c) {
			b.WriteByte(c)
		} else {
			b.WriteByte(escape)
			b.WriteByte(hexDigits[c>>4])
			b.WriteByte(hexDigits[c&15])
		}
	}
}

func encodedSize(c byte) int {
	if isUnescaped(c) {
		return 1
	}
	return 3
}

func isUnescaped(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' ||
		c == '_' || c == '-' || c == '.'
}
