package rewrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// keyRanges has the ranges of some columns in a data file or in equality deletes.
type keyRanges struct {
	file   *scan.File
	ids    []int64
	ranges []rows.KeyRange // for each id
	// refused is the reason if the file can't be read.
	refused error
}

func (k *keyRanges) has(ids []int64) bool {
	return !slices.ContainsFunc(ids, func(id int64) bool { return !slices.Contains(k.ids, id) })
}

func (k *keyRanges) of(id int64) *rows.KeyRange { return &k.ranges[slices.Index(k.ids, id)] }

// mayShareKey reports whether two files can have the same values in some columns.
func (k *keyRanges) mayShareKey(other *keyRanges, ids []int64) bool {
	return k.refused != nil || other.refused != nil || !slices.ContainsFunc(ids, func(id int64) bool { return !k.of(id).Overlaps(other.of(id)) })
}

// readKeyRanges reads the key columns of the files whose statistics keep equality deletes from a data file, unless they are known.
func (s *source) readKeyRanges(ctx context.Context, manifests []*visited) error {
	known, wanted := s.evidence.keys, map[string]*keyRanges{}
	want := func(f *scan.File, ids []int64) {
		if k := cmp.Or(wanted[f.Path], known[f.Path]); k == nil {
			wanted[f.Path] = &keyRanges{file: f, ids: ids}
		} else if !k.has(ids) {
			wanted[f.Path] = &keyRanges{file: f, ids: withIDs(slices.Clone(k.ids), ids)}
		}
	}
	for _, v := range manifests {
		for i := range v.files {
			var ids []int64
			for d := range v.files[i].Excluded() {
				want(d, d.EqualityIDs)
				ids = withIDs(ids, d.EqualityIDs)
			}
			if ids != nil {
				want(&v.files[i].File, ids)
			}
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	inspector, err := s.evidence.inspector()
	if err != nil {
		return err
	}
	err = parallel.Each(ctx, parallel.AtOnce(keyFilesAtOnce), slices.Collect(maps.Values(wanted)), func(ctx context.Context, _ int, k *keyRanges) (err error) {
		if k.ranges, err = inspector.KeyRanges(ctx, k.file, k.ids); errors.Is(err, ErrRefused) {
			k.refused = err
		} else if err != nil {
			return fmt.Errorf("read the keys in %s: %w", k.file.Path, err)
		}
		k.file = nil
		return nil
	})
	if err == nil {
		maps.Copy(known, wanted)
	}
	return err
}

// keyFilesAtOnce limits the files whose keys are read together. Each takes up to 8 MiB and the buffers of a reader.
const keyFilesAtOnce = 4

func withIDs(ids, more []int64) []int64 {
	for _, id := range more {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// applyExcluded adds the equality deletes that statistics keep from a data file, unless the values in both files agree with that.
func (e *evidence) applyExcluded(f *liveFile) {
	var applied []*scan.File
	data := e.keys[f.File.Path]
	for d := range f.Excluded() {
		deletes := e.keys[d.Path]
		if !data.mayShareKey(deletes, d.EqualityIDs) {
			continue
		}
		applied = append(applied, d)
		if unread := Gravest(data.refused, deletes.refused); unread == nil {
			f.dispute(d, "their statistics")
		} else if errors.Is(unread, ErrUnsafe) && f.disputed == nil {
			f.disputed = unread
		}
	}
	f.Task = scan.Task{File: f.File, Deletes: append(f.Deletes, applied...)}
}
