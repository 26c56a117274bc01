package jsonread

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"
	"unicode/utf8"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
)

// MaxDepth limits the nesting of a document. It allows 100 levels of a schema.
const MaxDepth = 420

// Compact returns a validated copy of src without white space. It rejects duplicate
// names, invalid UTF-8 and unpaired surrogates, because parsers treat them differently
// and two readers could see different tables.
//
// jsontext only validates: its limit of depth is fixed, and its formatter would hold a second copy of the text.
func Compact(src []byte) ([]byte, error) {
	dst := make([]byte, 0, len(src))
	copied, depth := 0, 0
	for i := 0; i < len(src); i++ {
		switch b := src[i]; {
		case b == ' ' || b == '\t' || b == '\n' || b == '\r':
			dst, copied = append(dst, src[copied:i]...), i+1
		case b == '}' || b == ']':
			depth--
		case depth > MaxDepth:
			return nil, invalidJSON(int64(i), "nested too deep")
		case b == '{' || b == '[':
			depth++
		case b == '"':
			if i = stringEnd(src, i) - 1; i < 0 {
				return nil, syntaxError(src)
			}
		}
	}
	if !jsontext.Value(src).IsValid() {
		return nil, syntaxError(src)
	}
	return append(dst, src[copied:]...), nil
}

// syntaxError returns the first error in a text that is not valid JSON.
func syntaxError(src []byte) error {
	d := jsontext.NewDecoder(bytes.NewBuffer(src))
	err := d.SkipValue()
	rest := bytes.TrimLeft(src[d.InputOffset():], " \t\n\r")
	next := int64(len(src) - len(rest))
	open, tokens := d.StackIndex(d.StackDepth())
	var syntax *jsontext.SyntacticError
	switch {
	case err == nil:
		return invalidJSON(next, "text after the value")
	case open == '{' && tokens > 0 && tokens%2 == 0 && !bytes.HasPrefix(rest, []byte(",")):
		return invalidJSON(next, "expected a comma or the end of an object")
	case errors.Is(err, io.ErrUnexpectedEOF) || !errors.As(err, &syntax):
		return invalidJSON(int64(len(src)), "unexpected end")
	}
	problem := syntax.Err.Error()
	switch char, size := utf8.DecodeRune(src[syntax.ByteOffset:]); {
	case errors.Is(err, jsontext.ErrDuplicateName):
		problem = "member " + Excerpt([]byte(syntax.JSONPointer.LastToken())) + " appears twice"
	case char == '\\':
		problem = "invalid escape"
	case char == utf8.RuneError && size == 1:
		problem = "the text is not UTF-8"
	}
	return invalidJSON(syntax.ByteOffset, problem)
}

func invalidJSON(offset int64, problem string) error {
	return formaterr.Invalidf("Cannot parse JSON at byte %d: %s", offset, problem)
}
