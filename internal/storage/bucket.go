package storage

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net"
	"net/http"
	"slices"
)

// pageSize is how many objects one listing request asks for: the limit of S3.
const pageSize = 1000

// bucketStore keeps objects in an object store. Retries, limits and the order of requests are the same for all
// clouds and implemented here. The requests themselves differ: see dialect.
type bucketStore struct {
	dialect dialect
	runner  *runner
	client  *http.Client
}

// dialect is the protocol of one kind of object store. Each method makes one attempt and classifies its error.
type dialect interface {
	// create writes a new object; errTaken if there is one.
	create(ctx context.Context, location string, body []byte) error

	// get opens a range of an object. A folder is ErrNotFound.
	get(ctx context.Context, location string, part byteRange) (*http.Response, error)

	// stat returns nil if there is an object, otherwise ErrNotFound.
	stat(ctx context.Context, location string) error

	// remove removes an object. It may return ErrNotFound if there is none.
	remove(ctx context.Context, location string) error

	// removeBatch removes up to batchSize objects of one bucket, and returns those whose removal the store did not
	// confirm.
	removeBatch(ctx context.Context, bucket string, locations []string) (left []string, err error)
	batchSize() int

	// page lists objects below a location, starting at from, and returns the start of the next page. Both are "" at
	// the ends. If a page takes several requests, page extends the budget for each.
	page(ctx context.Context, b *budget, location, from string) (objects []Object, next string, err error)

	// startUpload starts an object of several parts. It may return errTaken if there is an object.
	startUpload(ctx context.Context, location string) (transfer, error)
	// partBytes is the size of the parts.
	partBytes() int

	// dropCredentials forgets credentials that the store has rejected.
	dropCredentials()
}

// byteRange is a part of an object. The zero value is all of it.
type byteRange struct{ offset, length int64 }

// header returns the header that asks for the range.
func (r byteRange) header() http.Header {
	if r.length == 0 {
		return nil
	}
	return http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", r.offset, r.offset+r.length-1)}}
}

func newBucketStore(cfg Config, d dialect, client *http.Client) *bucketStore {
	return &bucketStore{
		dialect: d,
		client:  client,
		runner:  newRunner(cfg),
	}
}

// retryAttempts makes attempts until one succeeds or a retry is pointless.
func retryAttempts[T any](ctx context.Context, s *bucketStore, size int64, attempt func(context.Context, *budget) (T, error)) (T, error) {
	var value T
	err := s.runner.retry(ctx, func(int) (err error) {
		value, err = runAttempt(ctx, s, size, attempt)
		return err
	})
	return value, err
}

// runAttempt makes one attempt.
func runAttempt[T any](ctx context.Context, s *bucketStore, size int64, attempt func(context.Context, *budget) (T, error)) (T, error) {
	value, err := run(ctx, s.runner, size, attempt)
	if errors.Is(err, errExpired) {
		s.dialect.dropCredentials() // The next attempt fetches new ones.
	}
	return value, err
}

// nothing is the result of attempts that only return an error.
type nothing = struct{}

func (s *bucketStore) put(ctx context.Context, location string, pieces ...[]byte) error {
	body := pieces[0]
	if len(pieces) > 1 {
		body = slices.Concat(pieces...)
	}
	size := int64(len(body))
	reached := false // whether a request may have reached the store
	err := s.runner.retry(ctx, func(n int) error {
		_, err := runAttempt(ctx, s, size, func(ctx context.Context, _ *budget) (nothing, error) {
			return nothing{}, s.dialect.create(ctx, location, body)
		})
		reached = reached || !neverSent(err)
		if errors.Is(err, errTaken) {
			return resolveConflict(n, body, func() ([]byte, error) {
				return runAttempt(ctx, s, size, func(ctx context.Context, b *budget) ([]byte, error) {
					return s.download(ctx, b, location, size)
				})
			})
		}
		return missingBucket(err)
	})
	if !reached {
		return &failure{kind: err, cause: ErrNotWritten}
	}
	return err
}

