package scan

import (
	"cmp"
	"slices"
	"sort"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Deletes are the delete files of a scan. They are immutable.
type Deletes struct {
	files map[deleteScope][]deleteFile // ordered by sequence number
	// unverified is nil unless this index was returned by UnverifiedDeletes.
	unverified *Unverified
}

// deleteScope identifies the data files to which delete files apply: either all files of a partition, or the single
// file at path. Equality deletes of unpartitioned specs have no partition, and apply to all data files.
type deleteScope struct {
	content         Content
	partition, path string
}

// vector is the kind of content that marks deletion vectors in a deleteScope.
const vector Content = "vector"

type deleteFile struct {
	*File
	// sequence is the highest sequence number of data files to which the deletes apply.
	sequence int64
	// equality holds the column statistics if this is an equality delete file.
	equality []equalityColumn
}

type equalityColumn struct {
	id  int
	typ *types.Type
	column
}

// Deletes indexes the delete files of the given manifests.
func (s *Scan) Deletes(manifests []*manifest.Manifest) (*Deletes, error) {
	d := &Deletes{}
	if err := s.indexAll(d, manifests); err != nil {
		return nil, err
	}
	return d, nil
}

func (s *Scan) indexAll(d *Deletes, manifests []*manifest.Manifest) error {
	d.files = map[deleteScope][]deleteFile{}
	for _, m := range manifests {
		p, err := s.newPlan(m)
		if err != nil {
			return err
		}
		for i := range m.Len() {
			if err := s.index(d, p, i); err != nil {
				return err
			}
		}
	}
	for _, list := range d.files {
		slices.SortStableFunc(list, func(a, b deleteFile) int { return cmp.Compare(a.sequence, b.sequence) })
	}
	return nil
}

func (s *Scan) index(d *Deletes, p *plan, i int) error {
	m := p.m
	// Filter delete files only by partition, and not by the scan's other conditions. An engine that rewrites a data file reads all
	// the file's rows, so it needs all the file's deletes.
	if possible, err := p.enterPartition(i, true); !possible {
		return err
	}
	f := deleteFile{File: p.describe(i, nil), sequence: m.Number(manifest.SequenceNumber, i)}
	if c := m.Column(manifest.PathField); c != nil && f.ReferencedFile == "" && f.Content == PositionDeletes {
		// Derive the referenced data file from the path bounds. Responses omit the bounds, but engines need the path
		// when they replace the delete file.
		if lower, upper, ok, _ := m.Bounds(c, i); ok && lower == upper {
			f.ReferencedFile = lower
		}
	}
	if d.unverified != nil && d.unverified.setAside(f, p, i) {
		return nil
	}
	scope := deleteScope{content: f.Content, path: f.ReferencedFile}
	switch {
	case f.Content == Data:
		return unsupported("a manifest of delete files has %s, which is not one", f.Path)
	case f.Content == EqualityDeletes:
		f.sequence--
		for _, id := range m.List(manifest.EqualityIDs, i) {
			t, _, err := s.table.FieldType(s.schemas[0], int(id))
			if err != nil {
				return err
			}
			f.equality = append(f.equality, equalityColumn{int(id), t, (&fileRows{m: m, i: i}).column(int(id), t)})
		}
		if scope.path = ""; p.spec.partitioned {
			scope = p.scope(EqualityDeletes)
		}
	case f.Format == "puffin":
		scope.content = vector
		if others := d.files[scope]; others != nil {
			return formaterr.Errorf(formaterr.ErrInvalid, "Cannot plan the scan: data file %s has several deletion vectors, in %s and %s", scope.path, others[0].Path, f.Path)
		}
	case scope.path == "":
		scope = p.scope(PositionDeletes)
	}
	d.files[scope] = append(d.files[scope], f)
	return nil
}

// addTo gives the task of data file i the delete files that apply to it.
func (d *Deletes) addTo(t *Task, p *plan, i int) error {
	if d.unverified != nil {
		t.Scope = p.scope(EqualityDeletes).partition
	}
	if len(d.files) == 0 {
		return nil
	}
	path, sequence := t.File.Path, p.m.Number(manifest.SequenceNumber, i)
	add := func(scope deleteScope) {
		list := d.files[scope]
		list = list[sort.Search(len(list), func(k int) bool { return list[k].sequence >= sequence }):]
		for k := range list {
			if f := &list[k]; f.canApply(p.m, i) {
				t.Deletes = append(t.Deletes, f.File)
			}
		}
	}
	add(deleteScope{content: EqualityDeletes})
	add(p.scope(EqualityDeletes))
	if vectors := d.files[deleteScope{content: vector, path: path}]; vectors != nil {
		if vectors[0].sequence < sequence {
			return formaterr.Errorf(formaterr.ErrInvalid, "Cannot plan the scan: the deletion vector of %s in %s is older than the file", path, vectors[0].Path)
		}
		t.Deletes = append(t.Deletes, vectors[0].File)
		return nil
	}
	add(p.scope(PositionDeletes))
	add(deleteScope{content: PositionDeletes, path: path})
	return nil
}

// canApply reports whether the equality deletes in f can match rows of data file i. It always returns true for other kinds of deletes.
func (f *deleteFile) canApply(m *manifest.Manifest, i int) bool {
	rows := fileRows{m: m, i: i}
	for k := range f.equality {
		deleted := &f.equality[k]
		data := rows.column(deleted.id, deleted.typ)
		if !(data.nulls && deleted.nulls || data.nans && deleted.nans || data.values && deleted.values && data.Overlaps(&deleted.Range)) {
			return false
		}
	}
	return true
}
