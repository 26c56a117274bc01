package maintenance

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
)

const (
	// maxFileBytes bounds a metadata file, manifest list or manifest in memory.
	maxFileBytes = 256 << 20
	// maxSeen bounds the remembered files, at about 50 bytes each. Merged manifests list the
	// same files many times. Files that are not remembered are visited again.
	maxSeen = 1 << 20
)

// ErrUnreadable is returned when a file that refers to others can't be read.
var ErrUnreadable = errors.New("can't be read")

// Reader reads the files of a warehouse.
type Reader interface {
	// Get returns a whole object of at most maxBytes.
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
}

// File is a file that a table reaches.
type File struct {
	// Location is canonical unless the file is Outside.
	Location string
	// Height is greater than that of all files that are reached through this one.
	Height int
	// Outside is set if the file is not in the table's folders, and Missing if it is a manifest or a manifest
	// list that does not exist. The files that it refers to are unknown then, so the walk is incomplete.
	Outside, Missing bool
}

// The heights of files. Metadata files have heightMetadata and more: the newer, the higher.
const (
	heightLeaf = iota // data, delete and statistics files
	heightManifest
	heightList
	heightMetadata
)

// Reach finds the files that a table's metadata refers to, directly or through other files. It only reads.
type Reach struct {
	Store Reader
	// Folders are the table's own folders, in canonical form. Files outside of them are not read.
	Folders []string
	// SkipData leaves out data and delete files. Manifests are not read then.
	SkipData bool
	// Expired leads to further files of the table, which its metadata no longer names.
	Expired []*state.ExpiredFiles
}

// Walk visits the files of a table that was read from a metadata file. It visits a file after all files that
// are reached through it, and the metadata file last. It may visit a file more than once.
//
// If a manifest or a manifest list can't be read, Walk leaves out that file and all that lead to it. It
// visits the other files of the snapshots, and returns ErrUnreadable.
func (r Reach) Walk(ctx context.Context, metadataLocation string, t *iceberg.Table, visit func(File) error) error {
	w := &walk{
		reach: r, metadata: metadataLocation, visit: visit,
		manifestsSeen: make(map[digest]bool), seen: make(map[digest]struct{}), announced: make(map[digest]bool),
	}
	w.lists, w.manifests = &readAhead{store: r.Store, arrived: w.expectManifests}, &readAhead{store: r.Store}
	if err := w.snapshots(ctx, t); err != nil {
		return err
	}
	if w.unreadable != nil {
		return fmt.Errorf("%d files can't be read, so they and the files that refer to them were kept; first error: %w", w.unreadableCount, w.unreadable)
	}
	if err := w.statistics(t); err != nil {
		return err
	}
	return w.metadataFiles(ctx, t)
}

// walk is the state of one Walk.
type walk struct {
	reach    Reach
	metadata string
	visit    func(File) error

	lists, manifests *readAhead
	announced        map[digest]bool // the manifests that were expected

	// manifestsSeen has the processed manifests, with true for readable ones.
	manifestsSeen map[digest]bool
	seen          map[digest]struct{} // other files
	// unreadable is the error of the first unreadable file, unreadableCount their number.
	unreadable      error
	unreadableCount int
}

type digest [16]byte

func digestOf(text string) digest {
	sum := sha256.Sum256([]byte(text))
	return digest(sum[:len(digest{})])
}

// inside returns the canonical location of a file, and whether it is in one of the table's folders.
func (r Reach) inside(location string) (string, bool) {
	canonical, err := storage.CanonicalObject(location)
	// A location that ends in a slash is not a file.
	return canonical, err == nil && !strings.HasSuffix(location, "/") && worker.Inside(r.Folders, canonical)
}

// outside visits a file that is not in the table's folders.
func (w *walk) outside(location string, height int) error {
	if !w.first(location) {
		return nil
	}
	return w.visit(File{Location: location, Height: height, Outside: true})
}

