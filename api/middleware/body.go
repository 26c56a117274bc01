package middleware

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/klauspost/compress/gzip"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// Bodies.Read returns these errors. It can also return the errors of package budget.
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

// BodyEncodings lists the supported encodings, for the header Accept-Encoding of a response.
const BodyEncodings = "gzip, identity"

const (
	// firstRead is the size of the first buffer for a body, even if Content-Length declares a larger body.
	firstRead = 16 << 10
	// drainFactor limits how much of a rejected body is read and discarded, as a multiple of MaxBytes. If the server
	// stops reading, many clients report a broken connection instead of the response.
	drainFactor = 4
	// decompressorBytes is the memory of a decompressor.
	decompressorBytes = 64 << 10
)

// Bodies reads request bodies into memory. It limits their size; BoundReads limits the time.
type Bodies struct {
	// MaxBytes limits the size of a body.
	MaxBytes int64
	// Copies is the minimum memory that processing a body needs, as a multiple of the body's size.
	Copies int64
}

// Read reads a request's body, and charges the buffer to the memory account. After an error, nothing remains charged.
func (b Bodies) Read(r *http.Request, account *budget.Account) ([]byte, error) {
	defer trace.Begin(r.Context(), trace.Body).End()
	if r.Body == nil || r.Body == http.NoBody {
		return nil, nil
	}
	err := b.checkSize(r.ContentLength, account)
	if err != nil && strings.EqualFold(r.Header.Get("Expect"), "100-continue") {
		return nil, err // the client has sent nothing yet
	}
	var body []byte
	if err == nil {
		if body, err = b.read(r, account); err == nil {
			return body, nil
		}
		account.Shrink(int64(cap(body)))
	}
	refused := errors.Is(err, ErrBodyTooLarge) || errors.Is(err, budget.ErrTooLarge) || errors.Is(err, budget.ErrBusy)
	if refused && r.ContentLength <= drainFactor*b.MaxBytes {
		// Ignore the error, because the response is the same whether or not draining the body fails.
		_, _ = io.CopyN(io.Discard, r.Body, drainFactor*b.MaxBytes)
	}
	return nil, err
}

func (b Bodies) checkSize(size int64, account *budget.Account) error {
	if size > b.MaxBytes {
		return fmt.Errorf("%w: at most %d bytes are possible", ErrBodyTooLarge, b.MaxBytes)
	}
	return account.Check(size * b.Copies)
}

// read reads the request body, and returns the buffer even after an error. The buffer grows as data arrives, so a
// client can't reserve memory just by declaring a large Content-Length.
func (b Bodies) read(r *http.Request, account *budget.Account) (body []byte, err error) {
	from, err := b.source(r)
	if err != nil {
		return nil, err
	}
	most := b.MaxBytes + 1 // one more to detect the end without growing
	if from.compressed {
		if err := account.Grow(decompressorBytes); err != nil {
			return nil, err
		}
		defer account.Shrink(decompressorBytes)
	} else if r.ContentLength >= 0 {
		most = r.ContentLength + 1
	}
	for {
		if old := int64(cap(body)); len(body) == cap(body) {
			next := max(firstRead, 2*old)
			if old < most {
				next = min(next, most)
			}
			if err := account.Grow(next); err != nil {
				return body, err
			}
			body = append(make([]byte, 0, next), body...)
			account.Shrink(old)
		}
		n, err := from.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		if tooLarge := b.checkSize(int64(len(body)), account); tooLarge != nil {
			return body, tooLarge
		}
		if errors.Is(err, io.EOF) {
			return body, nil
		}
		if err != nil {
			if err = from.failure(err); errors.Is(err, ErrBodyTooLarge) {
				err = b.checkSize(b.MaxBytes+1, account)
			}
			return body, err
		}
	}
}

// source reads a body, decompressed if necessary.
type source struct {
	io.Reader
	wire       *wire
	compressed bool
}

// wire reads the raw body, before decompression. It stores the first read error, because a decompressor may replace that error with its
// own. It also limits the compressed size, to stop an endless stream that decompresses to nothing.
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

// source returns the reader of a request's body.
func (b Bodies) source(r *http.Request) (*source, error) {
	from := &source{wire: &wire{Reader: r.Body, left: b.MaxBytes}}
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
