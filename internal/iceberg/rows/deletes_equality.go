package rows

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

const (
	// maxEqualityBytes limits the memory for the keys of equality deletes.
	maxEqualityBytes = 128 << 20
	// keyOverhead and deletionBytes estimate the memory for a key besides its bytes, and for a deletion.
	keyOverhead, deletionBytes = 56, 12
)

// equalityDeletes has the keys of all equality deletes of a rewrite. A row costs one look-up for
// each set of key columns, however many delete files there are.
type equalityDeletes struct {
	files map[string]equalityFile // by path
	sets  []*keySet
	bytes int64
	keys  [][]byte // for each row of a batch
}

type equalityFile struct {
	number int32
	set    *keySet
}

// keySet has the deleted keys of one set of columns.
type keySet struct {
	ids     []int64
	columns []*column
	// last has the index of each key's last deletion. The indexes start at 1, so that 0 means none.
	last      map[string]int32
	deletions []deletion
}

// deletion is a key in a delete file. previous is the index of the same key in another file, or 0.
type deletion struct{ file, previous int32 }

func readEqualityDeletes(ctx context.Context, store Store, t *iceberg.Table, inputs []Input) (*equalityDeletes, error) {
	d := &equalityDeletes{files: map[string]equalityFile{}}
	for i := range inputs {
		for _, f := range inputs[i].Task.Deletes {
			if _, known := d.files[f.Path]; known || f.Content != scan.EqualityDeletes {
				continue
			}
			if err := d.readFile(ctx, store, t, f); d.bytes > maxEqualityBytes {
				return nil, err // No single file is the cause.
			} else if err != nil {
				return nil, &FileError{f, err}
			}
		}
	}
	return d, nil
}

func (d *equalityDeletes) readFile(ctx context.Context, store Store, t *iceberg.Table, deletes *scan.File) error {
	set, err := d.keySet(t, slices.Sorted(slices.Values(deletes.EqualityIDs)))
	if err != nil {
		return err
	}
	number := int32(len(d.files))
	d.files[deletes.Path] = equalityFile{number, set}
	f, err := openDeleteFile(ctx, store, deletes)
	if err != nil {
		return err
	}
	r, err := f.newStrictReader(set.columns)
	if err != nil {
		return err
	}
	return r.batches(ctx, func(int64, int) error {
		if err := d.readKeys(r, 0, set); err != nil {
			return err
		}
		for _, key := range d.keys[:r.rows] {
			previous := set.last[string(key)]
			if previous == 0 {
				d.bytes += int64(len(key)) + keyOverhead
			} else if set.deletions[previous].file == number {
				continue
			}
			d.bytes += deletionBytes
			set.last[string(key)] = int32(len(set.deletions))
			set.deletions = append(set.deletions, deletion{number, previous})
		}
		if d.bytes > maxEqualityBytes {
			return refuse("the equality deletes need more than %d MiB of memory", maxEqualityBytes>>20)
		}
		return nil
	})
}

// keySet returns the set for some field ids.
func (d *equalityDeletes) keySet(t *iceberg.Table, ids []int64) (*keySet, error) {
	for _, set := range d.sets {
		if slices.Equal(set.ids, ids) {
			return set, nil
		}
	}
	columns, err := keyColumns(t, ids)
	if err != nil {
		return nil, err
	}
	set := &keySet{ids: ids, columns: columns, last: map[string]int32{}, deletions: []deletion{{}}}
	d.sets = append(d.sets, set)
	return set, nil
}

// keyColumns returns the columns of equality deletes. Deletes still apply after their columns were dropped.
func keyColumns(t *iceberg.Table, ids []int64) (columns []*column, err error) {
	if len(ids) == 0 {
		return nil, refuse("the equality deletes have no columns")
	}
	for _, id := range ids {
		path, err := t.FieldPath(int(id))
		if err != nil {
			return nil, err
		}
		if path == nil {
			return nil, refuse("the equality deletes use the field id %d, which no schema of the table has", id)
		}
		c, err := newColumn(path...)
		if err != nil {
			return nil, err
		}
		if c.maxRep > 0 || c.field.Type.IsFloat() {
			return nil, refuse("the equality deletes use the column %s, which is a floating-point number or in a list or map", c.name)
		}
		columns = append(columns, c)
	}
	return columns, nil
}

// readKeys sets keys for the current batch. The set's columns begin at the reader's column first.
func (d *equalityDeletes) readKeys(r *reader, first int, set *keySet) error {
	for len(d.keys) < r.rows {
		d.keys = append(d.keys, nil)
	}
	for row := range r.rows {
		d.keys[row] = d.keys[row][:0]
	}
	for i, c := range set.columns {
		v, err := r.read(first + i)
		if err != nil {
			return err
		}
		next := 0
		for row, def := range v.def {
			if def < c.maxDef {
				d.keys[row] = append(d.keys[row], 0)
				continue
			}
			value := v.at(next)
			d.keys[row] = append(binary.AppendUvarint(d.keys[row], uint64(len(value))+1), value...)
			next++
		}
	}
	return nil
}

// equalityFilter is the equality deletes that apply to one data file.
type equalityFilter struct {
	deletes *equalityDeletes
	sets    []*keySet
	applies []bool // by the number of the delete file
}

func (d *equalityDeletes) filter(task *scan.Task) *equalityFilter {
	filter := &equalityFilter{deletes: d, applies: make([]bool, len(d.files))}
	for _, deletes := range task.Deletes {
		if deletes.Content != scan.EqualityDeletes {
			continue
		}
		f := d.files[deletes.Path]
		filter.applies[f.number] = true
		if !slices.Contains(filter.sets, f.set) {
			filter.sets = append(filter.sets, f.set)
		}
	}
	return filter
}

// columns returns the columns that mark reads.
func (f *equalityFilter) columns() (all []*column) {
	for _, set := range f.sets {
		all = append(all, set.columns...)
	}
	return all
}

// mark sets deleted for the rows of the current batch that have a deleted key. The reader's first
// columns must be those of the filter.
func (f *equalityFilter) mark(r *reader, deleted []bool) error {
	first := 0
	for _, set := range f.sets {
		if err := f.deletes.readKeys(r, first, set); err != nil {
			return err
		}
		first += len(set.columns)
		for row, key := range f.deletes.keys[:r.rows] {
			for at := set.last[string(key)]; at != 0 && !deleted[row]; at = set.deletions[at].previous {
				deleted[row] = f.applies[set.deletions[at].file]
			}
		}
	}
	return nil
}
