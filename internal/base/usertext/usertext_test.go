package usertext_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// savedTexts maps the bytes of a file to its text.
var savedTexts = map[string]string{
	"": "", "a": "a", "é\ufffd": "é\ufffd", "\ufeffa": "a", "\ufeff": "", "\ufeff\r": "\n",
	"a\rb\r\nc\r\rd\r\r\n":                         "a\nb\nc\n\nd\n\n",
	"\xff\xfe\xe9\x00\r\x00\n\x00\x3e\xd8\xca\xdd": "é\n🧊",
	"\xfe\xff\x00\xe9\x00\r\x00\n\xd8\x3e\xdd\xca": "é\n🧊",
}

func TestDecode(t *testing.T) {
	t.Parallel()
	for saved, want := range savedTexts {
		if got, err := usertext.Decode([]byte(saved)); err != nil || string(got) != want {
			t.Errorf("Decode(%q) = %q, %v", saved, got, err)
		}
	}
}

func TestDecodeNamesTheLineAndTheCause(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ saved, says string }{
		"Windows-1252":          {"a\r\nb\rhush\xfc", "line 3 is not UTF-8"},
		"a wrong mark":          {"\ufeffhush\xfc", "line 1 is not UTF-8"},
		"UTF-16 without a mark": {"\xfc\x00a\x00", "line 1 has a NUL byte"},
		"UTF-32":                {"\xff\xfe\x00\x00a\x00\x00\x00", "line 1 has a NUL byte"},
		"half a surrogate pair": {"\xff\xfea\x00\n\x00\x00\xd8b\x00", "line 2 has a damaged character"},
		"UTF-16 that is cut":    {"\xff\xfea\x00b", "line 1 has a damaged character"},
		"zeros after a crash":   {"a\nhush\x00\x00", "line 2 has a NUL byte"},
	} {
		_, err := usertext.Decode([]byte(tc.saved))
		if !errors.Is(err, usertext.ErrEncoding) || !strings.Contains(err.Error(), tc.says) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v, want %q", name, err, tc.says)
		}
	}
}

// FuzzDecode checks that each accepted text is valid UTF-8 without CR and NUL, and that Decode leaves its input alone.
func FuzzDecode(f *testing.F) {
	for saved := range savedTexts {
		f.Add(saved)
	}
	f.Fuzz(func(t *testing.T, saved string) {
		raw := []byte(saved)
		text, _ := usertext.Decode(raw) // a refused file has no text
		if string(raw) != saved || !utf8.Valid(text) || bytes.ContainsAny(text, "\r\x00") {
			t.Fatalf("Decode(%q) = %q, and the input is now %q", saved, text, raw)
		}
	})
}
