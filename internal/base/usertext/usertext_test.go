package usertext_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

func TestDecode(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"": "", "a": "a", "é": "é", "\ufeffa": "a", "\ufeff": "", "\ufeff\r": "\n",
		"a\rb\r\nc\r\rd\r": "a\nb\r\nc\n\nd\n", "\r": "\n", "\r\n": "\r\n",
		"\xff\xfea\x00": "UTF-16", "\xfe\xff\x00a": "UTF-16", "{\x00}\x00": "UTF-16", "\x00{\x00}": "UTF-16",
	} {
		got, err := usertext.Decode([]byte(in))
		if refused := want == "UTF-16"; refused != (err != nil) || !refused && string(got) != want {
			t.Errorf("Decode(%q) = %q, %v", in, got, err)
		}
	}
}
