package manifest

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Records yields the entries of a manifest, which must have the layout's partition spec. It skips the entries of removed files, and
// stops after the first error. It fills in the ids and sequence numbers that the records inherit from f, the manifest's entry in the
// manifest list.
//
// The error is ErrUnsupported if a copy of an entry would lose something, such as the value of an unknown field.
func (l *Layout) Records(r io.Reader, f *File) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		nextRowID := int64(-1)
		if f.FirstRowID != nil && !f.Deletes {
			nextRowID = *f.FirstRowID
		}
		for e, err := range l.StoredRecords(r) {
			if err == nil && e.Status == FileDeleted {
				continue
			}
			if err == nil {
				err = e.inherit(f, &nextRowID)
			}
			if !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// StoredRecords is like Records, but yields all entries exactly as they are stored. A number that an entry would inherit from the
// manifest list is -1.
func (l *Layout) StoredRecords(r io.Reader) iter.Seq2[*Record, error] {
	return readObjects(r, l.newRecordReader().read)
}

// inherit fills in the unset fields of a record from f, the manifest's entry in the manifest list.
func (r *Record) inherit(f *File, nextRowID *int64) error {
	if r.SnapshotID == -1 {
		r.SnapshotID = f.SnapshotID
	}
	if r.Status == FileAdded || f.SequenceNumber == 0 {
		if r.SequenceNumber == -1 {
			r.SequenceNumber = f.SequenceNumber
		}
		if r.FileSequenceNumber == -1 {
			r.FileSequenceNumber = f.SequenceNumber
		}
	}
	switch {
	case r.SequenceNumber < 0:
		return malformed("entry of an existing file has no sequence_number")
	case f.Deletes != (r.Content != 0):
		return malformed("the content of %s does not match its manifest", r.Path)
	case *nextRowID < 0:
		r.FirstRowID = -1 // Readers ignore it in a manifest without row ids.
	case r.FirstRowID == -1:
		r.FirstRowID = *nextRowID
		*nextRowID += r.Records
	}
	return nil
}

// recordReader decodes records as they are stored.
type recordReader struct {
	layout      *Layout
	current     Record
	entry, file fields
}

func (l *Layout) newRecordReader() *recordReader {
	rr := &recordReader{layout: l}
	r := &rr.current
	rr.entry = fields{
		"status": (*int64)(&r.Status), "snapshot_id": &r.SnapshotID, "sequence_number": &r.SequenceNumber,
		"file_sequence_number": &r.FileSequenceNumber,
		"data_file":            func(d *decoder, s *schema) error { return d.readAllFields(s, rr.file) },
	}
	number := func(d *decoder, s *schema) (n int64, err error) {
		err = d.readInteger(s, &n)
		return n, err
	}
	text := func(d *decoder, s *schema) (string, error) {
		raw, err := d.readValue(s)
		return string(raw), err
	}
	skip := (*decoder).skipValue
	rr.file = fields{
		"content": &r.Content, "file_path": readString(&r.Path), "file_format": readString(&r.Format), "partition": rr.readPartition,
		"record_count": &r.Records, "file_size_in_bytes": &r.Size,
		"column_sizes": readMap(&r.Counts[ColumnSize], number), "value_counts": readMap(&r.Counts[ValueCount], number),
		"null_value_counts": readMap(&r.Counts[NullCount], number), "nan_value_counts": readMap(&r.Counts[NaNCount], number),
		"lower_bounds": readMap(&r.Bounds[0], text), "upper_bounds": readMap(&r.Bounds[1], text),
		"key_metadata": readClone(&r.KeyMetadata), "split_offsets": readNumbers(&r.SplitOffsets), "equality_ids": readNumbers(&r.EqualityIDs),
		"sort_order_id": &r.SortOrderID, "referenced_data_file": readString(&r.ReferencedFile),
		"first_row_id": &r.FirstRowID, "content_offset": &r.ContentOffset, "content_size_in_bytes": &r.ContentSize,
		// No reader uses these fields of format version 1.
		"block_size_in_bytes": skip, "file_ordinal": skip, "sort_columns": skip, "distinct_counts": skip,
	}
	return rr
}

func (rr *recordReader) read(d *decoder, s *schema) (*Record, error) {
	rr.current = *NewRecord()
	rr.current.Status = -1
	if err := d.readAllFields(s, rr.entry); err != nil {
		return nil, err
	}
	r := rr.current
	switch {
	case r.Status < FileExisting || r.Status > FileDeleted || r.Content < 0 || r.Content > 2:
		return nil, malformed("entry has an invalid status or content")
	case r.Path == "" || r.Format == "" || r.Records < 0 || r.Size < 0 || len(r.Partition) != len(rr.layout.types):
		return nil, malformed("entry lacks the path, the format, the partition, the number of records or the size of its file")
	}
	return &r, nil
}

// readAllFields is readFields, but it returns ErrUnsupported if an unknown field has a value.
func (d *decoder) readAllFields(s *schema, known fields) error {
	return d.readRecord(s, func(name string, s *schema) error {
		switch v := known[name].(type) {
		case *int64:
			return d.readInteger(s, v)
		case func(*decoder, *schema) error:
			return v(d, s)
		}
		s, err := d.unionBranch(s)
		if err == nil && s.kind != kindNull {
			return fmt.Errorf("%w: unknown field %.64q", ErrUnsupported, name)
		}
		return err
	})
}

func readClone(v *[]byte) func(*decoder, *schema) error {
	return func(d *decoder, s *schema) error {
		raw, err := d.readValue(s)
		*v = bytes.Clone(raw)
		return err
	}
}

// readArray returns a function that reads an optional array. The callback must read one item and append that item to the list.
func readArray[T any](list *[]T, each func(*decoder, *schema) error) func(*decoder, *schema) error {
	capacity := 0 // Most entries of a manifest have equally long lists.
	return func(d *decoder, s *schema) error {
		s, err := d.unionBranch(s)
		if err != nil || s.kind == kindNull {
			return err
		}
		if s.kind != kindArray {
			return malformed("expected an array")
		}
		*list = make([]T, 0, capacity)
		err = d.readItems(s, func(s *schema) error { return each(d, s) })
		capacity = len(*list)
		return err
	}
}

func readNumbers(list *[]int64) func(*decoder, *schema) error {
	return readArray(list, func(d *decoder, s *schema) error {
		n := int64(-1)
		if err := d.readInteger(s, &n); err != nil {
			return err
		}
		if n < 0 {
			return malformed("list has an item that is null or negative")
		}
		*list = append(*list, n)
		return nil
	})
}

// readMap returns a function that reads a map with column ids as keys. The function leaves out null values, which mean the same as missing
// values.
func readMap[V any](pairs *[]Pair[V], value func(*decoder, *schema) (V, error)) func(*decoder, *schema) error {
	return readArray(pairs, func(d *decoder, s *schema) error {
		s, err := d.unionBranch(s)
		if err != nil || s.kind == kindNull {
			return err
		}
		if s.kind != kindRecord || len(s.fields) != 2 || s.fields[0].name != "key" || s.fields[1].name != "value" {
			return malformed("expected records with a key and a value")
		}
		p := Pair[V]{ID: -1}
		if err := d.readInteger(s.fields[0].schema, &p.ID); err != nil {
			return err
		}
		if s, err = d.unionBranch(s.fields[1].schema); err != nil || s.kind == kindNull {
			return err
		}
		if p.Value, err = value(d, s); p.ID >= 0 {
			*pairs = append(*pairs, p)
		}
		return err
	})
}

// readPartition reads the partition values and converts them to the types of the layout.
func (rr *recordReader) readPartition(d *decoder, s *schema) error {
	s, err := d.unionBranch(s)
	if err != nil || s.kind == kindNull {
		return err
	}
	if s.kind != kindRecord {
		return malformed("expected a record")
	}
	spec := rr.layout.spec.Fields
	values, found := make([]PartitionValue, len(spec)), make([]bool, len(spec))
	for position, f := range s.fields {
		branch, err := d.unionBranch(f.schema)
		if err != nil {
			return err
		}
		raw, err := d.readValue(branch)
		if err != nil {
			return err
		}
		i := rr.layout.fieldIndex(f.id, position)
		if i >= 0 {
			found[i] = true
		}
		if branch.kind == kindNull {
			continue
		}
		if i < 0 {
			return fmt.Errorf("%w: partition field %.64q is not in the spec", ErrUnsupported, f.name)
		}
		if values[i].Value, values[i].Valid = rr.layout.types[i].ReadPartition(string(raw), branch.name); !values[i].Valid {
			return fmt.Errorf("%w: partition field %s has a value of the Avro type %.64q", ErrUnsupported, spec[i].Name, branch.name)
		}
	}
	for i := range spec {
		if !found[i] && !spec[i].IsVoid() {
			return fmt.Errorf("%w: partition field %s is missing", ErrUnsupported, spec[i].Name)
		}
	}
	rr.current.Partition = values
	return nil
}

// fieldIndex returns the index of a partition field in the spec, or -1. If the writer left out the id, the field's position is used instead.
func (l *Layout) fieldIndex(id, position int) int {
	if id < 0 && position < len(l.spec.Fields) {
		return position
	}
	return slices.IndexFunc(l.spec.Fields, func(f types.PartitionField) bool { return f.FieldID == id })
}
