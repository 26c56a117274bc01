package rows

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// output is a new file while it is written and uploaded.
type output struct {
	store  Store
	layout *layout
	path   string
	writer *fileWriter
	rows   int64

	pipe *io.PipeWriter
	// size and uploadErr are set when uploaded is closed.
	uploaded  chan struct{}
	size      int64
	uploadErr error

	seed    maphash.Seed
	digests []digest // for each column
}

func newOutput(ctx context.Context, store Store, l *layout, path string) *output {
	body, pipe := io.Pipe()
	o := &output{store: store, layout: l, path: path, writer: newFileWriter(pipe, l), pipe: pipe, uploaded: make(chan struct{}), seed: maphash.MakeSeed()}
	o.digests = newDigests(o.seed, len(l.columns))
	go func() {
		defer close(o.uploaded)
		o.size, o.uploadErr = store.Upload(ctx, path, body)
		body.CloseWithError(o.uploadErr)
	}()
	return o
}

// add appends the rows in v to column i.
func (o *output) add(i int, v *vector, rows int) error {
	o.digests[i].add(v)
	return o.writer.chunks[i].add(v, rows)
}

// endBatch is called after a batch of rows was added to all columns. It reports whether the file has reached its target size.
func (o *output) endBatch(rows int) (full bool, err error) {
	o.rows += int64(rows)
	return o.writer.endBatch(rows)
}

// abort cancels the upload, so that no file is stored. It has no effect on an upload that is already complete.
func (o *output) abort() {
	o.pipe.CloseWithError(errors.New("the rewrite failed"))
	<-o.uploaded
}

// finish completes the file, reads it back, and compares its content with the rows that were added.
func (o *output) finish(ctx context.Context) (Output, error) {
	file, err := o.writer.close()
	if err != nil {
		return Output{}, err
	}
	o.writer = nil // frees its buffers
	o.pipe.Close()
	if <-o.uploaded; o.uploadErr != nil {
		return Output{}, o.uploadErr
	}
	if o.size != file.Size {
		return Output{}, fmt.Errorf("the store has %d of its %d bytes", o.size, file.Size)
	}
	if err := o.verify(ctx); errors.Is(err, ErrRefused) {
		// The new file is bad, not the table, so a retry may succeed. Therefore the error must not wrap ErrRefused.
		return Output{}, errors.New("it can't be read back: " + err.Error())
	} else if err != nil {
		return Output{}, err
	}
	file.Path = o.path
	slices.SortFunc(file.Stats, func(a, b scan.Stats) int { return cmp.Compare(a.FieldID, b.FieldID) })
	return file, nil
}

// verify reads the file from the store, and compares the levels and values of each column with the added ones.
func (o *output) verify(ctx context.Context) error {
	src, err := newSource(ctx, o.store, o.path, o.size)
	if err != nil {
		return err
	}
	f, err := openFile(src, o.rows, nil)
	if err != nil {
		return err
	}
	r, err := f.newStrictReader(o.layout.columns)
	if err != nil {
		return err
	}
	found := newDigests(o.seed, len(o.digests))
	err = r.batches(ctx, func(int64, int) error {
		for i := range found {
			v, err := r.read(i)
			if err != nil {
				return err
			}
			found[i].add(v)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for i, c := range o.layout.columns {
		if found[i].sum() != o.digests[i].sum() {
			return fmt.Errorf("column %s was read back with other values than were written", c.name)
		}
	}
	return nil
}

// digest is a hash of the vectors of a column. It does not depend on how the rows are split into vectors.
type digest struct {
	rep, def, lengths, data maphash.Hash
}

func newDigests(seed maphash.Seed, n int) []digest {
	all := make([]digest, n)
	for i := range all {
		for _, h := range []*maphash.Hash{&all[i].rep, &all[i].def, &all[i].lengths, &all[i].data} {
			h.SetSeed(seed)
		}
	}
	return all
}

// add ignores the errors of maphash, which are always nil.
func (d *digest) add(v *vector) {
	_, _ = d.rep.Write(v.rep)
	_, _ = d.def.Write(v.def)
	_, _ = d.data.Write(v.data)
	var buffer [1024]byte
	for offsets := v.offsets; len(offsets) > 1; {
		n := min(len(offsets)-1, len(buffer)/4)
		for i := range n {
			binary.LittleEndian.PutUint32(buffer[4*i:], offsets[i+1]-offsets[i])
		}
		_, _ = d.lengths.Write(buffer[:4*n])
		offsets = offsets[n:]
	}
}

func (d *digest) sum() [4]uint64 {
	return [4]uint64{d.rep.Sum64(), d.def.Sum64(), d.lengths.Sum64(), d.data.Sum64()}
}
