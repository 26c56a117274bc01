package worker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/storage"
)

const (
	// maxFileBytes bounds a metadata file, manifest list or manifest.
	maxFileBytes = 256 << 20
	// readsAtOnce keeps a distant store busy.
	readsAtOnce = 16
)

// DigestBytes is the size of the digest that stands for a canonical location.
const DigestBytes = 16

type digest [DigestBytes]byte

func digestOf(location string) digest {
	sum := sha256.Sum256([]byte(location))
	return digest(sum[:DigestBytes])
}

// level orders files so that each is deleted before those that lead to it. An interrupted deletion then finds the rest.
type level int

const (
	levelLeaf level = iota
	levelManifest
	levelList
)

// file is a file that a walk has reached, with its canonical location.
type file struct {
	location string
	level    level
	size     int64
}

// counts maps the locations of lists or manifests to the number of files that they must lead to at least. Avro does not notice
// that a file was cut between two blocks, and the files in the lost blocks would look unused.
type counts map[string]int64

func (c counts) add(location string, files int64) { c[location] = max(c[location], files) }

// roots are the files from which a walk starts.
type roots struct{ lists, manifests counts }

func (r roots) addManifests(locations []string) {
	for _, location := range locations {
		r.manifests.add(location, 0)
	}
}

// snapshotRoots returns the roots of some snapshots of a table. force ignores their summaries, which writers can get wrong.
func snapshotRoots(t *iceberg.Table, snapshots []iceberg.Snapshot, force bool) roots {
	r := roots{counts{}, counts{}}
	var totals map[int64]int64
	if !force {
		totals = t.DataFileTotals()
	}
	for _, s := range snapshots {
		if s.ManifestList != "" {
			r.lists.add(s.ManifestList, totals[s.ID])
		}
		r.addManifests(s.Manifests)
	}
	return r
}

func expiredRoots(expired []*state.ExpiredFiles) roots {
	r := roots{counts{}, counts{}}
	for _, e := range expired {
		for _, location := range e.ManifestLists {
			r.lists.add(location, 0)
		}
		r.addManifests(e.Manifests)
	}
	return r
}

// walk visits manifest lists, manifests and the files in them.
type walk struct {
	store *ownStore
	// read has the lists and manifests that need no visit. The walk adds those that it has read.
	read map[digest]bool
	// lenient is for expired snapshots. It passes over lists and manifests that are gone or outside of the table's folders.
	lenient bool
	// visit is called for one file at a time. It may get a leaf several times.
	visit func(file)

	mu sync.Mutex
}

// newCheck returns a walk that reports damaged lists and manifests, and collects no files.
func (r *run) newCheck() *walk { return &walk{store: r.store, read: map[digest]bool{}, visit: ignore} }

// run adds the manifests of the lists to the roots, and reads both.
func (w *walk) run(ctx context.Context, from roots) error {
	if err := w.readLists(ctx, from); err != nil {
		return err
	}
	return w.readAll(ctx, from.manifests, levelManifest, w.entries)
}

func (w *walk) readLists(ctx context.Context, from roots) error {
	return w.readAll(ctx, from.lists, levelList, func(body []byte, least int64) error { return readList(body, least, from.manifests) })
}

// A decoder reads a list or manifest that must lead to a least number of files.
type decoder func(body []byte, least int64) error

func (w *walk) readAll(ctx context.Context, locations counts, at level, decode decoder) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(readsAtOnce)
	for location, least := range locations {
		group.Go(func() error {
			return w.readOne(ctx, location, at, func(body []byte) error { return decode(body, least) })
		})
	}
	return group.Wait()
}

func (w *walk) readOne(ctx context.Context, location string, at level, decode func(body []byte) error) error {
	path, err := canonical(location)
	if err != nil {
		return err
	}
	id := digestOf(path)
	w.mu.Lock()
	known := w.read[id]
	w.mu.Unlock()
	if known || w.lenient && !Inside(w.store.folders, path) {
		return nil
	}
	body, err := w.store.Get(ctx, path, maxFileBytes)
	switch {
	case errors.Is(err, storage.ErrNotFound) && w.lenient:
		return nil
	case errors.Is(err, storage.ErrNotFound):
		return doubtf("the table is damaged: %s is missing", location)
	case err != nil:
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch err := decode(body); {
	case isDoubt(err):
		return err
	case err != nil && w.lenient:
		return doubtf("%s can't be read: %v; only expired snapshots need it, so you can delete it", location, err)
	case err != nil:
		return doubtf("%s can't be read: %v", location, err)
	}
	w.read[id] = true
	w.visit(file{path, at, int64(len(body))})
	return nil
}

// readList adds the manifests of a list to manifests. It counts only data files, because DuckDB's summaries count replaced
// deletion vectors too.
func readList(body []byte, least int64, manifests counts) error {
	var files int64
	for f, err := range manifest.ReadList(bytes.NewReader(body)) {
		switch {
		case err != nil:
			return err
		case f.Encrypted:
			return fmt.Errorf("%s is encrypted", f.Path)
		case f.AddedFiles < 0 || f.ExistingFiles < 0: // format version 1 allows this
			least = 0
		}
		listed := max(f.AddedFiles, 0) + max(f.ExistingFiles, 0)
		manifests.add(f.Path, listed)
		if !f.Deletes {
			files += listed
		}
	}
	if files < least {
		return fmt.Errorf("it has %d data files, but its snapshot counts %d; if no rows are missing, run table maintain --force", files, least)
	}
	return nil
}

func (w *walk) entries(body []byte, least int64) error {
	var files int64
	for e, err := range manifest.ReadEntries(bytes.NewReader(body)) {
		if err != nil {
			return err
		}
		if e.Removed { // another manifest has the file as long as a snapshot needs it
			continue
		}
		path, err := canonical(e.Path)
		if err != nil {
			return err
		}
		w.visit(file{path, levelLeaf, e.Size})
		files++
	}
	if files < least {
		return fmt.Errorf("it has %d files, but its manifest list counts %d", files, least)
	}
	return nil
}
