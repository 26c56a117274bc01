package serve

import (
	"net/http"
	"strings"
)

// encodedTag returns the ETag for a body that is sent with the content encoding e. An ETag identifies exact bytes, so each encoding needs its
// own ETag.
func encodedTag(etag string, e encoding) string {
	return strings.TrimSuffix(etag, `"`) + e.suffix() + `"`
}

// MatchesETag reports whether If-None-Match has the ETag, in any encoding.
func MatchesETag(h http.Header, etag string) bool {
	_, ok := heldTag(h, etag)
	return ok
}

// heldTag searches If-None-Match for the given ETag, in any content encoding. It returns the ETag of the encoding that matched.
func heldTag(h http.Header, etag string) (held string, ok bool) {
	for _, line := range h.Values("If-None-Match") {
		for item := range strings.SplitSeq(line, ",") {
			item = strings.TrimPrefix(strings.TrimSpace(item), "W/")
			if item == "*" {
				return etag, true
			}
			for _, e := range []encoding{encodingNone, encodingGzip, encodingZstd} {
				if tag := encodedTag(etag, e); item == tag {
					return tag, true
				}
			}
		}
	}
	return "", false
}
