package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Store reads and writes whole objects at absolute locations such as s3://bucket/key, gs://bucket/key or
// file:///folder/name. It accepts any spelling that storepath.Canonical accepts, except one that ends in a slash. It is safe
// for concurrent use.
//
// It returns the errors of this package. If the caller's context ended, errors.Is finds the context's error too.
type Store interface {
	// Put writes an object and returns when it is durable. It never replaces an object: if the name is taken, Put returns
	// ErrExists. The check is atomic in file systems and in object stores with conditional writes. In other stores, Put checks for
	// the object before it writes. If a retry finds an object with the same content, Put succeeds, because an earlier attempt may
	// have written that object.
	//
	// After ErrUnavailable the object may exist, or may still appear shortly afterwards. So write under a new name, and don't
	// delete an object that may be referenced. Because an attempt may still be running, the body must stay unchanged even after
	// the call has returned. The body may have several pieces.
	Put(ctx context.Context, location string, body ...[]byte) error

	// Get returns the object, ErrNotFound, or ErrTooLarge if it has more than maxBytes.
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)

	// Upload writes an object while reading it from body, and returns its size when the object is durable. The size need not be
	// known in advance. Upload buffers at most 32 MiB at a time, and the object appears only when it is complete. Like Put, Upload
	// never replaces an object. After ErrUnavailable the object may exist, so retry under another name. If reading body fails, the
	// upload ends without creating an object.
	//
	// If the process is killed during an upload, the parts sent so far remain. In a file system, they have a temporary name that
	// List yields. In an object store, they are invisible, and remain until AbortUploads or the bucket's lifecycle rule for
	// incomplete uploads removes them.
	Upload(ctx context.Context, location string, body io.Reader) (size int64, err error)

	// OldestNoncurrent returns the oldest noncurrent version below location, by write time. A noncurrent version is a deleted or
	// replaced object that a versioned S3 bucket still keeps. It returns nil if there is none, and ErrVersionsUnknown if the
	// store may keep such versions but does not report them.
	OldestNoncurrent(ctx context.Context, location string) (*Object, error)
	// AbortUploads aborts the unfinished uploads below location that began before the given time, as measured by the store's clock.
	// It returns the number of aborted uploads. It does nothing in file systems, and in object stores that remove such uploads
	// themselves.
	AbortUploads(ctx context.Context, location string, before time.Time) (int, error)

	// Download returns the object's size and a reader of its content, or ErrNotFound. The reader buffers a few megabytes at a time, keeps no
	// connection open, and resumes a broken transfer. ctx must last as long as the reader is used.
	Download(ctx context.Context, location string) (body io.Reader, size int64, err error)

	// ReadRange returns exactly length bytes of the object, starting at offset, or ErrNotFound. It is an error if the object ends
	// earlier, or if length is not positive.
	ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error)

	// Exists reports whether there is an object. A folder is not an object.
	Exists(ctx context.Context, location string) (bool, error)

	// Ping asks for an object that need not exist, and returns nil if the store responds. Any 404 is a response, so a ping costs one
	// request where Exists may need two.
	Ping(ctx context.Context, location string) error

	// Size returns the size of an object, or ErrNotFound.
	Size(ctx context.Context, location string) (int64, error)

	// Delete removes an object. It returns nil if there is none.
	Delete(ctx context.Context, location string) error

	// DeleteMany removes objects like Delete, but with far fewer calls if the store supports that. After an error some of the
	// objects may be gone. DeleteMany also accepts the unusual locations that only storepath.CanonicalObject allows.
	DeleteMany(ctx context.Context, locations []string) error

	// EnsureFolder creates the folder and its parents on stores that have folders. On object stores it does nothing.
	EnsureFolder(ctx context.Context, location string) error

	// RemoveEmptyFolders removes the empty directories at and below location, the deepest first. Before each removal, it calls the
	// function unused, and stops if unused returns false. It also stops if location has a KeepMarker. On object stores it does
	// nothing.
	RemoveEmptyFolders(ctx context.Context, location string, unused func() bool) error

	// List yields the objects below location in no particular order, and ends after the first error. It yields leftovers of
	// interrupted writes, but no folders, folder markers or symbolic links. It may or may not yield objects that are written or
	// deleted meanwhile. An object store may yield keys that Canonical refuses; the other methods don't accept such keys.
	List(ctx context.Context, location string) iter.Seq2[Object, error]

	// KeepsOldVersions reports whether deleted objects below location take space forever: the bucket is versioned, and no
	// lifecycle rule expires their noncurrent versions. It asks only S3, and returns false if the store does not report its configuration.
	KeepsOldVersions(ctx context.Context, location string) bool

	// Close releases idle connections. It does not disturb calls in progress.
	io.Closer
}

