package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/klauspost/compress/gzip"

	"github.com/floeberg/floeberg/internal/base/gzipjoin"
)

// Compress returns the pieces of a gzip file with the given content. Metadata files are stored like
// this if a table's write.metadata.compression-codec is gzip.
func Compress(content ...[]byte) ([][]byte, error) {
	s, err := gzipjoin.New(content)
	return append(s.Blocks, gzipjoin.End(s.Sum, s.Size)), err
}

// Decompress returns the content of a gzip file. It stops with ErrTooLarge at maxBytes, so that a small file can't
// fill the memory, and returns ErrCorrupt if the file is damaged or truncated.
func Decompress(body []byte, maxBytes int64) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	content, err := ReadAtMost(r, -1, maxBytes)
	switch {
	case errors.Is(err, ErrTooLarge):
		return nil, err
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return content, nil
}

// IsCompressed reports whether body is a gzip file, based on its first bytes. The file name is not reliable, because users register
// metadata files under all kinds of names.
func IsCompressed(body []byte) bool {
	return len(body) > 2 && body[0] == 0x1f && body[1] == 0x8b && body[2] == 8
}

// ReadAtMost reads r to its end, and returns ErrTooLarge beyond maxBytes. size is the expected size, or -1 if it is
// unknown.
func ReadAtMost(r io.Reader, size, maxBytes int64) ([]byte, error) {
	maxBytes = min(max(maxBytes, 0), math.MaxInt64-1)
	if size > maxBytes {
		return nil, fmt.Errorf("%w: %d bytes, at most %d are read", ErrTooLarge, size, maxBytes)
	}
	var out bytes.Buffer
	if size >= 0 {
		out.Grow(int(size) + bytes.MinRead)
	}
	// One byte beyond the limit shows that the object is too large.
	n, err := out.ReadFrom(io.LimitReader(r, maxBytes+1))
	switch {
	case err != nil:
		return nil, err
	case n > maxBytes:
		return nil, fmt.Errorf("%w: more than %d bytes", ErrTooLarge, maxBytes)
	}
	return out.Bytes(), nil
}
