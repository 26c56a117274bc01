package usertext

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"
)

// FuzzDER checks that no text is mistaken for a binary certificate or key, and that a refusal has a command to convert the file.
func FuzzDER(f *testing.F) {
	for _, header := range []string{"0\x82\x01\x00\x30", "0\x80\x02\x01\x03", "0\x2e\x02\x01\x00", "0\x84\x00\x00\x00\x01\x06", "000", "0é0"} {
		f.Add([]byte(header + strings.Repeat("0", 32)))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		err := refuseDER(raw)
		if err == nil {
			return
		}
		isText := utf8.Valid(raw) && !bytes.ContainsFunc(raw, func(r rune) bool { return r < '\t' })
		if isText || !strings.Contains(err.Error(), "openssl") {
			t.Fatalf("%q: %v", raw, err)
		}
	})
}
