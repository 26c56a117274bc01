// Package usertext reads files, bodies and paths that people typed or pasted.
package usertext

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/floeberg/floeberg/internal/base/wording"
)

// ErrEncoding is wrapped by each refusal of Decode. Its text is the fix.
var ErrEncoding = errors.New("save the file as UTF-8")

// Decode returns the text of a file in UTF-8, without its byte-order mark, and with LF in place of CRLF and CR. The file must be
// UTF-8, or UTF-16 with a byte-order mark. Errors name the line but don't quote it, because the text may be a secret.
func Decode(raw []byte) ([]byte, error) { return decode(raw, false) }

// DecodeHead is Decode for the beginning of a file, which may end within a character.
func DecodeHead(head []byte) ([]byte, error) { return decode(head, true) }

func decode(raw []byte, isHead bool) ([]byte, error) {
	// The fallback is Nop, because a UTF-8 decoder would silently replace invalid bytes.
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), raw)
	if err != nil {
		return nil, err
	}
	if isHead {
		text = bytes.TrimRightFunc(text, func(r rune) bool { return r == utf8.RuneError })
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	number, wasUTF8 := 0, utf8.Valid(raw)
	for line := range bytes.Lines(text) {
		number++
		switch {
		case bytes.IndexByte(line, 0) >= 0:
			return nil, fmt.Errorf("line %d has a NUL byte, as in binary data, UTF-32, or UTF-16 without a byte-order mark: %w", number, ErrEncoding)
		case !utf8.Valid(line):
			return nil, fmt.Errorf("line %d is not UTF-8: %w", number, ErrEncoding)
		case !wasUTF8 && bytes.ContainsRune(line, utf8.RuneError): // The decoder of UTF-16 replaces invalid bytes with this character.
			return nil, fmt.Errorf("line %d has a damaged character: %w", number, ErrEncoding)
		}
	}
	return text, nil
}

// ReadFile returns the text of a file, as Decode does. The path may be a file:// URL.
func ReadFile(path string) ([]byte, error) {
	path = Path(path)
	text, err := os.ReadFile(path)
	if err == nil {
		if text, err = Decode(text); err != nil {
			err = &fs.PathError{Op: "read", Path: path, Err: err}
		}
	}
	return text, err
}

// Excerpt shortens a text so that a message can quote it.
func Excerpt(text string) string {
	const most = 256
	return wording.Shorten(text, most)
}
