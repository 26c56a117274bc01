package rows

import (
	"bytes"
	"context"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// DeletedPaths calls visit with the paths in a file of position deletes, once for each run of equal ones.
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

// KeyRange describes the values that a file has in a column, by its rows and not by its statistics.
type KeyRange struct {
	nulls  bool
	values iceberg.Range // has no bounds if there is no value
}

// Overlaps reports whether two files can have the same value, or both have null.
func (k *KeyRange) Overlaps(other *KeyRange) bool {
	return k.nulls && other.nulls || k.values.HasLower && other.values.HasLower && k.values.Overlaps(&other.values)
}

func (k *KeyRange) add(c *column, v *vector) {
	k.nulls = k.nulls || v.count() < len(v.def)
	for i := range v.count() {
		switch value, r := c.value(v.at(i)), &k.values; {
		case !r.HasLower:
			*r = iceberg.Only(value)
		case value.Compare(r.Upper) > 0:
			r.Upper = value
		case value.Compare(r.Lower) < 0:
			r.Lower = value
		}
	}
}

// KeyRanges reads some key columns of a data file or of equality deletes, as Rewrite reads them.
func (in *Inspector) KeyRanges(ctx context.Context, of *scan.File, ids []int64) ([]KeyRange, error) {
	columns, err := keyColumns(in.table, ids)
	if err != nil {
		return nil, err
	}
	r, err := in.openKeys(ctx, of, columns)
	if err != nil {
		return nil, err
	}
	ranges := make([]KeyRange, len(columns))
	return ranges, r.batches(ctx, func(int64, int) error {
		for i, c := range columns {
			v, err := r.read(i)
			if err != nil {
				return err
			}
			ranges[i].add(c, v)
		}
		return nil
	})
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
	identities, err := identityValues(in.table, of)
	if err != nil {
		return nil, err
	}
	src, err := newSource(ctx, in.store, of.Path, of.Size)
	if err != nil {
		return nil, err
	}
	f, err := openFile(src, of.Records, in.mapping)
	if err != nil {
		return nil, err
	}
	return f.newReader(columns, identities)
}