// snapshots visits the files of all snapshots.
func (w *walk) snapshots(ctx context.Context, t *iceberg.Table) error {
	var all []iceberg.Snapshot
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return fmt.Errorf("metadata file %s: %w", w.metadata, err)
		}
		all = append(all, s)
	}
	for _, expired := range w.reach.Expired {
		all = append(all, iceberg.Snapshot{Manifests: expired.Manifests})
		for _, list := range expired.ManifestLists {
			all = append(all, iceberg.Snapshot{ManifestList: list})
		}
	}
	for _, s := range all {
		if location, own := w.reach.inside(s.ManifestList); own && s.KeyID == "" {
			w.lists.expected = append(w.lists.expected, location)
		}
	}
	for _, s := range all {
		if s.ManifestList == "" {
			for _, location := range s.Manifests {
				if _, err := w.manifest(ctx, manifest.File{Path: location}); err != nil {
					return err
				}
			}
			continue
		}
		if err := w.list(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// expectManifests has the new manifests of a manifest list read ahead.
func (w *walk) expectManifests(list []byte) {
	for f, err := range manifest.ReadList(bytes.NewReader(list)) {
		if err != nil || w.reach.SkipData {
			return
		}
		location, own := w.reach.inside(f.Path)
		id := digestOf(location)
		if _, seen := w.manifestsSeen[id]; own && !f.Encrypted && !seen && !w.announced[id] {
			w.announced[id] = true
			w.manifests.expected = append(w.manifests.expected, location)
		}
	}
}

// list visits a manifest list after its manifests.
func (w *walk) list(ctx context.Context, s iceberg.Snapshot) error {
	location, own := w.reach.inside(s.ManifestList)
	if !own {
		return w.outside(s.ManifestList, heightList)
	}
	list := File{Location: location, Height: heightList}
	body, err := read(ctx, w.lists, location, s.KeyID != "")
	if err != nil {
		return w.skip(list, err)
	}
	readable := true
	for f, err := range manifest.ReadList(bytes.NewReader(body)) {
		if err != nil {
			return w.skip(list, fmt.Errorf("%s %w: %w", location, ErrUnreadable, err))
		}
		ok, err := w.manifest(ctx, f)
		if err != nil {
			return err
		}
		readable = readable && ok
	}
	if !readable {
		return nil
	}
	return w.visit(list)
}

// manifest visits a manifest after its data files. It returns false if the manifest can't be read.
func (w *walk) manifest(ctx context.Context, f manifest.File) (readable bool, err error) {
	location, own := w.reach.inside(f.Path)
	if !own {
		return true, w.outside(f.Path, heightManifest)
	}
	id, file := digestOf(location), File{Location: location, Height: heightManifest}
	if readable, seen := w.manifestsSeen[id]; seen {
		return readable, nil
	}
	delete(w.announced, id)
	if !w.reach.SkipData {
		body, unread := read(ctx, w.manifests, location, f.Encrypted)
		if unread == nil {
			if unread, err = w.entries(location, body); err != nil {
				return false, err
			}
		}
		if unread != nil {
			missing := errors.Is(unread, storage.ErrNotFound)
			w.manifestsSeen[id] = missing
			return missing, w.skip(file, unread)
		}
	}
	w.manifestsSeen[id] = true
	return true, w.visit(file)
}

// entries visits the data files of a manifest. unread is the manifest's fault, err that of a visit.
func (w *walk) entries(location string, body []byte) (unread, err error) {
	for e, err := range manifest.ReadEntries(bytes.NewReader(body)) {
		if err != nil {
			return fmt.Errorf("%s %w: %w", location, ErrUnreadable, err), nil
		}
		if e.Removed {
			// Another manifest has the file as long as a snapshot needs it. After that, it no
			// longer belongs to the table.
			continue
		}
		if err := w.file(e.Path, heightLeaf); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func (w *walk) statistics(t *iceberg.Table) error {
	files, err := t.StatisticsFiles()
	if err != nil {
		return fmt.Errorf("metadata file %s: %w", w.metadata, err)
	}
	for _, expired := range w.reach.Expired {
		files = append(files, expired.Statistics...)
	}
	for _, location := range files {
		if err := w.file(location, heightLeaf); err != nil {
			return err
		}
	}
	return nil
}

// file visits a file without reading it.
func (w *walk) file(path string, height int) error {
	location, own := w.reach.inside(path)
	switch {
	case !own:
		return w.outside(path, height)
	case !w.first(location):
		return nil
	}
	return w.visit(File{Location: location, Height: height})
}

// first reports whether a file was not seen before.
func (w *walk) first(location string) bool {
	id := digestOf(location)
	if _, seen := w.seen[id]; seen {
		return false
	}
	if len(w.seen) < maxSeen {
		w.seen[id] = struct{}{}
	}
	return true
}

// skip lets the walk go on after a file that is missing or unreadable. It returns other errors.
func (w *walk) skip(f File, err error) error {
	switch {
	case errors.Is(err, storage.ErrNotFound):
		f.Missing = true
		return w.visit(f)
	case !errors.Is(err, ErrUnreadable):
		return err
	}
	if w.unreadable == nil {
		w.unreadable = err
	}
	w.unreadableCount++
	return nil
}

// read reads a metadata file, manifest list or manifest.
func read(ctx context.Context, store Reader, location string, encrypted bool) ([]byte, error) {
	if encrypted {
		return nil, fmt.Errorf("%s %w: it is encrypted", location, ErrUnreadable)
	}
	body, err := store.Get(ctx, location, maxFileBytes)
	if errors.Is(err, storage.ErrTooLarge) || errors.Is(err, storage.ErrInvalidLocation) {
		return nil, fmt.Errorf("%s %w: %w", location, ErrUnreadable, err)
	}
	return body, err
}
