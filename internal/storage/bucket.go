package storage

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net"
	"net/http"
	"slices"

	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// PageSize is how many objects one listing request asks for: the limit of S3.
const PageSize = 1000

// Bucket keeps objects in an object store. It implements the parts that all clouds share: retries, limits and the order of
// requests. A Dialect implements the requests themselves.
type Bucket struct {
	Dialect Dialect
	runner  *Runner
	client  *http.Client
}

// Dialect is the protocol of one kind of object store. Each method makes one attempt and classifies its error.
type Dialect interface {
	// Create writes a new object. If the object already exists, Create returns ErrTaken.
	Create(ctx context.Context, location string, body []byte) error

	// Get opens a range of an object. If the location is a directory, Get returns ErrNotFound.
	Get(ctx context.Context, location string, part ByteRange) (*http.Response, error)

	// Stat returns nil if there is an object, otherwise ErrNotFound. It makes one request. If that is a HEAD, whose response has no
	// body for an error code, a missing object may also give ErrBare404.
	Stat(ctx context.Context, location string) error

	// Remove removes an object. It may return ErrNotFound if there is none.
	Remove(ctx context.Context, location string) error

	// RemoveBatch removes up to BatchSize objects of one bucket. It returns the objects that the store did not confirm as removed.
	RemoveBatch(ctx context.Context, bucket string, locations []string) (left []string, err error)
	BatchSize() int

	// Page lists one page of the objects below a location. The parameter from marks the start of the page, and is "" for the first
	// page. next marks the start of the next page, and is "" after the last page. If a page takes several requests, Page extends
	// the budget for each request.
	Page(ctx context.Context, b *Budget, location, from string) (objects []Object, next string, err error)

	// StartUpload starts a multipart upload. If an object already exists at the location, StartUpload may return ErrTaken.
	StartUpload(ctx context.Context, location string) (Transfer, error)
	// PartBytes is the size of the parts.
	PartBytes() int
	// PartsAtOnce is how many parts of one upload may be on their way.
	PartsAtOnce() int

	// DropCredentials forgets credentials that the store has rejected.
	DropCredentials()
}

// ByteRange is a part of an object. The zero value is all of it.
type ByteRange struct{ Offset, Length int64 }

// Header returns the header that asks for the range.
func (r ByteRange) Header() http.Header {
	if r.Length == 0 {
		return nil
	}
	return http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", r.Offset, r.Offset+r.Length-1)}}
}

// NewBucket returns the Backend for a dialect that sends its requests with client.
func NewBucket(cfg Config, d Dialect, client *http.Client) *Bucket {
	return &Bucket{
		Dialect: d,
		client:  client,
		runner:  NewRunner(cfg),
	}
}

// RetryAttempts makes attempts until one succeeds or a retry is pointless.
func RetryAttempts[T any](ctx context.Context, s *Bucket, size int64, attempt func(context.Context, *Budget) (T, error)) (T, error) {
	var value T
	err := s.runner.Retry(ctx, func(int) (err error) {
		value, err = RunAttempt(ctx, s, size, attempt)
		return err
	})
	return value, err
}

// RunAttempt makes one attempt.
func RunAttempt[T any](ctx context.Context, s *Bucket, size int64, attempt func(context.Context, *Budget) (T, error)) (T, error) {
	value, err := Run(ctx, s.runner, size, attempt)
	if errors.Is(err, ErrExpired) {
		s.Dialect.DropCredentials() // The next attempt fetches new ones.
	}
	return value, err
}

// nothing is the result of attempts that only return an error.
type nothing = struct{}

// Put implements Backend.
func (s *Bucket) Put(ctx context.Context, location string, pieces ...[]byte) error {
	body := pieces[0]
	if len(pieces) > 1 {
		body = slices.Concat(pieces...)
	}
	size := int64(len(body))
	reached := false // whether a request may have reached the store
	err := s.runner.Retry(ctx, func(n int) error {
		_, err := RunAttempt(ctx, s, size, func(ctx context.Context, b *Budget) (nothing, error) {
			b.Extend(size)
			return nothing{}, s.Dialect.Create(ctx, location, body)
		})
		reached = reached || !neverSent(err)
		if errors.Is(err, ErrTaken) {
			return resolveConflict(n, body, func() ([]byte, error) {
				return RunAttempt(ctx, s, size, func(ctx context.Context, b *Budget) ([]byte, error) {
					return s.download(ctx, b, location, size)
				})
			})
		}
		return MissingBucket(err)
	})
	if !reached {
		return &Failure{Kind: err, Cause: ErrNotWritten}
	}
	return err
}

// neverSent reports whether err is from an attempt that ended before it sent its request.
func neverSent(err error) bool {
	var connection *net.OpError
	return errors.Is(err, errNotStarted) || errors.Is(err, ErrNoCredentials) || errors.Is(err, ErrNoToken) ||
		errors.As(err, &connection) && connection.Op == "dial"
}

