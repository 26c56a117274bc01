package ui

import (
	"bytes"
	"fmt"
	"unicode"
	"unicode/utf8"
)

// showControls replaces each invisible or bidirectional control character in the text of an HTML page by its code, such as \u202E. Attributes and
// text areas stay unchanged, because forms send them back. showControls can assume that each "<" begins a tag, because templ has escaped every other
// "<".
func showControls(html []byte) []byte {
	out := make([]byte, 0, len(html))
	for len(html) > 0 {
		c, size := utf8.DecodeRune(html)
		if c == '<' {
			end := ">"
			if bytes.HasPrefix(html, []byte("<textarea")) {
				end = "</textarea>"
			}
			tag, _, _ := bytes.Cut(html, []byte(end))
			size = len(tag)
		}
		if isControl(c) {
			out = fmt.Appendf(out, `\u%04X`, c)
		} else {
			out = append(out, html[:size]...)
		}
		html = html[size:]
	}
	return out
}

// isControl reports whether a character must be shown as its code. White space is exempt, and so are the joiners that
// emoji and some scripts need.
func isControl(c rune) bool {
	switch c {
	case '\t', '\n', '\r':
		return false
	case '\u200b', '\u2028', '\u2029', '\u2060', '\ufeff':
		return true
	}
	return unicode.IsControl(c) || c >= utf8.RuneSelf && unicode.Is(unicode.Bidi_Control, c)
}