// neverSent reports whether err is from an attempt that ended before it sent its request.
func neverSent(err error) bool {
	var connection *net.OpError
	return errors.Is(err, errNotStarted) || errors.Is(err, errNoCredentials) || errors.Is(err, errNoToken) ||
		errors.As(err, &connection) && connection.Op == "dial"
}

func (s *bucketStore) get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	return retryAttempts(ctx, s, 0, func(ctx context.Context, b *budget) ([]byte, error) {
		return s.download(ctx, b, location, maxBytes)
	})
}

func (s *bucketStore) download(ctx context.Context, b *budget, location string, maxBytes int64) ([]byte, error) {
	response, err := s.dialect.get(ctx, location, byteRange{})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	b.extend(min(response.ContentLength, maxBytes))
	body, err := readAtMost(response.Body, response.ContentLength, maxBytes)
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return nil, classifyTransport(err)
	}
	return body, err
}

func (s *bucketStore) exists(ctx context.Context, location string) (bool, error) {
	_, err := retryAttempts(ctx, s, 0, func(ctx context.Context, _ *budget) (nothing, error) {
		return nothing{}, s.dialect.stat(ctx, location)
	})
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

func (s *bucketStore) remove(ctx context.Context, location string) error {
	_, err := retryAttempts(ctx, s, 0, func(ctx context.Context, _ *budget) (nothing, error) {
		return nothing{}, s.dialect.remove(ctx, location)
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// removeMany removes objects in batches. An object whose removal a batch does not confirm gets a request of its own:
// for stores without batches, and for a clear error about an object that can't be removed.
func (s *bucketStore) removeMany(ctx context.Context, locations []string) error {
	byBucket := make(map[string][]string)
	for _, location := range locations {
		bucket, _ := splitBucket(location)
		byBucket[bucket] = append(byBucket[bucket], location)
	}
	for bucket, all := range byBucket {
		for batch := range slices.Chunk(all, s.dialect.batchSize()) {
			// A store removes the objects one by one, so the time grows with their number.
			size := int64(4<<20) * int64(len(batch)) / int64(s.dialect.batchSize())
			left, err := retryAttempts(ctx, s, size, func(ctx context.Context, _ *budget) ([]string, error) {
				return s.dialect.removeBatch(ctx, bucket, batch)
			})
			if errors.Is(err, errUnsupported) {
				left, err = batch, nil
			}
			if err != nil {
				return err
			}
			for _, location := range left {
				if err := s.remove(ctx, location); err != nil {
					return fmt.Errorf("%q: %w", location, err)
				}
			}
		}
	}
	return nil
}

// ensureFolder does nothing: engines would take an object that imitates a folder as a sign that the location is in
// use.
func (s *bucketStore) ensureFolder(context.Context, string) error { return nil }

// list requests one page at a time, each with retries and a slot of its own, so that the consumer may be slow.
func (s *bucketStore) list(ctx context.Context, location string) iter.Seq2[Object, error] {
	type page struct {
		objects []Object
		next    string
	}
	return func(yield func(Object, error) bool) {
		seen := make(map[string]bool)
		for from := ""; ; {
			p, err := retryAttempts(ctx, s, 0, func(ctx context.Context, b *budget) (p page, err error) {
				p.objects, p.next, err = s.dialect.page(ctx, b, location, from)
				return p, err
			})
			if err != nil {
				yield(Object{}, missingBucket(err))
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
				yield(Object{}, &failure{kind: ErrUnavailable, cause: errRepeats})
				return
			}
			seen[p.next] = true
			from = p.next
		}
	}
}

func (s *bucketStore) close() error {
	s.client.CloseIdleConnections()
	return nil
}

// folderPrefix returns the prefix of all keys below a key. Its slash excludes neighbours whose names start alike.
func folderPrefix(key string) string {
	if key == "" {
		return ""
	}
	return key + "/"
}