// Object is an entry of List.
type Object struct {
	// Location in canonical form.
	Location string
	// Size in bytes.
	Size int64
	// Modified is when the object was written, by the store's clock.
	Modified time.Time
}

// Backend stores the objects of one kind of location. Its methods get canonical locations that lie strictly below one of its roots.
// They return the errors of this package, and the type router adds the operation and the location to these errors.
type Backend interface {
	Put(ctx context.Context, location string, body ...[]byte) error
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
	Begin(ctx context.Context, location string) (Upload, error)
	// ReadBlock reads up to length bytes from offset on.
	ReadBlock(ctx context.Context, location string, offset int64, length int) (Block, error)
	Exists(ctx context.Context, location string) (bool, error)
	Remove(ctx context.Context, location string) error
	RemoveMany(ctx context.Context, locations []string) error
	EnsureFolder(ctx context.Context, location string) error
	List(ctx context.Context, location string) iter.Seq2[Object, error]
	Close() error
}

// mount is a root and the store that holds it.
type mount struct {
	root    string
	backend Backend
}

// router implements Store. It checks the location in each call, passes the call to the backend for that location, and reports the call to
// Config.Observe.
type router struct {
	mounts   []mount
	observe  func(string, time.Duration, error)
	readOnly func() bool
}

// New returns a Store for root and the additional roots in cfg.AllowLocations. It calls the function open once for each local root.
// For every other scheme, it calls open once with all roots of that scheme. open gets canonical roots, and a cfg with the defaults
// applied.
func New(root string, cfg Config, open func(cfg Config, roots []string) (Backend, error)) (Store, error) {
	cfg, err := cfg.WithDefaults()
	if err != nil {
		return nil, err
	}
	f := &router{observe: cfg.Observe, readOnly: cfg.IsReadOnly}
	var roots []string
	for _, r := range append([]string{root}, cfg.AllowLocations...) {
		canonical, err := storepath.Canonical(r)
		if err != nil {
			return nil, err
		}
		roots = append(roots, canonical)
	}
	// All roots of one scheme share one client, because they use the same endpoint, and so are subject to the same failures and limits.
	shared := make(map[string]Backend)
	for _, r := range roots {
		scheme := storepath.Scheme(r)
		b := shared[scheme]
		if b == nil {
			own := []string{r}
			if scheme != storepath.SchemeFile {
				own = slices.DeleteFunc(slices.Clone(roots), func(r string) bool { return storepath.Scheme(r) != scheme })
			}
			if b, err = open(cfg, own); err != nil {
				return nil, errors.Join(err, f.Close())
			}
			if scheme != storepath.SchemeFile {
				shared[scheme] = b
			}
		}
		f.mounts = append(f.mounts, mount{root: r, backend: b})
	}
	return f, nil
}

// BackendOf returns the first backend of type B behind s, and reports whether there is one.
func BackendOf[B Backend](s Store) (b B, found bool) {
	if f, ok := s.(*router); ok {
		for _, m := range f.mounts {
			if b, found = m.backend.(B); found {
				break
			}
		}
	}
	return b, found
}

