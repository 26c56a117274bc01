package serve

import (
	"net/http"
	"strings"
)

// encodedTag returns the ETag of a body in an encoding. An ETag identifies bytes, so
// each encoding needs its own.
func encodedTag(etag string, e encoding) string {
	return strings.TrimSuffix(etag, `"`) + e.suffix() + `"`
}

// MatchesETag reports whether If-None-Match has the ETag, in any encoding.
func MatchesETag(h http.Header, etag string) bool {
	_, ok := heldTag(h, etag)
	return ok
}

// heldTag returns the form of the ETag that the client sent in If-None-Match. ETags without quotes match too: older servers sent
// unquoted ETags, and clients send them back.
func heldTag(h http.Header, etag string) (held string, ok bool) {
	for _, line := range h.Values("If-None-Match") {
		for item := range strings.SplitSeq(line, ",") {
			item = strings.TrimPrefix(strings.TrimSpace(item), "W/")
			if item == "*" {
				return etag, true
			}
			for _, e := range []encoding{encodingNone, encodingGzip, encodingZstd} {
				if tag := encodedTag(etag, e); item == tag || item == strings.Trim(tag, `"`) {
					return tag, true
				}
			}
		}
	}
	return "", false
}
