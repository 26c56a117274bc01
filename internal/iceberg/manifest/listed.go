package manifest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"reflect"
	"slices"
)

// Listed is an entry of a manifest list with all its fields. File.Partitions is always nil. Instead, Listed.summaries holds the partition
// summaries in their stored form.
type Listed struct {
	File
	MinSequenceNumber, DeletedFiles      int64
	AddedRows, ExistingRows, DeletedRows int64

	summaries []storedSummary
}

// storedSummary has the fields of a partition's summary in the binary single-value form, and nil for null.
type storedSummary struct{ hasNull, hasNaN, lower, upper []byte }

// Files returns the number of files in the manifest, without removed ones.
func (l *Listed) Files() int64 { return l.AddedFiles + l.ExistingFiles }

// MayHaveNull reports whether the partition field at the given position may be null, according to the partition summaries.
func (l *Listed) MayHaveNull(position int) bool {
	return position >= len(l.summaries) || l.summaries[position].hasNull[0] != 0
}

// MayHaveOnlyNull reports whether the partition field at the given position may be null for all files. If the field's summary has a lower
// bound, the result is false.
func (l *Listed) MayHaveOnlyNull(position int) bool {
	return position >= len(l.summaries) || l.summaries[position].lower == nil
}

// HasNaN reports whether the summaries say that a partition value is NaN.
func (l *Listed) HasNaN() bool {
	return slices.ContainsFunc(l.summaries, func(s storedSummary) bool { return s.hasNaN != nil && s.hasNaN[0] != 0 })
}

// CopySummaries replaces the partition summaries with those of another manifest. Both manifests must have the same partition spec and
// cover the same partitions.
func (l *Listed) CopySummaries(from *Listed) { l.summaries = from.summaries }

// SummariesKey returns a text that is the same only for manifests with the same summaries.
func (l *Listed) SummariesKey() string { return fmt.Sprintf("%#v", l.summaries) }

// Renumber updates the entry of a new manifest after a rebase. It sets the snapshot's new sequence number, and clears the first row id
// so that ListOf assigns a new one.
func (l *Listed) Renumber(sequence int64) {
	if l.MinSequenceNumber == l.SequenceNumber {
		l.MinSequenceNumber = sequence
	}
	l.SequenceNumber, l.FirstRowID = sequence, nil
}

