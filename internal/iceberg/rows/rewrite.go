package rows

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// Store has the files of a table. It must be safe for concurrent use.
type Store interface {
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
	Upload(ctx context.Context, location string, body io.Reader) (int64, error)
	ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error)
}

// Input is a whole data file with the position deletes that apply to it.
type Input struct {
	Task scan.Task
	// Matched holds the positions of the rows that equality deletes remove, as found by MatchKeys. It may be nil.
	Matched *Positions
	// MovesDeletes makes MergeDeletes write a new delete file even if one delete file already holds all deletes of the input.
	MovesDeletes bool
	// SequenceNumber is the data sequence number of the file.
	SequenceNumber int64
	// Admit, if set, is called before Rewrite decodes the file, with the size of its decompressed pages. It may wait for memory.
	Admit func(ctx context.Context, bytes float64) error
}

// Output is a new data file.
type Output struct {
	Path          string
	Size, Records int64
	SplitOffsets  []int64
	// Stats are ordered by field id.
	Stats []scan.Stats
	// SortOrderID is the id of the sort order that the rows follow, or 0 if the rows are not sorted.
	SortOrderID int
}

// Result is the result of Rewrite. Files is empty if all rows were deleted.
type Result struct {
	Files                 []Output
	RowsRead, RowsDeleted int64
}

// Check returns a refusal if the schema, the sort order or the properties of a table rule out Rewrite.
func Check(t *iceberg.Table) error {
	_, err := newLayout(t)
	return err
}

// Rewrite merges data files, in order, and drops their deleted rows. All inputs must belong to the same partition and spec. The new
// files have the table's current schema, and a size of about write.target-file-size-bytes. newPath returns the location of the next
// new file. Each new file has been read back and compared when Rewrite returns. If the table has a sort order, the rows are sorted,
// using the memory and temporary files that the argument space provides.
//
// Rewrite deletes nothing: after an error, files may exist at the locations that newPath returned.
func Rewrite(ctx context.Context, store Store, t *iceberg.Table, inputs []Input, space SortSpace, newPath func() string) (*Result, error) {
	l, err := newLayout(t)
	if err != nil {
		return nil, err
	}
	if err := checkInputs(inputs); err != nil {
		return nil, err
	}
	if len(inputs) == 0 {
		return &Result{}, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	files := &outputs{store: store, layout: l, newPath: newPath}
	m := &merger{store: store, layout: l, to: files, positions: newPositionDeletes(ctx, store, inputs)}
	defer m.positions.ahead.Stop()
	if l.order != nil {
		m.to, files.sortOrderID = newSorter(l, space, files), l.order.id
	}
	defer m.to.abort()
	if m.identities, err = identityValues(t, &inputs[0].Task.File); err != nil {
		return nil, err
	}
	for i, fetch := range prefetch(ctx, store, len(inputs), func(i int) *scan.File { return &inputs[i].Task.File }) {
		var ofSink sinkError
		if err := m.copyFile(ctx, i, &inputs[i], fetch); errors.As(err, &ofSink) {
			return nil, ofSink.error
		} else if err != nil {
			return nil, &FileError{&inputs[i].Task.File, err}
		}
	}
	if err := m.to.flush(ctx); err != nil {
		return nil, err
	}
	m.result.Files = files.files
	written := int64(0)
	for _, f := range m.result.Files {
		written += f.Records
	}
	if r := m.result; r.RowsRead != written+r.RowsDeleted {
		return nil, fmt.Errorf("%d rows were read, but %d were written and %d deleted", r.RowsRead, written, r.RowsDeleted)
	}
	return &m.result, nil
}

// maxRecords limits the rows of a data file, so that the file's bitmap of deleted rows takes at most 128 MiB.
const maxRecords = 1 << 30

// checkInputs returns a refusal if the inputs' manifest entries alone rule out a rewrite.
func checkInputs(inputs []Input) error {
	seen := map[string]bool{}
	for i := range inputs {
		f, first := &inputs[i].Task.File, &inputs[0].Task.File
		switch {
		case seen[f.Path]:
			return refuse("the table has the data file %s twice", f.Path)
		case f.SpecID != first.SpecID || !bytes.Equal(f.Partition, first.Partition):
			return refuse("the data files %s and %s are in different partitions", first.Path, f.Path)
		}
		seen[f.Path] = true
		if err := checkDataFile(f); err != nil {
			return err
		}
		for _, d := range inputs[i].Task.Deletes {
			if d.Content != scan.PositionDeletes {
				return refuse("delete file %s has the content %q", d.Path, d.Content)
			}
			if err := checkFormat(d); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkDataFile(f *scan.File) error {
	if f.Records < 0 || f.Records > maxRecords {
		return refuse("data file %s has %d rows; at most %d are supported", f.Path, f.Records, maxRecords)
	}
	return checkFormat(f)
}

func checkFormat(f *scan.File) error {
	switch {
	case len(f.KeyMetadata) > 0:
		return refuse("file %s is encrypted", f.Path)
	case f.Format != "parquet" && !isDeletionVector(f):
		return refuse("file %s has the format %s; only Parquet is supported", f.Path, f.Format)
	}
	return nil
}
