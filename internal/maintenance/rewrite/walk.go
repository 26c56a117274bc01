package rewrite

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// deleteKey identifies a delete file. One Puffin file has many deletion vectors, so the path is not enough.
type deleteKey struct {
	path         string
	offset, size int64
}

func keyOf(f *scan.File) deleteKey { return deleteKey{f.Path, f.ContentOffset, f.ContentSize} }

func keyAt(m *manifest.Manifest, i int) deleteKey {
	path, _ := m.Text(manifest.Path, i)
	return deleteKey{path, m.Number(manifest.ContentOffset, i), m.Number(manifest.ContentSize, i)}
}

// liveFile is a data file of the snapshot, with the delete files that apply to it.
type liveFile struct {
	scan.Task
	sequence int64 // of the data
	// kept is the reason if it is unknown which of the rows are deleted, so that nobody may rewrite the file.
	kept error
	// disputed is the reason if the manifests hide a delete file that applies. An engine goes by them, and must not get the table.
	disputed error
}

// visited is a manifest of the snapshot.
type visited struct {
	listed   *manifest.Listed
	body     []byte
	manifest *manifest.Manifest
	files    []liveFile // nil for delete files
}

// walk visits the manifests of delete files and then those of data files. Deletes are matched by the content of the files: see evidence.
func (s *source) walk(ctx context.Context, visit func(*visited) error) error {
	plan, err := scan.New(s.table, scan.Request{})
	if err != nil {
		return refusal(err, "table")
	}
	only := func(deletes bool) []*manifest.Listed {
		return slices.DeleteFunc(slices.Clone(s.manifests), func(l *manifest.Listed) bool { return l.Deletes != deletes })
	}
	var ofDeletes []*manifest.Manifest
	if err := s.fetch(ctx, only(true), func(l *manifest.Listed, body []byte) error {
		m, err := readManifest(l, body)
		if err != nil {
			return err
		}
		ofDeletes = append(ofDeletes, m)
		s.noteEquality(l, m)
		return visit(&visited{listed: l, body: body, manifest: m})
	}); err != nil {
		return err
	}
	deletes, positions, err := plan.DoubtedDeletes(ofDeletes)
	if err != nil {
		return refusal(err, "delete files")
	}
	if s.positions, err = s.evidence.indexPositions(ctx, s.store, positions); err != nil {
		return err
	}
	// A stream's manifests have few files each, so the keys are read for several manifests together.
	var waiting []*visited
	var size int
	err = s.fetch(ctx, only(false), func(l *manifest.Listed, body []byte) error {
		m, err := readManifest(l, body)
		if err != nil {
			return err
		}
		v := &visited{listed: l, body: body, manifest: m, files: make([]liveFile, 0, m.Len())}
		// A scan without a filter yields all files in order, which checkFiles confirms.
		for task, err := range plan.Files(m, deletes) {
			if err != nil {
				return err
			}
			v.files = append(v.files, liveFile{Task: task, sequence: m.Number(manifest.SequenceNumber, len(v.files))})
		}
		if err := checkFiles(l, int64(len(v.files))); err != nil {
			return err
		}
		if waiting, size = append(waiting, v), size+len(body); len(waiting) < readAtOnce && size < waitingBytes {
			return nil
		}
		all := waiting
		waiting, size = nil, 0
		return s.visitData(ctx, all, visit)
	})
	if err != nil {
		return err
	}
	return s.visitData(ctx, waiting, visit)
}

// waitingBytes limits the manifests that a walk holds before it visits them.
const waitingBytes = 1 << 20

// visitData completes the deletes of the files in some manifests, and visits those.
func (s *source) visitData(ctx context.Context, manifests []*visited, visit func(*visited) error) error {
	if err := s.readKeyRanges(ctx, manifests); err != nil {
		return err
	}
	for _, v := range manifests {
		for i := range v.files {
			s.evidence.applyExcluded(&v.files[i])
			s.positions.apply(s, &v.files[i])
		}
		if err := visit(v); err != nil {
			return refusal(err, v.listed.Path)
		}
	}
	return nil
}