// Put implements Store.
func (f *router) Put(ctx context.Context, location string, body ...[]byte) error {
	return f.runOperation(ctx, "put", location, func(b Backend, location string) error {
		return b.Put(ctx, location, body...)
	})
}

// Get implements Store.
func (f *router) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	var body []byte
	err := f.runOperation(ctx, "get", location, func(b Backend, location string) (err error) {
		body, err = b.Get(ctx, location, maxBytes)
		return err
	})
	return body, err
}

// Exists implements Store.
func (f *router) Exists(ctx context.Context, location string) (bool, error) {
	var found bool
	err := f.runOperation(ctx, "exists", location, func(b Backend, location string) (err error) {
		found, err = b.Exists(ctx, location)
		return err
	})
	return found, err
}

// pinger is a backend whose ping is cheaper than Exists.
type pinger interface {
	Ping(ctx context.Context, location string) error
}

// Ping implements Store.
func (f *router) Ping(ctx context.Context, location string) error {
	return f.runOperation(ctx, "exists", location, func(b Backend, location string) error {
		if p, ok := b.(pinger); ok {
			return p.Ping(ctx, location)
		}
		_, err := b.Exists(ctx, location)
		return err
	})
}

// Delete implements Store.
func (f *router) Delete(ctx context.Context, location string) error {
	return f.runOperation(ctx, "delete", location, func(b Backend, location string) error {
		return b.Remove(ctx, location)
	})
}

// DeleteMany implements Store.
func (f *router) DeleteMany(ctx context.Context, locations []string) error {
	return f.timed(ctx, "delete_many", func() error {
		// Check all locations before deleting the first object.
		byBackend := make(map[Backend][]string)
		for _, location := range locations {
			canonical, m, err := f.resolveObjectBy(storepath.CanonicalObject, location)
			if err != nil {
				return describe("delete_many", location, err)
			}
			byBackend[m.backend] = append(byBackend[m.backend], canonical)
		}
		var errs []error
		for b, own := range byBackend {
			if err := b.RemoveMany(ctx, own); err != nil {
				errs = append(errs, fmt.Errorf("delete_many, %d objects such as %q: %w", len(own), own[0], err))
			}
		}
		return errors.Join(errs...)
	})
}

// EnsureFolder implements Store.
func (f *router) EnsureFolder(ctx context.Context, location string) error {
	return f.timed(ctx, "ensure_folder", func() error {
		canonical, m, err := f.resolve(location)
		if err != nil {
			return describe("ensure_folder", location, err)
		}
		if err := m.backend.EnsureFolder(ctx, canonical); err != nil {
			return fmt.Errorf("ensure_folder %q: %w", canonical, err)
		}
		return nil
	})
}

// KeepMarker is the name of an empty directory that serves as a marker. If a location contains this marker, RemoveEmptyFolders
// removes nothing there.
const KeepMarker = ".floeberg-keep"

// folderRemover is a backend that has directories.
type folderRemover interface {
	RemoveEmptyFolders(ctx context.Context, location string, unused func() bool) error
}

// RemoveEmptyFolders implements Store.
func (f *router) RemoveEmptyFolders(ctx context.Context, location string, unused func() bool) error {
	if err := f.checkAllowed("remove_folders"); err != nil {
		return err
	}
	canonical, m, err := f.resolveObject(location)
	if err != nil {
		return describe("remove_folders", location, err)
	}
	files, ok := m.backend.(folderRemover)
	if !ok {
		return nil
	}
	if err := files.RemoveEmptyFolders(ctx, canonical, unused); err != nil {
		return fmt.Errorf("remove_folders %q: %w", canonical, err)
	}
	return nil
}

// uploadAborter is a backend whose store keeps unfinished uploads forever.
type uploadAborter interface {
	AbortUploads(ctx context.Context, location string, before time.Time) (int, error)
}