// ReadListed reads a manifest list of any format version. It returns ErrUnsupported for an entry that [ListOf] could not copy. Such an
// entry has encryption key metadata or an unknown field, or lacks a count (which format version 1 allows).
func ReadListed(r io.Reader) ([]Listed, error) {
	var list []Listed
	memory := 0
	for l, err := range readObjects(r, readListed) {
		if err != nil {
			return nil, err
		}
		memory += 256 + len(l.Path)
		for _, s := range l.summaries {
			memory += 128 + len(s.lower) + len(s.upper)
		}
		if err := checkMemory(memory); err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, nil
}

func readListed(d *decoder, s *schema) (Listed, error) {
	l := Listed{File: File{Length: -1, SnapshotID: -1, AddedFiles: -1, ExistingFiles: -1}, DeletedFiles: -1, AddedRows: -1, ExistingRows: -1, DeletedRows: -1}
	specID, content, firstRowID := int64(-1), int64(0), int64(-1)
	var key []byte
	err := d.readAllFields(s, fields{
		"manifest_path": readString(&l.Path), "manifest_length": &l.Length, "partition_spec_id": &specID, "content": &content,
		"sequence_number": &l.SequenceNumber, "min_sequence_number": &l.MinSequenceNumber, "added_snapshot_id": &l.SnapshotID,
		"added_files_count": &l.AddedFiles, "existing_files_count": &l.ExistingFiles, "deleted_files_count": &l.DeletedFiles,
		"added_data_files_count": &l.AddedFiles, "existing_data_files_count": &l.ExistingFiles, "deleted_data_files_count": &l.DeletedFiles,
		"added_rows_count": &l.AddedRows, "existing_rows_count": &l.ExistingRows, "deleted_rows_count": &l.DeletedRows,
		"key_metadata": readClone(&key), "first_row_id": &firstRowID,
		"partitions": readArray(&l.summaries, func(d *decoder, s *schema) error {
			var p storedSummary
			err := d.readAllFields(s, fields{
				"contains_null": readClone(&p.hasNull), "contains_nan": readClone(&p.hasNaN),
				"lower_bound": readClone(&p.lower), "upper_bound": readClone(&p.upper),
			})
			if err == nil && (len(p.hasNull) != 1 || p.hasNaN != nil && len(p.hasNaN) != 1) {
				return malformed("summary of a partition field has no valid contains_null or contains_nan")
			}
			l.summaries = append(l.summaries, p)
			return err
		}),
	})
	l.SpecID, l.Deletes = int(specID), content == 1
	if firstRowID >= 0 && !l.Deletes {
		l.FirstRowID = &firstRowID
	}
	switch {
	case err != nil:
	case l.Path == "" || content < 0 || content > 1:
		err = malformed("entry has no manifest_path, or an invalid content")
	case len(key) > 0:
		err = fmt.Errorf("%w: manifest %s is encrypted", ErrUnsupported, l.Path)
	case slices.Min(l.numbers()) < 0:
		err = fmt.Errorf("%w: the entry of manifest %s lacks a count or an id", ErrUnsupported, l.Path)
	}
	return l, err
}

// numbers returns the fields that follow the path, in the order of listSchemas.
func (l *Listed) numbers() []int64 {
	return []int64{
		l.Length, int64(l.SpecID), int64(flag(l.Deletes)[0]), l.SequenceNumber, l.MinSequenceNumber, l.SnapshotID,
		l.AddedFiles, l.ExistingFiles, l.DeletedFiles, l.AddedRows, l.ExistingRows, l.DeletedRows,
	}
}

func (l *Listed) append(dst []byte, version int) []byte {
	dst = appendText(dst, l.Path)
	if n := l.numbers(); version == 1 {
		for _, n := range []int64{l.Length, int64(l.SpecID), l.SnapshotID} {
			dst = binary.AppendVarint(dst, n)
		}
		dst = appendOptional(dst, n[listAddedFiles:]...)
	} else {
		for _, n := range n {
			dst = binary.AppendVarint(dst, n)
		}
	}
	dst = appendArray(dst, l.summaries, func(dst []byte, s storedSummary) []byte {
		if dst = append(dst, s.hasNull...); s.hasNaN == nil {
			dst = append(dst, null)
		} else {
			dst = append(append(dst, present), s.hasNaN...)
		}
		return appendOptionalBytes(appendOptionalBytes(dst, s.lower), s.upper)
	})
	dst = append(dst, null) // key_metadata
	switch {
	case version < 3:
		return dst
	case l.FirstRowID == nil:
		return append(dst, null)
	}
	return appendOptional(dst, *l.FirstRowID)
}

// ListHeader describes the snapshot of a manifest list.
type ListHeader struct {
	// Version is the format version. Version 1 has the sequence number 0.
	Version                                          int
	SnapshotID, ParentID, SequenceNumber, FirstRowID int64
}

// ListOf encodes a manifest list, and verifies it by decoding it again. In format version 3, it assigns row ids to
// the data manifests that have none, and returns the number of assigned ids.
func ListOf(h ListHeader, manifests []Listed) (file []byte, addedRows int64, err error) {
	manifests = slices.Clone(manifests)
	for i := range manifests {
		if l := &manifests[i]; h.Version > 2 && !l.Deletes && l.FirstRowID == nil {
			l.FirstRowID = new(h.FirstRowID + addedRows)
			addedRows += l.AddedRows + l.ExistingRows
		}
	}
	var blocks, entries []byte
	for some := range slices.Chunk(manifests, 1000) {
		entries = entries[:0]
		for i := range some {
			entries = some[i].append(entries, h.Version)
		}
		blocks = append(blocks, listBlock(len(some), entries)...)
	}
	list := &List{listed: &listed{snapshot: h.SnapshotID}, version: h.Version, blocks: blocks}
	file = list.File(h.ParentID, h.SequenceNumber, h.FirstRowID)
	again, err := ReadListed(bytes.NewReader(file))
	if err != nil || !slices.EqualFunc(again, manifests, func(a, b Listed) bool { return reflect.DeepEqual(a, b) }) {
		return nil, 0, fmt.Errorf("%w: the manifest list can't be written without a change", ErrUnsupported)
	}
	return file, addedRows, nil
}
