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

// liveFile is a data file of the snapshot, with the position deletes that apply to it.
type liveFile struct {
	scan.Task
	sequence int64 // data sequence number
	// kept is non-nil if it can't be determined which rows of the file are deleted. The error gives the reason. Neither the worker nor an engine
	// may rewrite such a file.
	kept error
	// disputed is non-nil if a delete file applies to this file although the manifests say otherwise. Engines trust the manifests,
	// so the table must not be passed to an engine.
	disputed error
}

// visited is a decoded manifest, as passed to the callback of a walk.
type visited struct {
	listed   *manifest.Listed
	body     []byte
	manifest *manifest.Manifest
	files    []liveFile // nil for delete files
}

// walk visits the manifests of delete files, and then the manifests of data files. To find the data files to which a position delete file
// applies, it reads the paths inside that delete file; see deleteTargets.
func (s *source) walk(ctx context.Context, visit func(*visited) error) error {
	plan, err := scan.New(s.table, scan.Request{})
	if err != nil {
		return refusal(err, "table")
	}
	ofDeletes, err := s.walkDeletes(ctx, visit)
	if err != nil {
		return err
	}
	deletes, unverified, err := plan.UnverifiedDeletes(ofDeletes)
	if err != nil {
		return refusal(err, "delete files")
	}
	s.equality = indexEquality(unverified.Equality)
	if s.positions, err = s.deleteTargets.indexPositions(ctx, s.store, unverified.Positions); err != nil {
		return err
	}
	return s.fetch(ctx, s.manifestsOf(false), func(l *manifest.Listed, body []byte) error {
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
			f := liveFile{Task: task, sequence: m.Number(manifest.SequenceNumber, len(v.files))}
			s.positions.apply(s, &f)
			v.files = append(v.files, f)
		}
		if err := checkFiles(l, int64(len(v.files))); err != nil {
			return err
		}
		return visit(v)
	})
}

// walkDeletes visits the manifests of delete files, and returns them.
func (s *source) walkDeletes(ctx context.Context, visit func(*visited) error) (all []*manifest.Manifest, err error) {
	err = s.fetch(ctx, s.manifestsOf(true), func(l *manifest.Listed, body []byte) error {
		m, err := readManifest(l, body)
		if err != nil {
			return err
		}
		all = append(all, m)
		s.noteEquality(l, m)
		return visit(&visited{listed: l, body: body, manifest: m})
	})
	return all, err
}

// manifestsOf returns the manifests of delete files, or those of data files.
func (s *source) manifestsOf(deletes bool) []*manifest.Listed {
	return slices.DeleteFunc(slices.Clone(s.manifests), func(l *manifest.Listed) bool { return l.Deletes != deletes })
}

func (s *source) manifestsIn(set map[*manifest.Listed]bool) []*manifest.Listed {
	return slices.DeleteFunc(slices.Clone(s.manifests), func(l *manifest.Listed) bool { return !set[l] })
}
