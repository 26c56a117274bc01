package middleware_test

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/middleware"
)

// FuzzCredentials checks that a credential is either returned unchanged, apart from surrounding space, or rejected as
// malformed.
func FuzzCredentials(f *testing.F) {
	for _, seed := range []struct{ bearer, key string }{
		{"Bearer x", ""}, {"bearer  x ", "y"}, {"Basic x", ""}, {"", "y"}, {"Bearer", ""}, {" ", " "}, {"Bearer a b", ""},
	} {
		f.Add(seed.bearer, seed.key, true, true)
	}
	f.Fuzz(func(t *testing.T, bearer, key string, withBearer, withKey bool) {
		h := http.Header{}
		if withBearer {
			h["Authorization"] = []string{bearer}
		}
		if withKey {
			h["X-Api-Key"] = []string{key}
		}
		c := middleware.Credentials(&http.Request{Header: h})
		if c.Suspicious || c.Malformed && c.Key != "" {
			t.Fatalf("%q, %q are %+v", bearer, key, c)
		}
		if c.Key != "" && !(withBearer && strings.HasSuffix(strings.TrimSpace(bearer), c.Key)) && !(withKey && strings.TrimSpace(key) == c.Key) {
			t.Fatalf("%q, %q are %+v", bearer, key, c)
		}
	})
}

// FuzzBodies checks that a body is either read completely and within its limit, or refused with a known error.
func FuzzBodies(f *testing.F) {
	f.Add([]byte(`{"a":1}`), "", true)
	f.Add([]byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff}, "gzip", false)
	f.Add(bytes.Repeat([]byte("x"), 5000), "identity", false)
	f.Add([]byte("x"), "br, gzip", true)
	bodies := middleware.Bodies{MaxBytes: 4096}
	f.Fuzz(func(t *testing.T, data []byte, encoding string, announced bool) {
		r := httptest.NewRequest("POST", "/", bytes.NewReader(data))
		if !announced {
			r.ContentLength = -1
		}
		if encoding != "" {
			r.Header["Content-Encoding"] = []string{encoding}
		}
		body, err := bodies.Read(r, nil)
		named := errors.Is(err, middleware.ErrBodyTooLarge) || errors.Is(err, middleware.ErrBodyCorrupt) || errors.Is(err, middleware.ErrBodyEncoded)
		if err == nil && len(body) > 4096 || err != nil && !named {
			t.Fatalf("%d bytes, %v", len(body), err)
		}
	})
}
