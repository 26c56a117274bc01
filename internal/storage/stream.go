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

// Upload writes an object in parts. The object is invisible until the upload has finished. The methods are never called concurrently.
type Upload interface {
	// PartBytes returns the size of each part except the last one.
	PartBytes() int
	// Part sends the next part. It may return while the part is on its way, and a later call then reports a failure. So ctx must last
	// for the whole upload, and the caller must never change body.
	Part(ctx context.Context, body []byte) error
	// Finish makes the object visible and durable. It never replaces an object (ErrExists).
	Finish(ctx context.Context) error
	// Abort removes the parts sent so far. The upload can't be used any more.
	Abort(ctx context.Context) error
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

func (f *router) upload(ctx context.Context, b Backend, location string, body io.Reader) (size int64, err error) {
	var u Upload
	err = f.timed(ctx, "upload", func() (err error) {
		u, err = b.Begin(ctx, location)
		return err
	})
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			err = AbortAfter(ctx, u, err)
		}
	}()
	for last := false; !last; {
		// Each part needs a new buffer: an abandoned attempt may still read the old one.
		part, err := readPart(body, u.PartBytes(), size == 0)
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			last = true
		case err != nil:
			return size, err
		}
		if len(part) == 0 && size > 0 {
			break
		}
		if err := f.timed(ctx, "upload", func() error { return u.Part(ctx, part) }); err != nil {
			return size, err
		}
		size += int64(len(part))
	}
	return size, f.timed(ctx, "upload", func() error { return u.Finish(ctx) })
}

// readPart reads size bytes into a new buffer, with the errors of io.ReadFull. The buffer for the first part begins small, because many
// objects are small, and several of them may be uploaded at once.
func readPart(body io.Reader, size int, first bool) (part []byte, err error) {
	const firstBytes, growth = 64 << 10, 16
	length := size
	if first {
		length = min(firstBytes, size)
	}
	for ; len(part) < size && err == nil; length = min(growth*length, size) {
		grown := make([]byte, length)
		filled := copy(grown, part)
		var n int
		n, err = io.ReadFull(body, grown[filled:])
		part = grown[:filled+n]
	}
	return part, err
}

// AbortAfter aborts an upload that failed with err, and returns err. It aborts the upload even if the caller's context has ended,
// because the parts take up space.
func AbortAfter(ctx context.Context, u Upload, err error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	if e := u.Abort(ctx); e != nil {
		return fmt.Errorf("%w (the parts sent so far could not be removed: %w)", err, e)
	}
	return err
}

// Block is a part of an object.
type Block struct {
	Body []byte
	// Size is the size of the whole object. Tag identifies the object's version, if the store has such tags.
	Size int64
	Tag  string
}

// Download implements Store.
func (f *router) Download(ctx context.Context, location string) (io.Reader, int64, error) {
	var r *blockReader
	err := f.timed(ctx, "download", func() error {
		canonical, m, err := f.resolveObject(location)
		if err != nil {
			return describe("download", location, err)
		}
		first, err := m.backend.ReadBlock(ctx, canonical, 0, blockBytes)
		if err != nil {
			return fmt.Errorf("download %q: %w", canonical, err)
		}
		r = &blockReader{ctx: ctx, router: f, backend: m.backend, location: canonical, block: first, read: int64(len(first.Body))}
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	return r, r.block.Size, nil
}

// ReadRange implements Store.
func (f *router) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	var body []byte
	err := f.runOperation(ctx, "download", location, func(b Backend, location string) error {
		if offset < 0 || length <= 0 {
			return fmt.Errorf("the range of %d bytes from byte %d on is invalid", length, offset)
		}
		part, err := b.ReadBlock(ctx, location, offset, length)
		isCutShort := err == nil && len(part.Body) != length
		if isCutShort || errors.Is(err, ErrRange) {
			return fmt.Errorf("%w: it has fewer than %d bytes", ErrTooShort, offset+int64(length))
		}
		body = part.Body
		return err
	})
	return body, err
}

// Size implements Store.
func (f *router) Size(ctx context.Context, location string) (int64, error) {
	var first Block
	err := f.runOperation(ctx, "download", location, func(b Backend, location string) (err error) {
		first, err = b.ReadBlock(ctx, location, 0, 1)
		return err
	})
	return first.Size, err
}

// blockReader reads an object block by block, with a separate call for each block. So a slow consumer causes no timeout, and only
// a failed block is read again.
type blockReader struct {
	ctx      context.Context
	router   *router
	backend  Backend
	location string
	block    Block // its body is the part not consumed yet
	read     int64 // bytes of the object read so far
	failed   error
}

// Read implements io.Reader.
func (r *blockReader) Read(p []byte) (int, error) {
	if len(r.block.Body) == 0 && r.failed == nil {
		if r.read == r.block.Size {
			return 0, io.EOF
		}
		r.failed = r.router.timed(r.ctx, "download", r.next)
	}
	if r.failed != nil {
		return 0, r.failed
	}
	n := copy(p, r.block.Body)
	r.block.Body = r.block.Body[n:]
	return n, nil
}

func (r *blockReader) next() error {
	b, err := r.backend.ReadBlock(r.ctx, r.location, r.read, blockBytes)
	switch {
	case err != nil:
	case b.Size != r.block.Size || b.Tag != r.block.Tag:
		err = &Failure{Kind: ErrUnavailable, Cause: errors.New("the object changed while it was read")}
	case len(b.Body) == 0:
		err = &Failure{Kind: ErrUnavailable, Cause: fmt.Errorf("the store returned nothing from byte %d on, of %d", r.read, b.Size)}
	}
	if err != nil {
		return fmt.Errorf("download %q: %w", r.location, err)
	}
	r.block = b
	r.read += int64(len(b.Body))
	return nil
}
