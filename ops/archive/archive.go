package archive

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Store is the part of an object store that an archive needs; a storage.Store is one.
type Store interface {
	Put(ctx context.Context, location string, body ...[]byte) error
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
	DeleteMany(ctx context.Context, locations []string) error
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
}

// Keys encrypt and decrypt segments.
type Keys interface {
	// Encrypt returns a writer that encrypts data and writes the result to w. Closing the returned writer writes the end of the encrypted data.
	Encrypt(w io.Writer) (io.WriteCloser, error)
	// Decrypt returns a reader that decrypts r.
	Decrypt(r io.Reader) (io.Reader, error)
}

// Options configure an Archive.
type Options struct {
	// Store and Folder locate the archive. Folder is the cluster's directory in Store, and the segments are in a subdirectory. Required.
	Store  Store
	Folder string
	// ClusterID is the id of the cluster. Required.
	ClusterID string
	// Keys encrypt the segments. If Keys is nil, the segments are not encrypted.
	Keys Keys
}

// Archive is the log of one cluster in an object store. It is safe for concurrent use.
type Archive struct {
	opts Options
}

// Open returns the archive of a cluster. It makes no request yet.
func Open(opts Options) (*Archive, error) {
	if opts.Store == nil || opts.Folder == "" || opts.ClusterID == "" {
		return nil, errors.New("archive: Store, Folder or ClusterID is missing")
	}
	return &Archive{opts: opts}, nil
}

func (a *Archive) folder() string { return storepath.Join(a.opts.Folder, logFolder) }

func (a *Archive) location(s Segment) string { return storepath.Join(a.folder(), s.name()) }

// List returns the segments, sorted by their first index. If several segments have the same first index, the longest comes first.
func (a *Archive) List(ctx context.Context) ([]Segment, error) {
	segments, _, err := a.listWithSizes(ctx)
	return segments, err
}

// listWithSizes is like List, and also returns the size of each segment's object.
func (a *Archive) listWithSizes(ctx context.Context) ([]Segment, map[Segment]int64, error) {
	var out []Segment
	sizes := map[Segment]int64{}
	for object, err := range a.opts.Store.List(ctx, a.folder()) {
		if err != nil {
			return nil, nil, err
		}
		s, isSegment := parseName(object.Location)
		if _, isCopy := sizes[s]; isSegment && !isCopy { // A subdirectory may have a copy of a segment.
			out, sizes[s] = append(out, s), object.Size
		}
	}
	slices.SortFunc(out, func(a, b Segment) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(b.Last, a.Last), cmp.Compare(b.Term, a.Term))
	})
	return out, sizes, nil
}

// Write archives consecutive committed entries. prevTerm is the term of the entry before the first one, or 0 if it is
// unknown. Entries that are already archived may be written again.
func (a *Archive) Write(ctx context.Context, prevTerm uint64, entries []fsm.Entry) (Segment, int, error) {
	h, data, err := encodeSegment(a.opts.ClusterID, prevTerm, entries)
	if err != nil {
		return Segment{}, 0, err
	}
	s := Segment{First: h.First, Last: h.Last, Term: h.LastTerm, Encrypted: a.opts.Keys != nil}
	if s.Encrypted {
		if data, err = a.encrypt(data); err != nil {
			return s, 0, err
		}
	}
	err = a.opts.Store.Put(ctx, a.location(s), data)
	if errors.Is(err, storage.ErrExists) {
		// An abandoned attempt or another leader has already written this segment. It has the same entries, because committed
		// entries never change.
		err = nil
	}
	return s, len(data), err
}

func (a *Archive) encrypt(data []byte) ([]byte, error) {
	var out bytes.Buffer
	sealed, err := a.opts.Keys.Encrypt(&out)
	if err != nil {
		return nil, err
	}
	if _, err := sealed.Write(data); err != nil {
		return nil, fmt.Errorf("archive: encrypt: %w", err)
	}
	if err := sealed.Close(); err != nil {
		return nil, fmt.Errorf("archive: encrypt: %w", err)
	}
	return out.Bytes(), nil
}

// Read reads and checks a segment.
func (a *Archive) Read(ctx context.Context, s Segment) (Header, []fsm.Entry, error) {
	data, err := a.download(ctx, s)
	if err != nil {
		return Header{}, nil, err
	}
	return a.decode(s, data)
}

// download returns the object of a segment.
func (a *Archive) download(ctx context.Context, s Segment) ([]byte, error) {
	const frame = 1 << 20 // more than the encryption adds
	data, err := a.opts.Store.Get(ctx, a.location(s), maxRawBytes+frame)
	if errors.Is(err, storage.ErrTooLarge) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return data, err
}

// decode decrypts, decompresses and checks the object of a segment.
func (a *Archive) decode(s Segment, data []byte) (_ Header, _ []fsm.Entry, err error) {
	if s.Encrypted {
		if data, err = a.decrypt(data); err != nil {
			return Header{}, nil, fmt.Errorf("%s: %w", s.name(), err)
		}
	}
	h, entries, err := decodeSegment(data)
	switch {
	case err != nil:
		return h, nil, fmt.Errorf("%w: %s", err, s.name())
	case h.ClusterID != a.opts.ClusterID:
		return h, nil, fmt.Errorf("%w: %s belongs to %s but is in the directory of %s", ErrForeign, s.name(), h.ClusterID, a.opts.ClusterID)
	case h.First != s.First || h.Last != s.Last || h.LastTerm != s.Term:
		return h, nil, fmt.Errorf("%w: %s holds entries %d to %d", ErrDamaged, s.name(), h.First, h.Last)
	}
	return h, entries, nil
}

// decrypt decrypts a segment, and returns ErrDamaged if the encrypted data is damaged. It returns an error of Keys.Decrypt unchanged, so that
// a wrong key is not reported as damage.
func (a *Archive) decrypt(data []byte) ([]byte, error) {
	if a.opts.Keys == nil {
		return nil, errors.New("it is encrypted and there is no key for it")
	}
	plain, err := a.opts.Keys.Decrypt(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	out, err := io.ReadAll(plain)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return out, nil
}

// Prune deletes the segments that end at or before the index in the parameter oldest, which is the index of the oldest kept
// snapshot. It returns the number of these segments.
func (a *Archive) Prune(ctx context.Context, oldest uint64) (int, error) {
	segments, err := a.List(ctx)
	if err != nil {
		return 0, err
	}
	var old []string
	for _, s := range segments {
		if s.Last <= oldest {
			old = append(old, a.location(s))
		}
	}
	if len(old) == 0 {
		return 0, nil
	}
	return len(old), a.opts.Store.DeleteMany(ctx, old)
}
