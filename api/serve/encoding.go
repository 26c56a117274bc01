package serve

import (
	"net/http"
	"strconv"
	"strings"
)

// encoding is the compression of a body.
type encoding uint8

const (
	encodingNone encoding = iota
	encodingGzip
	encodingZstd
)

// token returns the encoding's name in headers, or "" for encodingNone.
func (e encoding) token() string {
	switch e {
	case encodingGzip:
		return "gzip"
	case encodingZstd:
		return "zstd"
	default:
		return ""
	}
}

// suffix returns the text that is appended to an ETag for this encoding, so that each encoding of a body has its own ETag.
func (e encoding) suffix() string {
	if e == encodingNone {
		return ""
	}
	return "-" + e.token()
}

// accepted is the result of parsing Accept-Encoding.
type accepted struct {
	// best is the encoding that the client prefers.
	best encoding
	// only is true if the client does not accept an uncompressed body.
	only bool
}

// preference decides between encodings to which the client gives equal weight. zstd comes first, because it is faster than gzip and its output
// is smaller.
var preference = []encoding{encodingZstd, encodingGzip}

// accept parses Accept-Encoding. Malformed items are skipped: at worst the response is not compressed.
func accept(h http.Header) (accepted, error) {
	lines := h.Values("Accept-Encoding")
	if len(lines) == 0 {
		return accepted{}, nil
	}
	weights := map[string]float64{}
	for _, line := range lines {
		for item := range strings.SplitSeq(line, ",") {
			name, q, ok := weighted(item)
			if ok {
				weights[name] = q
			}
		}
	}
	weight := func(name string, otherwise float64) float64 {
		if q, ok := weights[name]; ok {
			return q
		}
		if q, ok := weights["*"]; ok {
			return q
		}
		return otherwise
	}
	out, most := accepted{}, 0.0
	for _, e := range preference {
		if q := weight(e.token(), 0); q > most {
			out.best, most = e, q
		}
	}
	// An encoding that is not mentioned is acceptable, but any mentioned one is
	// preferred.
	plain := weight("identity", 0.0001)
	switch {
	case plain > 0 && plain > most:
		out.best = encodingNone
	case plain == 0 && out.best == encodingNone:
		return out, errNoEncoding
	}
	out.only = plain == 0
	return out, nil
}

// weighted parses one item of the header: a name and its weight.
func weighted(item string) (name string, q float64, ok bool) {
	name, params, has := strings.Cut(item, ";")
	name = strings.ToLower(strings.TrimSpace(name))
	if name == "" {
		return "", 0, false
	}
	if name == "x-gzip" {
		name = "gzip"
	}
	if !has {
		return name, 1, true
	}
	key, value, _ := strings.Cut(params, "=")
	q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	// The range check is negated so that it also rejects NaN.
	if err != nil || !strings.EqualFold(strings.TrimSpace(key), "q") || !(0 <= q && q <= 1) {
		return "", 0, false
	}
	return name, q, true
}
