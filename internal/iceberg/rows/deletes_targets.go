package rows

import (
	"bytes"
	"context"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// DeletedPaths calls visit for each data file path in a position delete file. It skips a path that equals the previous one.
func DeletedPaths(ctx context.Context, store Store, deletes *scan.File, visit func(path []byte) error) error {
	if err := checkFormat(deletes); err != nil {
		return err
	}
	f, err := openDeleteFile(ctx, store, deletes)
	if err != nil {
		return err
	}
	r, err := f.newStrictReader(positionColumns()[:1])
	if err != nil {
		return err
	}
	var last []byte
	return r.eachVector(ctx, func(v *vector) error {
		for i := range v.count() {
			if path := v.at(i); !bytes.Equal(path, last) {
				last = append(last[:0], path...)
				if err := visit(path); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// HasTrueStatistics reads a data file or an equality delete file, which is entry i of the manifest m.
// It reports whether the values in the key columns agree with that entry's statistics. ids has the field ids of the key columns.
func (in *Inspector) HasTrueStatistics(ctx context.Context, of *scan.File, ids []int64, m *manifest.Manifest, i int) (bool, error) {
	columns, err := keyColumns(in.table, ids)
	if err != nil {
		return false, err
	}
	r, err := in.openKeys(ctx, of, columns)
	if err != nil {
		return false, err
	}
	agree := true
	err = r.batches(ctx, func(int64, int) error {
		for k, c := range columns {
			v, err := r.read(k)
			if err != nil {
				return err
			}
			agree = agree && c.meetsClaim(v, scan.ClaimOf(m, i, c.field.ID, c.field.Type))
		}
		return nil
	})
	return agree, err
}

func (c *column) meetsClaim(v *vector, claim scan.Claim) bool {
	for i := range v.count() {
		if !claim.Values || claim.Range.Excludes(c.value(v.at(i))) {
			return false
		}
	}
	return claim.Nulls || v.count() == len(v.def)
}

func (in *Inspector) openKeys(ctx context.Context, of *scan.File, columns []*column) (*reader, error) {
	if err := checkFormat(of); err != nil {
		return nil, err
	}
	if of.Content != scan.Data {
		f, err := openDeleteFile(ctx, in.store, of)
		if err != nil {
			return nil, err
		}
		return f.newStrictReader(columns)
	}
	src, err := newSource(ctx, in.store, of.Path, of.Size)
	if err != nil {
		return nil, err
	}
	return openColumns(src, in.table, in.mapping, of, columns)
}