// AbortUploads implements Store.
func (f *router) AbortUploads(ctx context.Context, location string, before time.Time) (int, error) {
	canonical, m, err := f.resolve(location)
	if err != nil {
		return 0, describe("abort_uploads", location, err)
	}
	b, ok := m.backend.(uploadAborter)
	if !ok {
		return 0, nil
	}
	var ended int
	err = f.timed(ctx, "abort_uploads", func() (err error) {
		if ended, err = b.AbortUploads(ctx, canonical, before); err != nil {
			return fmt.Errorf("abort_uploads %q: %w", canonical, err)
		}
		return nil
	})
	return ended, err
}

// List implements Store.
func (f *router) List(ctx context.Context, location string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		wait := trace.Begin(ctx, trace.ObjectStore, "list")
		var failed error
		defer func() { f.observe("list", wait.End(), failed) }()
		canonical, m, err := f.resolve(location)
		if err != nil {
			failed = describe("list", location, err)
			yield(Object{}, failed)
			return
		}
		for object, err := range m.backend.List(ctx, canonical) {
			if err != nil {
				failed = fmt.Errorf("list %q: %w", canonical, err)
				yield(Object{}, failed)
				return
			}
			if !yield(object, nil) {
				return
			}
		}
	}
}

// Close implements Store.
func (f *router) Close() error {
	closed := make(map[Backend]bool, len(f.mounts))
	var errs []error
	for _, m := range f.mounts {
		if !closed[m.backend] {
			closed[m.backend] = true
			errs = append(errs, m.backend.Close())
		}
	}
	return errors.Join(errs...)
}

// runOperation runs one operation on one object.
func (f *router) runOperation(ctx context.Context, operation, location string, call func(Backend, string) error) error {
	return f.timed(ctx, operation, func() error {
		canonical, m, err := f.resolveObject(location)
		if err != nil {
			return describe(operation, location, err)
		}
		if err := call(m.backend, canonical); err != nil {
			return fmt.Errorf("%s %q: %w", operation, canonical, err)
		}
		return nil
	})
}

// timed runs call, and passes its duration and its error to f.observe.
func (f *router) timed(ctx context.Context, operation string, call func() error) error {
	if err := f.checkAllowed(operation); err != nil {
		return err
	}
	wait := trace.Begin(ctx, trace.ObjectStore, operation)
	err := call()
	f.observe(operation, wait.End(), err)
	return err
}

// describe adds the operation and the location to an error. It omits the location for storepath.ErrInvalid, because that error
// already quotes a shortened form of the location.
func describe(operation, location string, err error) error {
	if errors.Is(err, storepath.ErrInvalid) {
		return fmt.Errorf("%s: %w", operation, err)
	}
	return fmt.Errorf("%s %q: %w", operation, location, err)
}

// resolveObject is resolve for a location that must name an object.
func (f *router) resolveObject(location string) (string, *mount, error) {
	return f.resolveObjectBy(storepath.CanonicalFile, location)
}

func (f *router) resolveObjectBy(canonicalOf func(string) (string, error), location string) (string, *mount, error) {
	if strings.HasSuffix(location, "/") {
		return "", nil, storepath.Invalid(location, "it is a directory; an object's location does not end in a slash")
	}
	canonical, err := canonicalOf(location)
	if err != nil {
		return "", nil, err
	}
	m, err := f.mountOf(canonical)
	if err == nil && canonical == m.root {
		err = storepath.Invalid(location, "it is the warehouse itself, not an object in it")
	}
	return canonical, m, err
}

// resolve returns the canonical location and its store.
func (f *router) resolve(location string) (string, *mount, error) {
	canonical, err := storepath.CanonicalFile(location)
	if err != nil {
		return "", nil, err
	}
	m, err := f.mountOf(canonical)
	return canonical, m, err
}

// mountOf returns the store of the innermost root that contains a canonical location.
func (f *router) mountOf(canonical string) (*mount, error) {
	var best *mount
	for i := range f.mounts {
		m := &f.mounts[i]
		if storepath.Below(m.root, canonical) && (best == nil || len(m.root) > len(best.root)) {
			best = m
		}
	}
	if best == nil {
		return nil, ErrOutside
	}
	return best, nil
}
