package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// transfer is an upload of more than one part. Each method makes one attempt; again means that an earlier attempt may
// have succeeded without an answer. An abandoned attempt may still run beside its successor.
type transfer interface {
	// send sends a part and returns the store's tag for it. If the last part completes the object, send returns
	// errTaken if there is another one.
	send(ctx context.Context, part uploadPart, again bool) (tag string, err error)

	// complete makes the object visible, after the last part; errTaken if there is another one.
	complete(ctx context.Context, tags []string, again bool) error

	// abort removes the parts sent so far.
	abort(ctx context.Context) error
}

// uploadPart is a part of an object.
type uploadPart struct {
	number int   // from 0
	offset int64 // of its first byte
	body   []byte
	last   bool
}

// bucketUpload holds each part back until the next one comes, because some stores must know which is the last. An
// object of one part is a Put.
type bucketUpload struct {
	store    *bucketStore
	location string
	transfer transfer // nil until there is a second part
	tags     []string // of the parts sent
	held     *uploadPart
}

func (s *bucketStore) begin(_ context.Context, location string) (upload, error) {
	return &bucketUpload{store: s, location: location}, nil
}

// putMultipart writes a small object as a transfer of one part. If the transfer starts but fails, putMultipart
// returns it, and the caller must abort it.
func (s *bucketStore) putMultipart(ctx context.Context, location string, body []byte) (transfer, error) {
	u := &bucketUpload{store: s, location: location, held: &uploadPart{body: body}}
	if err := u.start(ctx); err != nil {
		return nil, err
	}
	if err := u.finish(ctx); err != nil {
		return u.transfer, err
	}
	return nil, nil
}

// unfinished returns the upload of a transfer that was started elsewhere. It can only be aborted.
func (s *bucketStore) unfinished(t transfer) upload { return &bucketUpload{store: s, transfer: t} }

func (u *bucketUpload) partBytes() int { return u.store.dialect.partBytes() }

func (u *bucketUpload) part(ctx context.Context, body []byte) error {
	if u.held == nil {
		u.held = &uploadPart{body: body}
		return nil
	}
	if u.transfer == nil {
		if err := u.start(ctx); err != nil {
			return err
		}
	}
	if err := u.send(ctx); err != nil {
		return err
	}
	u.held = &uploadPart{number: u.held.number + 1, offset: u.held.offset + int64(len(u.held.body)), body: body}
	return nil
}

// start starts the transfer.
func (u *bucketUpload) start(ctx context.Context) error {
	t, err := retryAttempts(ctx, u.store, 0, func(ctx context.Context, _ *budget) (transfer, error) {
		return u.store.dialect.startUpload(ctx, u.location)
	})
	if err != nil {
		return uploadFailure(missingBucket(err))
	}
	u.transfer = t
	return nil
}

func (u *bucketUpload) finish(ctx context.Context) error {
	if u.transfer == nil {
		return u.store.put(ctx, u.location, u.held.body)
	}
	u.held.last = true
	if err := u.send(ctx); err != nil {
		return err
	}
	// Stores assemble the parts before they answer.
	const perPart = 1 << 20
	return uploadFailure(u.store.runner.retry(ctx, func(n int) error {
		_, err := runAttempt(ctx, u.store, int64(len(u.tags))*perPart, func(ctx context.Context, _ *budget) (nothing, error) {
			return nothing{}, u.transfer.complete(ctx, u.tags, n > 1)
		})
		return err
	}))
}

// send sends the held part.
func (u *bucketUpload) send(ctx context.Context) error {
	part := *u.held
	return uploadFailure(u.store.runner.retry(ctx, func(n int) error {
		tag, err := runAttempt(ctx, u.store, int64(len(part.body)), func(ctx context.Context, _ *budget) (string, error) {
			return u.transfer.send(ctx, part, n > 1)
		})
		if err == nil {
			u.tags = append(u.tags, tag)
		}
		return err
	}))
}

// uploadFailure returns the error of an upload for an error of its transfer. ErrNotFound means that the upload itself
// is gone: somebody else aborted it, or an attempt that seemed to fail has completed it.
func uploadFailure(err error) error {
	switch {
	case errors.Is(err, errTaken):
		return ErrExists
	case errors.Is(err, ErrNotFound):
		return &failure{kind: ErrUnavailable, cause: errors.New("the store no longer knows the upload")}
	}
	return err
}

func (u *bucketUpload) abort(ctx context.Context) error {
	if u.transfer == nil {
		return nil
	}
	_, err := retryAttempts(ctx, u.store, 0, func(ctx context.Context, _ *budget) (nothing, error) {
		return nothing{}, u.transfer.abort(ctx)
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

func (s *bucketStore) readBlock(ctx context.Context, location string, offset int64, length int) (block, error) {
	return retryAttempts(ctx, s, int64(length), func(ctx context.Context, b *budget) (block, error) {
		response, err := s.dialect.get(ctx, location, byteRange{offset, int64(length)})
		if errors.Is(err, errRange) && offset == 0 {
			// It is an empty object or a folder.
			return block{}, s.dialect.stat(ctx, location)
		}
		if err != nil {
			return block{}, err
		}
		defer response.Body.Close()
		size, err := wholeSize(response.Header, offset, response.ContentLength)
		if err != nil {
			return block{}, classifyTransport(err)
		}
		b.extend(int64(length))
		var body []byte
		if size < 0 {
			body, err = readAtMost(response.Body, -1, int64(length))
			size = int64(len(body))
		} else {
			body = make([]byte, min(int64(length), size-offset))
			_, err = io.ReadFull(response.Body, body)
		}
		switch {
		case errors.Is(err, ErrTooLarge):
			return block{}, &failure{kind: ErrUnavailable, cause: errors.New("the store supports no ranges and does not report the object's size")}
		case err != nil:
			return block{}, classifyTransport(err)
		}
		return block{body: body, size: size, tag: cmp.Or(response.Header.Get("X-Goog-Generation"), response.Header.Get("Etag"))}, nil
	})
}

// wholeSize returns the size of the object, from the answer to a request for a part of it, or -1 if it is unknown. A
// store without support for ranges returns all of the object, which is only usable from offset 0.
func wholeSize(header http.Header, offset, length int64) (int64, error) {
	text := header.Get("Content-Range")
	if text == "" && offset == 0 {
		return length, nil
	}
	spec, whole, ok := strings.Cut(text, "/")
	size, err := strconv.ParseInt(whole, 10, 64)
	if !ok || err != nil || !strings.HasPrefix(spec, fmt.Sprintf("bytes %d-", offset)) || size <= offset {
		return 0, fmt.Errorf("the store returned the range %q instead of one from byte %d on", text, offset)
	}
	return size, nil
}
