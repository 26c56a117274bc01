package usertext_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

func TestPath(t *testing.T) {
	t.Parallel()
	literal := filepath.Join(t.TempDir(), "a%20b")
	if err := os.WriteFile(literal, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for in, want := range map[string]string{
		"": "", "a": "a", "/a%20b": "/a%20b", "s3://a/b": "s3://a/b", "file:a": "file:a", "file://host/a": "file://host/a",
		"file:///a": "/a", "FILE:/a": "/a", "file://localhost/a": "/a", "file:///a%20b": "/a b", "file:///100%": "/100%",
		"file://" + literal: literal,
	} {
		if got := usertext.Path(in); got != want {
			t.Errorf("Path(%q) = %q, want %q", in, got, want)
		}
	}
}

func TestLocalLocation(t *testing.T) {
	t.Parallel()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for in, want := range map[string]string{
		"": "", "lake/sales": "lake/sales", ".hidden": ".hidden", "s3://a/b": "s3://a/b", "file:///a": "file:///a",
		"/a//b/": "file:///a/b", "./a": "file://" + here + "/a", "..": "file://" + filepath.Dir(here),
	} {
		if got := usertext.LocalLocation(in); got != want {
			t.Errorf("LocalLocation(%q) = %q, want %q", in, got, want)
		}
	}
}

func TestLookalike(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ in, says, plain string }{
		{"hush\u00a0x", "a no-break space (U+00A0)", "hush x"},
		{"“hush”", "a curly quote (U+201C)", `"hush"`},
		{"hush’s", "a curly quote (U+2019)", "hush's"},
		{"\u200bhush", "an invisible character (U+200B)", "hush"},
		{"–hush", "a typographic dash (U+2013)", "-hush"},
	} {
		err := usertext.Lookalike(tc.in)
		if err == nil || !strings.Contains(err.Error(), tc.says) || strings.Contains(err.Error(), "hush") || usertext.Plain(tc.in) != tc.plain {
			t.Errorf("%q: %v, plain %q", tc.in, err, usertext.Plain(tc.in))
		}
	}
	if err := usertext.Lookalike("Tromsø \"氷\" \xff"); err != nil {
		t.Error(err)
	}
	for text, found := range map[string]bool{"": false, "Ann’s": false, "“a": true, "a\u00a0": true} {
		if err := usertext.LookalikeAtEnds(text); (err != nil) != found {
			t.Errorf("at the ends of %q: %v", text, err)
		}
	}
}