// Get implements Backend.
func (s *Bucket) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	return RetryAttempts(ctx, s, 0, func(ctx context.Context, b *Budget) ([]byte, error) {
		return s.download(ctx, b, location, maxBytes)
	})
}

func (s *Bucket) download(ctx context.Context, b *Budget, location string, maxBytes int64) ([]byte, error) {
	response, err := s.Dialect.Get(ctx, location, ByteRange{})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	b.Extend(min(response.ContentLength, maxBytes))
	body, err := ReadAtMost(response.Body, response.ContentLength, maxBytes)
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return nil, ClassifyTransport(err)
	}
	return body, err
}

// Exists implements Backend.
func (s *Bucket) Exists(ctx context.Context, location string) (bool, error) {
	err := s.stat(ctx, location)
	if errors.Is(err, ErrBare404) {
		_, err = s.ReadBlock(ctx, location, 0, 1) // The response to a GET has a body for the store's error code.
	}
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Ping implements Store.Ping for this backend.
func (s *Bucket) Ping(ctx context.Context, location string) error {
	err := s.stat(ctx, location)
	if errors.Is(err, ErrNotFound) || errors.Is(err, ErrBare404) {
		return nil
	}
	return err
}

// stat calls Dialect.Stat with retries. It does not retry after ErrBare404, because S3 responds so for every missing object.
func (s *Bucket) stat(ctx context.Context, location string) error {
	_, err := RetryAttempts(ctx, s, 0, func(ctx context.Context, _ *Budget) (nothing, error) {
		err := s.Dialect.Stat(ctx, location)
		if errors.Is(err, ErrBare404) {
			err = ErrBare404
		}
		return nothing{}, err
	})
	return err
}

// Remove implements Backend.
func (s *Bucket) Remove(ctx context.Context, location string) error {
	_, err := RetryAttempts(ctx, s, 0, func(ctx context.Context, _ *Budget) (nothing, error) {
		return nothing{}, s.Dialect.Remove(ctx, location)
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// RemoveMany removes objects in batches. If a batch does not confirm the removal of an object, RemoveMany removes that object
// with a separate request. This supports stores without batches, and gives a clear error for an object that can't be removed.
func (s *Bucket) RemoveMany(ctx context.Context, locations []string) error {
	byBucket := make(map[string][]string)
	for _, location := range locations {
		bucket, _ := storepath.SplitBucket(location)
		byBucket[bucket] = append(byBucket[bucket], location)
	}
	for bucket, all := range byBucket {
		for batch := range slices.Chunk(all, s.Dialect.BatchSize()) {
			// A store removes the objects one by one, so a larger batch needs a longer timeout. The variable size extends the timeout, as if that
			// many bytes were transferred.
			size := int64(4<<20) * int64(len(batch)) / int64(s.Dialect.BatchSize())
			left, err := RetryAttempts(ctx, s, size, func(ctx context.Context, _ *Budget) ([]string, error) {
				return s.Dialect.RemoveBatch(ctx, bucket, batch)
			})
			if errors.Is(err, ErrUnsupported) {
				left, err = batch, nil
			}
			if err != nil {
				return err
			}
			for _, location := range left {
				if err := s.Remove(ctx, location); err != nil {
					return fmt.Errorf("%q: %w", location, err)
				}
			}
		}
	}
	return nil
}

// EnsureFolder does nothing. If it were to create a marker object for the directory, engines would conclude that the location is in use.
func (s *Bucket) EnsureFolder(context.Context, string) error { return nil }

// List requests one page at a time. Each page has its own retries and its own concurrency slot, so a slow consumer blocks no other call.
func (s *Bucket) List(ctx context.Context, location string) iter.Seq2[Object, error] {
	type page struct {
		objects []Object
		next    string
	}
	return func(yield func(Object, error) bool) {
		seen := make(map[string]bool)
		for from := ""; ; {
			p, err := RetryAttempts(ctx, s, 0, func(ctx context.Context, b *Budget) (p page, err error) {
				p.objects, p.next, err = s.Dialect.Page(ctx, b, location, from)
				return p, err
			})
			if err != nil {
				yield(Object{}, MissingBucket(err))
				return
			}
			for _, object := range p.objects {
				if !yield(object, nil) {
					return
				}
			}
			if p.next == "" {
				return
			}
			if seen[p.next] {
				yield(Object{}, &Failure{Kind: ErrUnavailable, Cause: ErrRepeats})
				return
			}
			seen[p.next] = true
			from = p.next
		}
	}
}

// Close implements Backend.
func (s *Bucket) Close() error {
	s.client.CloseIdleConnections()
	return nil
}

// FolderPrefix returns the prefix of all keys below a key. The prefix ends in a slash, so that the prefix for "a/t" does not match "a/t2".
func FolderPrefix(key string) string {
	if key == "" {
		return ""
	}
	return key + "/"
}
