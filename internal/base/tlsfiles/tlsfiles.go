// Package tlsfiles reads PEM files for TLS, and reads them again when they change.
package tlsfiles

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/tick"
)

// Files are PEM files that belong together.
type Files struct {
	// CA holds the CAs that may sign the other side's certificate.
	CA string
	// Cert and Key are the certificate chain of this side and its key.
	Cert, Key string
}

// IsSet reports whether there is a certificate.
func (f Files) IsSet() bool { return f.Cert != "" }

// pollInterval is how often Watch checks the files.
const pollInterval = time.Second

// Reloader holds the latest valid content of TLS files. If new files are invalid, the old content remains in use: a
// failed renewal must not stop a node.
type Reloader[T any] struct {
	parse    func(Files) (*T, error)
	reloaded func(*T, error)
	current  atomic.Pointer[T]

	mu    sync.Mutex
	files Files
	seen  stamps // the files' stamps at the last poll
	read  stamps // the files' stamps when they were last read
}

// stamps holds the modification time and size of each file, to detect changes.
type stamps [3]struct {
	modified time.Time
	size     int64
}

func stampsOf(files Files) (out stamps) {
	for i, name := range []string{files.CA, files.Cert, files.Key} {
		if info, err := os.Stat(name); err == nil {
			out[i].modified, out[i].size = info.ModTime(), info.Size()
		}
	}
	return out
}

// New returns a Reloader, and calls the function parse to read the files for the first time. After each later attempt to read the
// files, the Reloader calls the function reloaded with the new content or the error.
func New[T any](files Files, parse func(Files) (*T, error), reloaded func(*T, error)) (*Reloader[T], error) {
	r := &Reloader[T]{parse: parse, reloaded: reloaded, files: files, read: stampsOf(files)}
	r.seen = r.read
	content, err := parse(files)
	if err != nil {
		return nil, err
	}
	r.current.Store(content)
	return r, nil
}

// Current returns the latest valid content.
func (r *Reloader[T]) Current() *T { return r.current.Load() }

// Reload reads the files now. Their paths may differ from the previous ones.
func (r *Reloader[T]) Reload(files Files) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.load(files, stampsOf(files))
}

// Watch reloads the files when they change, until the context ends. After each check for changes, it calls the function polled.
func (r *Reloader[T]) Watch(ctx context.Context, polled func()) {
	for {
		select {
		case <-tick.After(pollInterval):
			r.Poll()
			polled()
		case <-ctx.Done():
			return
		}
	}
}

// Poll reloads changed files once they have been stable for two consecutive polls. It waits because the certificate and
// the key are replaced one after the other.
func (r *Reloader[T]) Poll() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := stampsOf(r.files)
	settled := now == r.seen
	r.seen = now
	if settled && now != r.read {
		_ = r.load(r.files, now) // load passes the error to r.reloaded
	}
}

func (r *Reloader[T]) load(files Files, now stamps) error {
	r.read, r.seen = now, now
	content, err := r.parse(files)
	if err == nil {
		r.files = files
		r.current.Store(content)
	}
	r.reloaded(content, err)
	return err
}
