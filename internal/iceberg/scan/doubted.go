package scan

import (
	"iter"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// PositionFile is a file of position deletes with the claims of its manifest.
type PositionFile struct {
	*File
	Sequence int64
	// Lower and Upper are the bounds of the paths in the file, or nil.
	Lower, Upper []byte
}

// DoubtedDeletes is Deletes for a caller that reads the files, because it must not rely on their manifests. It returns the files of
// position deletes, except for deletion vectors that name their data file. Tasks lack those in Parquet, and [Task.Excluded] works.
func (s *Scan) DoubtedDeletes(manifests []*manifest.Manifest) (*Deletes, []PositionFile, error) {
	d := &Deletes{doubted: true}
	if err := s.indexAll(d, manifests); err != nil {
		return nil, nil, err
	}
	return d, d.positions, nil
}

// setAside records file i of a manifest for DoubtedDeletes. It reports whether the file stays out of the index.
func (d *Deletes) setAside(f deleteFile, m *manifest.Manifest, i int) bool {
	if !d.doubted || f.Content != PositionDeletes || f.Format == "puffin" && f.ReferencedFile != "" {
		return false
	}
	p := PositionFile{File: f.File, Sequence: f.sequence}
	for _, stats := range StatsOf(m, i, []int{pathColumn}) {
		p.Lower, p.Upper = stats.Lower, stats.Upper
	}
	d.positions = append(d.positions, p)
	return f.Format == "parquet" || f.Format == "puffin"
}

// Excluded yields the equality deletes that only statistics keep from the task. Deletes must be as the scan has made it.
func (t *Task) Excluded() iter.Seq[*File] {
	return func(yield func(*File) bool) {
		applied := t.Deletes // begins with those of the lists, in their order
		for _, list := range t.equalities {
			for k := range list {
				if f := list[k].File; len(applied) > 0 && applied[0] == f {
					applied = applied[1:]
				} else if !yield(f) {
					return
				}
			}
		}
	}
}
