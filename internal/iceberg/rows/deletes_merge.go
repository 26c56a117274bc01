package rows

import (
	"context"
	"encoding/binary"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

const (
	// mergeBytes limits the memory for the delete files that are written at once. Each counts for fileMergeBytes, for
	// positionMergeBytes with each position, and for a mask of its data file. A larger one is written alone.
	mergeBytes                         = 16 << 20
	fileMergeBytes, positionMergeBytes = 1 << 20, 32
)

// DeleteOutput is a new delete file with all deleted positions of one data file.
type DeleteOutput struct {
	Output
	DataPath string
	// ContentOffset and ContentSize locate a deletion vector in its Puffin file. They are -1 for position deletes in Parquet.
	ContentOffset, ContentSize int64
}

// MergeDeletes writes one delete file for each input: position deletes, or a deletion vector from format version 3 on. It skips an
// input whose deletes are already in a single delete file of its own. newPath returns the location of the next new file, without
// its extension. Several files are written at once, and each is read back and verified.
//
// MergeDeletes deletes nothing: after an error, files may exist at the locations that newPath returned.
func MergeDeletes(ctx context.Context, store Store, t *iceberg.Table, inputs []Input, newPath func() string) (files []DeleteOutput, err error) {
	l, err := newPositionLayout(t)
	if err != nil {
		return nil, err
	}
	if err := checkInputs(inputs); err != nil {
		return nil, err
	}
	positions := newPositionDeletes(ctx, store, inputs)
	defer positions.ahead.Stop()
	writes, started := pipeline.New[DeleteOutput](ctx, mergeBytes), 0
	defer writes.Stop()
	defer writes.Wait() // A canceled upload could still arrive after the caller has deleted the new files.
	collectNext := func() error {
		file, err := writes.Collect(len(files))
		files = append(files, file)
		return err
	}
	for i := range inputs {
		in := &inputs[i]
		mask, err := positions.take(ctx, i)
		if err != nil {
			return nil, &FileError{&in.Task.File, err}
		}
		deleted := roaring.FromDense(mask.bits, true)
		before := int64(deleted.GetCardinality())
		if in.Matched != nil {
			deleted.Or(in.Matched)
		}
		count := int64(deleted.GetCardinality())
		isUnchanged := count == before && !in.MovesDeletes && isMerged(&in.Task, count)
		if count == 0 || isUnchanged {
			continue
		}
		bytes := fileMergeBytes + count*positionMergeBytes + mask.rows/8
		for len(files) < started && !writes.HasRoom(bytes) {
			if err := collectNext(); err != nil {
				return nil, err
			}
		}
		path, data, asVector := newPath(), &in.Task.File, t.FormatVersion() > 2
		writes.Start(started, bytes, func(ctx context.Context) (file DeleteOutput, err error) {
			file = DeleteOutput{DataPath: data.Path, ContentOffset: -1, ContentSize: -1}
			if asVector {
				err = file.writeVector(ctx, store, path+".puffin", deleted, data.Records)
			} else {
				err = file.writePositions(ctx, &outputs{store: store, layout: l, newPath: func() string { return path + ".parquet" }}, deleted)
			}
			return file, err
		})
		started++
	}
	for len(files) < started {
		if err := collectNext(); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// isMerged reports whether the data file has exactly one delete file of its own, and that delete file holds all the deleted
// positions. isMerged ignores delete files that are shared with other data files, because they can stay for those other files.
func isMerged(task *scan.Task, deleted int64) bool {
	own := slices.DeleteFunc(slices.Clone(task.Deletes), func(d *scan.File) bool { return d.ReferencedFile != task.File.Path })
	return len(own) == 1 && own[0].Records == deleted
}

// newPositionLayout returns the layout of position delete files.
// The bounds of the path column are not truncated, because clients use them to find a data file's deletes.
func newPositionLayout(t *iceberg.Table) (*layout, error) {
	codec, err := newCodec(t.Properties())
	if err != nil {
		return nil, err
	}
	l := &layout{codec: codec, fileBytes: math.MaxInt64, rowGroupBytes: 32 << 20, rowGroupRows: math.MaxInt64, pageBytes: 1 << 20, pageRows: 1 << 17, dictionaryBytes: 1 << 16}
	if err := l.addGroup(format.SchemaElement{Name: "table"}, nil, positionFields()); err != nil {
		return nil, err
	}
	for _, c := range l.columns {
		c.metrics = metricsMode{counts: true, boundLength: math.MaxInt}
	}
	return l, nil
}

func (f *DeleteOutput) writePositions(ctx context.Context, to *outputs, deleted *roaring.Bitmap) error {
	defer to.abort()
	var paths, positions vector
	batch, next := make([]uint32, batchRows), deleted.ManyIterator()
	for rows := next.NextMany(batch); rows > 0; rows = next.NextMany(batch) {
		paths.reset(0)
		positions.reset(8)
		for _, position := range batch[:rows] {
			paths.add([]byte(f.DataPath))
			positions.data = binary.LittleEndian.AppendUint64(positions.data, uint64(position))
		}
		for i, v := range []*vector{&paths, &positions} {
			v.rep, v.def = appendZeros(v.rep[:0], rows), appendZeros(v.def[:0], rows)
			if err := to.add(ctx, i, v, rows); err != nil {
				return err
			}
		}
		if err := to.endBatch(ctx, rows); err != nil {
			return err
		}
	}
	if err := to.flush(ctx); err != nil {
		return err
	}
	if f.Output = to.files[0]; f.Records != int64(deleted.GetCardinality()) {
		return refuse("the deletes of %s don't fit into one file", f.DataPath)
	}
	return nil
}
