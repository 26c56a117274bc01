package manifest

import (
	"bytes"
	"compress/flate"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// writtenBlockBytes is the size before compression at which a Writer ends a block.
const writtenBlockBytes = 64 << 10

// Writer writes one manifest in memory. To verify each encoded block, it decodes the block and compares the result with the original records.
type Writer struct {
	layout *Layout
	listed Listed
	ranges []partitionRange
	file   []byte
	sync   []byte

	pending []*Record // of the current block
	block   []byte
	deflate *flate.Writer
	reader  *recordReader
}

// partitionRange describes the values of a partition field.
type partitionRange struct {
	hasNull, hasNaN, hasValue bool
	lower, upper              types.Value
}

// NewWriter begins a manifest of data files, or of delete files if deletes is set. snapshot and sequence are the id and the
// sequence number of the snapshot that adds the manifest.
func (l *Layout) NewWriter(deletes bool, snapshot, sequence int64) *Writer {
	content := "data"
	if deletes {
		content = "deletes"
	}
	w := &Writer{layout: l, ranges: make([]partitionRange, len(l.types)), reader: l.newRecordReader()}
	w.listed.File = File{SpecID: l.spec.ID, Deletes: deletes, SnapshotID: snapshot, SequenceNumber: sequence}
	w.listed.MinSequenceNumber = sequence
	w.file = containerOf(append(slices.Clip(l.header), "content", content), nil)
	// The sync marker is random. Statistics contain user data, so users must not be able to predict the marker.
	w.sync = w.file[len(w.file)-syncBytes:]
	_, _ = rand.Read(w.sync)                                      // It never fails.
	w.deflate, _ = flate.NewWriter(nil, flate.DefaultCompression) // The level is valid.
	return w
}

// Reached reports whether the file has at least the given size, and no record is pending in an unfinished block.
func (w *Writer) Reached(size int64) bool { return len(w.pending) == 0 && int64(len(w.file)) >= size }

// Add adds a record, which must not be changed afterwards.
func (w *Writer) Add(r *Record) error {
	if len(r.Partition) != len(w.ranges) || w.listed.Deletes != (r.Content != 0) {
		return fmt.Errorf("%w: %s does not belong in a manifest of spec %d", ErrUnsupported, r.Path, w.listed.SpecID)
	}
	if w.layout.version == 1 {
		r = r.inVersion1(w.listed.SnapshotID)
	}
	w.count(r)
	for i, v := range r.Partition {
		w.ranges[i].add(v, w.layout.types[i])
	}
	w.pending, w.block = append(w.pending, r), r.append(w.block, w.layout)
	if len(w.block) < writtenBlockBytes {
		return nil
	}
	return w.endBlock()
}

func (w *Writer) count(r *Record) {
	l := &w.listed
	switch r.Status {
	case FileAdded:
		l.AddedFiles, l.AddedRows = l.AddedFiles+1, l.AddedRows+r.Records
	case FileExisting:
		l.ExistingFiles, l.ExistingRows = l.ExistingFiles+1, l.ExistingRows+r.Records
	case FileDeleted:
		l.DeletedFiles, l.DeletedRows = l.DeletedFiles+1, l.DeletedRows+r.Records
	}
	if r.Status != FileDeleted && r.SequenceNumber >= 0 {
		l.MinSequenceNumber = min(l.MinSequenceNumber, r.SequenceNumber)
	}
}

func (p *partitionRange) add(v PartitionValue, t *types.Type) {
	switch {
	case !v.Valid:
		p.hasNull = true
	case t.IsFloat() && v.Value == types.NaN:
		p.hasNaN = true
	case !p.hasValue:
		p.hasValue, p.lower, p.upper = true, v.Value, v.Value
	case v.Value.Compare(p.lower) < 0:
		p.lower = v.Value
	case v.Value.Compare(p.upper) > 0:
		p.upper = v.Value
	}
}

func (w *Writer) endBlock() error {
	if len(w.pending) == 0 {
		return nil
	}
	d := newDecoder(w.block)
	for _, want := range w.pending {
		got, err := w.reader.read(d, w.layout.schema)
		if err == nil && len(want.Partition) == 0 {
			got.Partition = want.Partition // nil or empty
		}
		if err != nil || !reflect.DeepEqual(got, want) {
			return fmt.Errorf("%w: the entry of %s can't be written without a change", ErrUnsupported, want.Path)
		}
	}
	var packed bytes.Buffer
	w.deflate.Reset(&packed)
	if _, err := w.deflate.Write(w.block); err != nil {
		return err
	}
	if err := w.deflate.Close(); err != nil {
		return err
	}
	w.file = append(appendText(binary.AppendVarint(w.file, int64(len(w.pending))), packed.Bytes()), w.sync...)
	w.pending, w.block = w.pending[:0], w.block[:0]
	return nil
}

// Finish returns the manifest and its entry for a manifest list. The entry assumes that the manifest is stored at path.
func (w *Writer) Finish(path string) ([]byte, Listed, error) {
	if err := w.endBlock(); err != nil {
		return nil, Listed{}, err
	}
	l := w.listed
	l.Path, l.Length, l.summaries = path, int64(len(w.file)), make([]storedSummary, len(w.ranges))
	for i, p := range w.ranges {
		s := &l.summaries[i]
		if s.hasNull, s.hasNaN = flag(p.hasNull), flag(p.hasNaN); p.hasValue {
			s.lower, s.upper = w.layout.types[i].Bound(p.lower), w.layout.types[i].Bound(p.upper)
		}
	}
	return w.file, l, nil
}

// flag returns the encoding of a boolean.
func flag(on bool) []byte {
	if on {
		return []byte{1}
	}
	return []byte{0}
}
