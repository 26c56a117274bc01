package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
)

// Transfer is an upload of more than one part. Each method makes one attempt; the parameter again is true if an earlier attempt
// may have succeeded without a response. An abandoned attempt may still be running during the next attempt. Send is called for up to
// Dialect.PartsAtOnce parts concurrently.
type Transfer interface {
	// Send sends a part and returns the store's tag for that part. In some stores, the last part completes the object. In such a store, Send
	// returns ErrTaken if an object with the same name already exists.
	Send(ctx context.Context, part UploadPart, again bool) (tag string, err error)

	// Complete makes the object visible after the last part. It returns ErrTaken if an object with that name already
	// exists.
	Complete(ctx context.Context, tags []string, again bool) error

	// Abort removes the parts sent so far.
	Abort(ctx context.Context) error
}

// UploadPart is a part of an object.
type UploadPart struct {
	Number int   // from 0
	Offset int64 // of its first byte
	Body   []byte
	Last   bool
}

// bucketUpload sends a part only once it has received the next part, because some stores must know which part is the last. An
// object of one part is written with Put. Parts are sent in the background, so that the caller can produce the next ones meanwhile.
type bucketUpload struct {
	store    *Bucket
	location string
	transfer Transfer // nil until there is a second part
	tags     []string // of the parts sent
	held     *UploadPart
	// sending has the parts that are on their way, in their order.
	sending []*partSend
}

// partSend is a part on its way. Its tag and its error are set when done is closed.
type partSend struct {
	cancel context.CancelFunc
	done   chan struct{}
	tag    string
	err    error
}

// Begin implements Backend.
func (s *Bucket) Begin(_ context.Context, location string) (Upload, error) {
	return &bucketUpload{store: s, location: location}, nil
}

// PutMultipart writes a small object as a transfer of one part. If the transfer starts but fails, PutMultipart returns the
// transfer, which the caller must abort.
func (s *Bucket) PutMultipart(ctx context.Context, location string, body []byte) (Transfer, error) {
	u := &bucketUpload{store: s, location: location, held: &UploadPart{Body: body}}
	if err := u.start(ctx); err != nil {
		return nil, err
	}
	if err := u.Finish(ctx); err != nil {
		return u.transfer, err
	}
	return nil, nil
}

// Unfinished returns an Upload for a transfer that was started elsewhere. The Upload supports only Abort.
func (s *Bucket) Unfinished(t Transfer) Upload { return &bucketUpload{store: s, transfer: t} }

func (u *bucketUpload) PartBytes() int { return u.store.Dialect.PartBytes() }

