package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

// blockBytes is how much of an object a download holds at a time.
const blockBytes = 4 << 20

// upload is an object that is written in parts and invisible until finish. Its methods are called one after the
// other.
type upload interface {
	// partBytes returns the size of each part except the last one.
	partBytes() int
	// part sends the next part. body stays unchanged even after the call has returned.
	part(ctx context.Context, body []byte) error
	// finish makes the object visible and durable. It never replaces an object (ErrExists).
	finish(ctx context.Context) error
	// abort removes the parts sent so far. The upload can't be used any more.
	abort(ctx context.Context) error
}

// abortTimeout limits the clean-up after a failed upload.
const abortTimeout = 3 * time.Second

// Upload implements Store.
func (f *router) Upload(ctx context.Context, location string, body io.Reader) (int64, error) {
	canonical, m, err := f.resolveObject(location)
	if err != nil {
		return 0, f.timed(ctx, "upload", func() error { return describe("upload", location, err) })
	}
	size, err := f.upload(ctx, m.backend, canonical, body)
	if err != nil {
		return size, fmt.Errorf("upload %q: %w", canonical, err)
	}
	return size, nil
}

func (f *router) upload(ctx context.Context, b backend, location string, body io.Reader) (size int64, err error) {
	var u upload
	err = f.timed(ctx, "upload", func() (err error) {
		u, err = b.begin(ctx, location)
		return err
	})
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			err = abortAfter(ctx, u, err)
		}
	}()
	for last := false; !last; {
		// Each part needs a new buffer: an abandoned attempt may still read the old one.
		part := make([]byte, u.partBytes())
		n, err := io.ReadFull(body, part)
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			last = true
		case err != nil:
			return size, err
		}
		if n == 0 && size > 0 {
			break
		}
		if err := f.timed(ctx, "upload", func() error { return u.part(ctx, part[:n]) }); err != nil {
			return size, err
		}
		size += int64(n)
	}
	return size, f.timed(ctx, "upload", func() error { return u.finish(ctx) })
}

// abortAfter aborts an upload that failed with err, and returns err. It does so even if the caller's context has
// ended, because the parts take up space.
func abortAfter(ctx context.Context, u upload, err error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	if e := u.abort(ctx); e != nil {
		return fmt.Errorf("%w (the parts sent so far could not be removed: %w)", err, e)
	}
	return err
}

// block is a part of an object.
type block struct {
	body []byte
	// size is the whole object's. tag identifies the object's version, if the store has such tags.
	size int64
	tag  string
}

// Download implements Store.
func (f *router) Download(ctx context.Context, location string) (io.Reader, int64, error) {
	var r *blockReader
	err := f.timed(ctx, "download", func() error {
		canonical, m, err := f.resolveObject(location)
		if err != nil {
			return describe("download", location, err)
		}
		first, err := m.backend.readBlock(ctx, canonical, 0, blockBytes)
		if err != nil {
			return fmt.Errorf("download %q: %w", canonical, err)
		}
		r = &blockReader{ctx: ctx, router: f, backend: m.backend, location: canonical, block: first, read: int64(len(first.body))}
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	return r, r.block.size, nil
}

// ReadRange implements Store.
func (f *router) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	var body []byte
	err := f.runOperation(ctx, "download", location, func(b backend, location string) error {
		if offset < 0 || length <= 0 {
			return fmt.Errorf("the range of %d bytes from byte %d on is invalid", length, offset)
		}
		part, err := b.readBlock(ctx, location, offset, length)
		if errors.Is(err, errRange) || err == nil && len(part.body) != length {
			return fmt.Errorf("%w: it has fewer than %d bytes", ErrTooShort, offset+int64(length))
		}
		body = part.body
		return err
	})
	return body, err
}

// Size implements Store.
func (f *router) Size(ctx context.Context, location string) (int64, error) {
	var first block
	err := f.runOperation(ctx, "download", location, func(b backend, location string) (err error) {
		first, err = b.readBlock(ctx, location, 0, 1)
		return err
	})
	return first.size, err
}

// blockReader reads an object block by block, each with a call of its own. So its consumer may be slow, and a failed
// call is retried.
type blockReader struct {
	ctx      context.Context
	router   *router
	backend  backend
	location string
	block    block // its body is the part not consumed yet
	read     int64 // bytes of the object read so far
	failed   error
}

// Read implements io.Reader.
func (r *blockReader) Read(p []byte) (int, error) {
	if len(r.block.body) == 0 && r.failed == nil {
		if r.read == r.block.size {
			return 0, io.EOF
		}
		r.failed = r.router.timed(r.ctx, "download", r.next)
	}
	if r.failed != nil {
		return 0, r.failed
	}
	n := copy(p, r.block.body)
	r.block.body = r.block.body[n:]
	return n, nil
}

func (r *blockReader) next() error {
	b, err := r.backend.readBlock(r.ctx, r.location, r.read, blockBytes)
	switch {
	case err != nil:
	case b.size != r.block.size || b.tag != r.block.tag:
		err = &failure{kind: ErrUnavailable, cause: errors.New("the object changed while it was read")}
	case len(b.body) == 0:
		err = &failure{kind: ErrUnavailable, cause: fmt.Errorf("the store returned nothing from byte %d on, of %d", r.read, b.size)}
	}
	if err != nil {
		return fmt.Errorf("download %q: %w", r.location, err)
	}
	r.block = b
	r.read += int64(len(b.body))
	return nil
}
