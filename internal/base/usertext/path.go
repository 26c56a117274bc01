package usertext

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// Path returns the path of a file:// URL, and any other text unchanged. It decodes escapes such as %20, unless a file exists at
// the undecoded path.
func Path(text string) string {
	const scheme = "file:"
	if len(text) < len(scheme) || !strings.EqualFold(text[:len(scheme)], scheme) {
		return text
	}
	path := text[len(scheme):]
	if rest, ok := strings.CutPrefix(path, "//"); ok {
		path = strings.TrimPrefix(rest, "localhost")
	}
	if !strings.HasPrefix(path, "/") {
		return text
	}
	if decoded, err := url.PathUnescape(path); err == nil && decoded != path {
		if _, err := os.Lstat(path); err != nil {
			return decoded
		}
	}
	return path
}

// Location returns the file:// location of an absolute path, and any other text unchanged.
func Location(text string) string {
	if strings.HasPrefix(text, "/") {
		return "file://" + text
	}
	return text
}

// LocalLocation is like Location, for text that a user typed on this machine. It also resolves a path that begins with "./" or "../".
// Other relative paths stay unchanged, because "lake/sales" may be a bucket location that lacks its scheme.
func LocalLocation(text string) string {
	if first, _, _ := strings.Cut(text, "/"); text != "" && (first == "" || first == "." || first == "..") {
		if path, err := filepath.Abs(text); err == nil {
			return Location(path)
		}
	}
	return text
}
