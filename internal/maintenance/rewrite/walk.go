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
}

// visited is a manifest of the snapshot.
type visited struct {
	listed   *manifest.Listed
	body     []byte
	manifest *manifest.Manifest
	files    []liveFile // nil for delete files
}

// walk visits the manifests of delete files and then those of data files. Delete files are matched by the rules of scans.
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
		return visit(&visited{listed: l, body: body, manifest: m})
	}); err != nil {
		return err
	}
	deletes, err := plan.Deletes(ofDeletes)
	if err != nil {
		return refusal(err, "delete files")
	}
	return s.fetch(ctx, only(false), func(l *manifest.Listed, body []byte) error {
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
		return visit(v)
	})
}