func (u *bucketUpload) Part(ctx context.Context, body []byte) error {
	if u.held == nil {
		u.held = &UploadPart{Body: body}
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
	u.held = &UploadPart{Number: u.held.Number + 1, Offset: u.held.Offset + int64(len(u.held.Body)), Body: body}
	return nil
}

// start starts the transfer.
func (u *bucketUpload) start(ctx context.Context) error {
	t, err := RetryAttempts(ctx, u.store, 0, func(ctx context.Context, _ *Budget) (Transfer, error) {
		return u.store.Dialect.StartUpload(ctx, u.location)
	})
	if err != nil {
		return uploadFailure(MissingBucket(err))
	}
	u.transfer = t
	return nil
}

func (u *bucketUpload) Finish(ctx context.Context) error {
	if u.transfer == nil {
		return u.store.Put(ctx, u.location, u.held.Body)
	}
	u.held.Last = true
	if err := u.send(ctx); err != nil {
		return err
	}
	if err := u.awaitParts(0); err != nil {
		return err
	}
	// Extend the timeout for each part, because stores assemble the whole object before they respond.
	const perPart = 1 << 20
	return uploadFailure(u.store.runner.Retry(ctx, func(n int) error {
		_, err := RunAttempt(ctx, u.store, int64(len(u.tags))*perPart, func(ctx context.Context, _ *Budget) (nothing, error) {
			return nothing{}, u.transfer.Complete(ctx, u.tags, n > 1)
		})
		return err
	}))
}

// partsInBackground returns how many parts may be on their way while the caller produces the next one. It is 0 in a small process.
func (u *bucketUpload) partsInBackground() int {
	const memoryShare = 32 // of the process's limit, for these parts
	return int(min(int64(u.store.Dialect.PartsAtOnce()), debug.SetMemoryLimit(-1)/memoryShare/int64(u.PartBytes())))
}

// send begins to send the held part, as soon as the store and the memory allow another one. It may return the error of an earlier part.
func (u *bucketUpload) send(ctx context.Context) error {
	background := u.partsInBackground()
	if err := u.awaitParts(max(background-1, 0)); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	part, s := *u.held, &partSend{cancel: cancel, done: make(chan struct{})}
	u.sending = append(u.sending, s)
	go func() {
		defer close(s.done)
		defer cancel()
		s.err = uploadFailure(u.store.runner.Retry(ctx, func(n int) (err error) {
			s.tag, err = RunAttempt(ctx, u.store, int64(len(part.Body)), func(ctx context.Context, b *Budget) (string, error) {
				b.Extend(int64(len(part.Body)))
				return u.transfer.Send(ctx, part, n > 1)
			})
			return err
		}))
	}()
	return u.awaitParts(background)
}

// awaitParts waits until at most left parts are on their way. If a part has failed, it waits for all of them, because a part that arrives
// after the abort may stay in the store.
func (u *bucketUpload) awaitParts(left int) (err error) {
	for len(u.sending) > left {
		s := u.sending[0]
		<-s.done
		u.sending, u.tags = u.sending[1:], append(u.tags, s.tag)
		if s.err != nil && err == nil {
			err, left = s.err, 0
		}
	}
	return err
}

// uploadFailure converts an error of a Transfer to an error of an Upload. ErrNotFound means that the upload itself is gone:
// another client aborted it, or an attempt that seemed to fail has completed it.
func uploadFailure(err error) error {
	switch {
	case errors.Is(err, ErrTaken):
		return ErrExists
	case errors.Is(err, ErrNotFound):
		return &Failure{Kind: ErrUnavailable, Cause: errors.New("the store no longer knows the upload")}
	}
	return err
}

func (u *bucketUpload) Abort(ctx context.Context) error {
	if u.transfer == nil {
		return nil
	}
	for _, s := range u.sending {
		s.cancel()
	}
	_ = u.awaitParts(0) // The parts are no longer needed.
	_, err := RetryAttempts(ctx, u.store, 0, func(ctx context.Context, _ *Budget) (nothing, error) {
		return nothing{}, u.transfer.Abort(ctx)
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// ReadBlock implements Backend.
func (s *Bucket) ReadBlock(ctx context.Context, location string, offset int64, length int) (Block, error) {
	return RetryAttempts(ctx, s, int64(length), func(ctx context.Context, b *Budget) (Block, error) {
		response, err := s.Dialect.Get(ctx, location, ByteRange{offset, int64(length)})
		if errors.Is(err, ErrRange) && offset == 0 {
			// A range that starts at 0 is invalid only for an empty object or a folder. Stat distinguishes the two.
			return Block{}, s.Dialect.Stat(ctx, location)
		}
		if err != nil {
			return Block{}, err
		}
		defer response.Body.Close()
		size, err := wholeSize(response.Header, offset, response.ContentLength)
		if err != nil {
			return Block{}, ClassifyTransport(err)
		}
		b.Extend(int64(length))
		var body []byte
		if size < 0 {
			body, err = ReadAtMost(response.Body, -1, int64(length))
			size = int64(len(body))
		} else {
			body = make([]byte, min(int64(length), size-offset))
			_, err = io.ReadFull(response.Body, body)
		}
		switch {
		case errors.Is(err, ErrTooLarge):
			return Block{}, &Failure{Kind: ErrUnavailable, Cause: errors.New("the store supports no ranges and does not report the object's size")}
		case err != nil:
			return Block{}, ClassifyTransport(err)
		}
		return Block{Body: body, Size: size, Tag: cmp.Or(response.Header.Get("X-Goog-Generation"), response.Header.Get("Etag"))}, nil
	})
}

// wholeSize returns the size of the whole object, as given in the response to a range request, or -1 if the size is unknown. A
// store without support for ranges returns the whole object. Such a response is usable only if the requested offset is 0.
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
