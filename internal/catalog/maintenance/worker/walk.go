package worker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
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

// roots are the files from which a walk starts.
type roots struct{ lists, manifests []string }

func (r *roots) addSnapshots(snapshots ...iceberg.Snapshot) {
	for _, s := range snapshots {
		if s.ManifestList != "" {
			r.lists = append(r.lists, s.ManifestList)
		}
		r.manifests = append(r.manifests, s.Manifests...)
	}
}

func expiredRoots(expired []*state.ExpiredFiles) (r roots) {
	for _, e := range expired {
		r.lists, r.manifests = append(r.lists, e.ManifestLists...), append(r.manifests, e.Manifests...)
	}
	return r
}

// walk visits manifest lists, manifests and the files in them.
type walk struct {
	store *ownStore
	// read has the lists and manifests that need no visit. The walk adds those that it has read.
	read map[digest]bool
	// lenient passes over lists and manifests that are gone or outside of the table's folders.
	lenient bool
	// visit is called for one file at a time. It may get a leaf several times.
	visit func(file)

	mu        sync.Mutex
	manifests map[string]bool // those that the lists name
}

func (w *walk) run(ctx context.Context, from roots) error {
	w.manifests = map[string]bool{}
	if err := w.readAll(ctx, from.lists, levelList, w.list); err != nil {
		return err
	}
	manifests := slices.Clone(from.manifests)
	for location := range w.manifests {
		manifests = append(manifests, location)
	}
	return w.readAll(ctx, manifests, levelManifest, w.entries)
}

func (w *walk) readAll(ctx context.Context, locations []string, at level, decode func(body []byte) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(readsAtOnce)
	for _, location := range locations {
		group.Go(func() error { return w.readOne(ctx, location, at, decode) })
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
	if err := decode(body); isDoubt(err) {
		return err
	} else if err != nil {
		return doubtf("%s can't be read: %v", location, err)
	}
	w.read[id] = true
	w.visit(file{path, at, int64(len(body))})
	return nil
}

func (w *walk) list(body []byte) error {
	for f, err := range manifest.ReadList(bytes.NewReader(body)) {
		if err != nil {
			return err
		}
		if f.Encrypted {
			return fmt.Errorf("%s is encrypted", f.Path)
		}
		w.manifests[f.Path] = true
	}
	return nil
}

func (w *walk) entries(body []byte) error {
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
	}
	return nil
}
