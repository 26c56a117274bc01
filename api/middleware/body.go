package middleware

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"

	"github.com/floeberg/floeberg/internal/base/trace"
)

// Errors of Bodies.Read, besides ErrBusy.
var (
	// ErrBodyTooLarge is returned when a body exceeds the limit.
	ErrBodyTooLarge = errors.New("request body is too large")
	// ErrBodyCut is returned when a body ends before it is complete.
	ErrBodyCut = errors.New("request body is incomplete")
	// ErrBodyEncoded is returned when a body has an unsupported encoding.
	ErrBodyEncoded = errors.New("request body has an unknown encoding")
	// ErrBodyCorrupt is returned when a body can't be decompressed.
	ErrBodyCorrupt = errors.New("request body can't be decompressed")
	// ErrBodySlow is returned when a body does not arrive in time.
	ErrBodySlow = errors.New("request body did not arrive in time")
)

// BodyEncodings lists the supported encodings, for the header Accept-Encoding of an
// answer.
const BodyEncodings = "gzip, identity"

const (
	// firstRead is the size of the first buffer, whatever size the header claims.
	firstRead = 16 << 10
	// drainFactor is how many times the limit is read and dropped: many clients report
	// a broken connection instead of the answer if the server stops reading.
	drainFactor = 4
)

// Bodies reads request bodies into memory. It limits the size of each and the memory
// for all of them together; BoundReads limits the time.
type Bodies struct {
	maxBytes    int64
	maxInFlight int64
	inFlight    atomic.Int64
}

// NewBodies returns a reader for bodies of at most maxBytes each and maxInFlight
// together.
func NewBodies(maxBytes, maxInFlight int64) *Bodies {
	// While a buffer grows, the old and the new one are in memory.
	return &Bodies{maxBytes: maxBytes, maxInFlight: max(maxInFlight, 2*maxBytes+firstRead)}
}

// Read reads a request's body. The caller must call release, also after an error, when
// it no longer needs the bytes.
func (b *Bodies) Read(r *http.Request) (body []byte, release func(), err error) {
	defer trace.Begin(r.Context(), trace.Body).End()
	held := int64(0)
	release = func() { b.inFlight.Add(-held) }
	hold := func(n int64) bool {
		if b.inFlight.Add(n) > b.maxInFlight {
			b.inFlight.Add(-n)
			return false
		}
		held += n
		return true
	}
	if r.Body == nil || r.Body == http.NoBody {
		return nil, release, nil
	}
	if r.ContentLength > b.maxBytes {
		return nil, release, b.refuse(r)
	}
	from, err := b.source(r)
	if err != nil {
		return nil, release, err
	}
	size := int64(firstRead)
	if !from.compressed && 0 <= r.ContentLength && r.ContentLength < size {
		size = r.ContentLength + 1 // one more to detect the end without growing
	}
	if !hold(size) {
		return nil, release, ErrBusy
	}
	body = make([]byte, 0, size)
	for {
		n, err := from.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		switch {
		case int64(len(body)) > b.maxBytes:
			return nil, release, b.refuse(r)
		case errors.Is(err, io.EOF):
			return body, release, nil
		case err != nil:
			if err = from.failure(err); errors.Is(err, ErrBodyTooLarge) {
				return nil, release, b.refuse(r)
			}
			return nil, release, err
		}
		if len(body) == cap(body) {
			next := min(2*int64(cap(body)), b.maxBytes+1)
			if !hold(next) {
				return nil, release, ErrBusy
			}
			old := int64(cap(body))
			body = append(make([]byte, 0, next), body...)
			b.inFlight.Add(-old)
			held -= old
		}
	}
}

// refuse keeps reading for a while, so that the client gets to read the answer.
func (b *Bodies) refuse(r *http.Request) error {
	if r.ContentLength <= drainFactor*b.maxBytes {
		// The answer is the same whether this fails or not.
		_, _ = io.CopyN(io.Discard, r.Body, drainFactor*b.maxBytes)
	}
	return fmt.Errorf("%w: at most %d bytes are possible", ErrBodyTooLarge, b.maxBytes)
}

// source reads a body, decompressed if necessary.
type source struct {
	io.Reader
	wire       *wire
	compressed bool
}

// wire reads the raw body. It keeps the first error, which a decompressor may replace
// by its own, and limits the compressed size, so that an endless stream without content
// ends.
type wire struct {
	io.Reader
	left int64
	err  error
}

func (w *wire) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if w.left -= int64(n); w.left < 0 {
		err = ErrBodyTooLarge
	}
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}

// source returns the reader of a request's body. The decompressor's own memory, some
// tens of kilobytes, is not counted; the limit of concurrent requests bounds it.
func (b *Bodies) source(r *http.Request) (*source, error) {
	from := &source{wire: &wire{Reader: r.Body, left: b.maxBytes}}
	switch encodings := strings.Join(r.Header.Values("Content-Encoding"), ", "); strings.ToLower(encodings) {
	case "", "identity":
		from.Reader = from.wire
	case "gzip", "x-gzip":
		from.compressed = true
		unpacked, err := gzip.NewReader(from.wire)
		if err != nil {
			return nil, from.failure(err)
		}
		from.Reader = unpacked
	default:
		return nil, fmt.Errorf("%w %q: these are read: %s", ErrBodyEncoded, encodings, BodyEncodings)
	}
	return from, nil
}

// failure returns the error to report when reading a body failed.
func (s *source) failure(err error) error {
	if s.wire.err != nil {
		if err = s.wire.err; errors.Is(err, ErrBodyTooLarge) {
			return err
		}
	} else if s.compressed {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return fmt.Errorf("%w: it ends before its gzip stream does", ErrBodyCorrupt)
		}
		return fmt.Errorf("%w: %w", ErrBodyCorrupt, err)
	}
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		return ErrBodySlow
	}
	return fmt.Errorf("%w: %w", ErrBodyCut, err)
}
