package manifest

import (
	"encoding/binary"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Status marks a file as added, kept or deleted by the snapshot that wrote the manifest.
type Status int64

// The statuses.
const (
	FileExisting Status = statusExisting
	FileAdded    Status = statusAdded
	FileDeleted  Status = statusDeleted
)

// Record is an entry of a manifest with all its fields. Numbers are -1, and slices nil, for null.
type Record struct {
	Status                                         Status
	SnapshotID, SequenceNumber, FileSequenceNumber int64

	Content      int64 // 0 data, 1 position deletes, 2 equality deletes
	Path, Format string
	// Partition has a value for each field of the spec.
	Partition     []PartitionValue
	Records, Size int64
	// Counts is indexed by [Count]. Bounds has the lower bounds and then the upper ones.
	Counts                    [numCounts][]Pair[int64]
	Bounds                    [2][]Pair[string]
	KeyMetadata               []byte
	SplitOffsets, EqualityIDs []int64
	SortOrderID               int64
	// ReferencedFile is empty for null.
	ReferencedFile                         string
	FirstRowID, ContentOffset, ContentSize int64
}

// PartitionValue is the value of a partition field. Its zero value is null.
type PartitionValue struct {
	Value types.Value
	Valid bool
}

// Pair is a statistic of the column with an id.
type Pair[V any] struct {
	ID    int64
	Value V
}

// NewRecord returns the record of an added data file whose optional fields are all null.
func NewRecord() *Record {
	return &Record{
		Status: FileAdded, SnapshotID: -1, SequenceNumber: -1, FileSequenceNumber: -1, Records: -1, Size: -1,
		SortOrderID: -1, FirstRowID: -1, ContentOffset: -1, ContentSize: -1,
	}
}

// PathField is the id of the column file_path of position delete files.
const PathField = 2147483546

// DeletesFrom returns the only data file to which position deletes apply, or "" if the entry does not show one.
func (r *Record) DeletesFrom() string {
	if r.ReferencedFile != "" {
		return r.ReferencedFile
	}
	var bounds [2]string
	for i, pairs := range r.Bounds {
		for _, p := range pairs {
			if p.ID == PathField {
				bounds[i] = p.Value
			}
		}
	}
	if bounds[0] != bounds[1] {
		return ""
	}
	return bounds[0]
}

// The branches of an optional field, as Avro encodes them.
const null, present = 0, 2

// blockSize is the value of block_size_in_bytes, which format version 1 requires and no reader uses.
const blockSize = 64 << 20

// inVersion1 returns a copy as format version 1 stores it: with the id of its snapshot, and without the sequence number 0.
func (r *Record) inVersion1(snapshot int64) *Record {
	stored := *r
	if stored.SnapshotID == -1 {
		stored.SnapshotID = snapshot
	}
	if max(r.SequenceNumber, r.FileSequenceNumber) == 0 {
		stored.SequenceNumber, stored.FileSequenceNumber = -1, -1
	}
	return &stored
}

// append appends the record in the schema of a layout.
func (r *Record) append(dst []byte, l *Layout) []byte {
	dst = binary.AppendVarint(dst, int64(r.Status))
	if l.version == 1 {
		dst = binary.AppendVarint(dst, r.SnapshotID)
	} else {
		dst = binary.AppendVarint(appendOptional(dst, r.SnapshotID, r.SequenceNumber, r.FileSequenceNumber), r.Content)
	}
	dst = appendText(appendText(dst, r.Path), r.Format)
	for i, v := range r.Partition {
		if v.Valid {
			dst = l.types[i].AppendAvro(append(dst, present), v.Value)
		} else {
			dst = append(dst, null)
		}
	}
	dst = binary.AppendVarint(binary.AppendVarint(dst, r.Records), r.Size)
	if l.version == 1 {
		dst = binary.AppendVarint(dst, blockSize)
	}
	for _, counts := range r.Counts {
		dst = appendArray(dst, counts, func(dst []byte, p Pair[int64]) []byte {
			return binary.AppendVarint(binary.AppendVarint(dst, p.ID), p.Value)
		})
	}
	for _, bounds := range r.Bounds {
		dst = appendArray(dst, bounds, func(dst []byte, p Pair[string]) []byte { return appendText(binary.AppendVarint(dst, p.ID), p.Value) })
	}
	dst = appendOptionalBytes(dst, r.KeyMetadata)
	dst = appendArray(dst, r.SplitOffsets, binary.AppendVarint)
	if l.version == 1 {
		return appendOptional(dst, r.SortOrderID)
	}
	dst = appendOptional(appendArray(dst, r.EqualityIDs, binary.AppendVarint), r.SortOrderID)
	if r.ReferencedFile == "" {
		dst = append(dst, null)
	} else {
		dst = appendText(append(dst, present), r.ReferencedFile)
	}
	if l.version > 2 {
		dst = appendOptional(dst, r.FirstRowID, r.ContentOffset, r.ContentSize)
	}
	return dst
}

// appendOptional appends numbers, and null for each -1.
func appendOptional(dst []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		if n == -1 {
			dst = append(dst, null)
		} else {
			dst = binary.AppendVarint(append(dst, present), n)
		}
	}
	return dst
}

func appendOptionalBytes(dst, v []byte) []byte {
	if v == nil {
		return append(dst, null)
	}
	return appendText(append(dst, present), v)
}

// appendArray appends an optional array, and null for nil.
func appendArray[T any](dst []byte, items []T, appendItem func([]byte, T) []byte) []byte {
	if items == nil {
		return append(dst, null)
	}
	if dst = append(dst, present); len(items) > 0 {
		dst = binary.AppendVarint(dst, int64(len(items)))
	}
	for _, item := range items {
		dst = appendItem(dst, item)
	}
	return append(dst, 0)
}
