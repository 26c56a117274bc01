package rows_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// cost counts the requests of a job. inARow is the number of times that the job had nothing to do but to wait for the store.
type cost struct{ requests, inARow, atOnce, mibAtOnce int }

// distantStore holds each request until the job can't go on without a response.
type distantStore struct {
	*store
	// failing is the number of the request from which on all fail, counted from 1. It is 0 if none fails.
	failing int

	mu      sync.Mutex
	cost    cost
	waiting []chan struct{}
	bytes   int
}

var errStoreDown = errors.New("the store is down")

func (s *distantStore) roundTrip(ctx context.Context, bytes int) error {
	response := make(chan struct{})
	s.mu.Lock()
	s.cost.requests++
	fails := s.failing > 0 && s.cost.requests >= s.failing
	s.waiting, s.bytes = append(s.waiting, response), s.bytes+bytes
	s.mu.Unlock()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-response:
	}
	if fails {
		return errStoreDown
	}
	return nil
}

func (s *distantStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	body, err := s.store.Get(ctx, location, maxBytes)
	return body, errors.Join(err, s.roundTrip(ctx, len(body)))
}

func (s *distantStore) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	if err := s.roundTrip(ctx, length); err != nil {
		return nil, err
	}
	return s.store.ReadRange(ctx, location, offset, length)
}

func (s *distantStore) Upload(ctx context.Context, location string, body io.Reader) (int64, error) {
	all, err := io.ReadAll(body)
	if err == nil {
		err = s.roundTrip(ctx, 0)
	}
	if err == nil {
		s.put(location, all)
	}
	return int64(len(all)), err
}

// respond ends all waiting requests, and reports whether there were any.
func (s *distantStore) respond() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	waiting := s.waiting
	s.cost.atOnce, s.cost.mibAtOnce = max(s.cost.atOnce, len(waiting)), max(s.cost.mibAtOnce, s.bytes>>20)
	s.waiting, s.bytes = nil, 0
	for _, response := range waiting {
		close(response)
	}
	return len(waiting) > 0
}

// job is a call of the package with a store.
type job func(context.Context, rows.Store) error

// run runs a job. The store hangs after the given number of round trips, and the job's context is then canceled. synctest fails the test if a
// goroutine is left. The files must not use zstd, whose pooled channels can't leave synctest's bubble.
func (s *distantStore) run(t *testing.T, roundTrips int, do job) (err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		done := make(chan error, 1)
		go func() { done <- do(ctx, s) }()
		for synctest.Wait(); len(done) == 0 && s.cost.inARow < roundTrips && s.respond(); synctest.Wait() {
			s.cost.inARow++
		}
		cancel()
		err = <-done
	})
	return err
}

// expectCost runs a job, and compares its requests with their budget. It then repeats the job with a store that fails, and with one that hangs.
func (f *fixture) expectCost(t *testing.T, want cost, do job) {
	t.Helper()
	const never = 1000
	s := &distantStore{store: f.store}
	if err := s.run(t, never, do); err != nil || s.cost != want {
		t.Fatalf("got %+v and the error %v, want %+v", s.cost, err, want)
	}
	for _, failing := range []int{2, want.requests / 2, want.requests} {
		if err := (&distantStore{store: f.store, failing: failing}).run(t, never, do); err == nil || errors.Is(err, rows.ErrRefused) {
			t.Errorf("a store that fails from request %d on gives %v", failing, err)
		}
	}
	if err := (&distantStore{store: f.store}).run(t, want.inARow/2, do); err == nil || errors.Is(err, rows.ErrRefused) {
		t.Errorf("a store that hangs gives %v", err)
	}
}

func newUncompressed(t *testing.T, fields ...field) *fixture {
	f := newFixture(t, fields...)
	f.properties["write.parquet.compression-codec"] = "uncompressed"
	return f
}

// newWide returns a fixture whose input has count rows with a value of size bytes in each column.
func newWide(t *testing.T, columns, count, size int, options ...parquet.WriterOption) (*fixture, []row) {
	f, random := newUncompressed(t), rand.NewChaCha8([32]byte{})
	f.properties["write.parquet.dict-size-bytes"] = "1"
	for id := 1; id <= columns; id++ {
		f.fields = append(f.fields, required(id, fmt.Sprint("c", id), "binary"))
	}
	data := make([]row, count)
	for i := range data {
		data[i] = row{}
		for _, c := range f.fields {
			value := make([]byte, size)
			_, _ = random.Read(value)
			data[i][c.id] = value
		}
	}
	f.add(f.fields, data, append(options, parquet.DataPageStatistics(false))...)
	return f, data
}

func (f *fixture) rewriteJob() job {
	table := f.table()
	return func(ctx context.Context, s rows.Store) error {
		_, err := rows.Rewrite(ctx, s, table, f.inputs, f.space, f.newPath)
		return err
	}
}

// The costs include the upload and the read-back.
func TestLargeFileIsReadAhead(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		columns, rows, size int
		option              parquet.WriterOption
		want                cost
	}{
		"many columns":    {400, 22, 1000, parquet.MaxRowsPerRowGroup(1000), cost{requests: 22, inARow: 6, atOnce: 9, mibAtOnce: 8}},
		"long columns":    {3, 600, 5000, parquet.PageBufferSize(100_000), cost{requests: 21, inARow: 7, atOnce: 6, mibAtOnce: 6}},
		"large pages":     {1, 1800, 5000, parquet.PageBufferSize(20 << 20), cost{requests: 21, inARow: 8, atOnce: 7, mibAtOnce: 6}},
		"many row groups": {10, 180, 5000, parquet.MaxRowsPerRowGroup(4), cost{requests: 59, inARow: 7, atOnce: 32, mibAtOnce: 8}},
	} {
		t.Run(name, func(t *testing.T) { // not parallel: each case holds several copies of its file in memory
			f, data := newWide(t, tc.columns, tc.rows, tc.size, tc.option)
			f.expect(data)
			f.expectCost(t, tc.want, f.rewriteJob())
		})
	}
}

func TestSmallWorkerReadsLessAhead(t *testing.T) {
	// Not parallel: it sets the process's memory limit.
	f, _ := newWide(t, 10, 180, 5000, parquet.MaxRowsPerRowGroup(4))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(192 << 20))
	s := &distantStore{store: f.store}
	if err := s.run(t, 1000, f.rewriteJob()); err != nil || s.cost.mibAtOnce > 4 {
		t.Errorf("got %+v and the error %v, want at most 4 MiB at once", s.cost, err)
	}
}

// A preview reads neither the later parts of a column nor the next row group.
func TestHeadReadsColumnsTogether(t *testing.T) {
	t.Parallel()
	f, _ := newWide(t, 50, 60, 3000, parquet.MaxRowsPerRowGroup(30))
	table := f.table()
	f.expectCost(t, cost{requests: 102, inARow: 6, atOnce: 32, mibAtOnce: 2}, func(ctx context.Context, s rows.Store) error {
		h, err := rows.NewHead(s, table, 5, 1<<30)
		if err != nil {
			return err
		}
		return h.Add(ctx, f.inputs[0])
	})
}

// newWithDeletes returns a fixture with 100 small inputs, and the rows that are not deleted. Each input has a deletion vector in format version 3,
// and otherwise two delete files of its own and a shared one.
func newWithDeletes(t *testing.T, version int) (f *fixture, kept []row) {
	f = newUncompressed(t, required(1, "id", "long"))
	f.version = version
	shared := map[string][]int{}
	for i := range 100 {
		in := f.add(f.fields, numbers(10))
		path, deleted := in.Task.File.Path, []int{i % 4, 4 + i%5, 9}
		if version > 2 {
			bitmap, err := roaring.BitmapOf(uint32(deleted[0]), uint32(deleted[1]), uint32(deleted[2])).ToBytes()
			if err != nil {
				t.Fatal(err)
			}
			f.setVector(in, append([]byte{0: 1, 11: 0}, bitmap...), len(deleted))
			in.MovesDeletes = true
		} else {
			in.Task.Deletes = []*scan.File{f.positionDeletes(map[string][]int{path: deleted[:1]}), f.positionDeletes(map[string][]int{path: deleted[1:2]})}
			shared[path] = deleted[2:]
		}
		kept = append(kept, slices.DeleteFunc(numbers(10), func(r row) bool { return slices.Contains(deleted, int(r[1].(int64))) })...)
	}
	if version == 2 {
		file := f.positionDeletes(shared)
		for i := range f.inputs {
			f.inputs[i].Task.Deletes = append(f.inputs[i].Task.Deletes, file)
		}
	}
	return f, kept
}

func TestDeletesAreReadAhead(t *testing.T) {
	t.Parallel()
	for version, want := range map[int]cost{2: {requests: 303, inARow: 9, atOnce: 64}, 3: {requests: 202, inARow: 6, atOnce: 64}} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			f, kept := newWithDeletes(t, version)
			f.expectCost(t, want, f.rewriteJob())
			f.version = 2 // without row lineage
			f.expect(kept)
		})
	}
}

func TestDeletesAreMergedTogether(t *testing.T) {
	t.Parallel()
	for version, want := range map[int]cost{2: {requests: 401, inARow: 15, atOnce: 47}, 3: {requests: 300, inARow: 15, atOnce: 32}} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			f, kept := newWithDeletes(t, version)
			table := f.table()
			var merged []rows.DeleteOutput
			f.expectCost(t, want, func(ctx context.Context, s rows.Store) error {
				files, err := rows.MergeDeletes(ctx, s, table, f.inputs, f.newPath)
				if err == nil {
					merged = files
				}
				return err
			})
			for i, out := range merged {
				f.inputs[i].Task.Deletes = []*scan.File{{
					Content: scan.PositionDeletes, Path: out.Path, Format: map[int]string{2: "parquet", 3: "puffin"}[version],
					Records: out.Records, Size: out.Size, ReferencedFile: out.DataPath, ContentOffset: out.ContentOffset, ContentSize: out.ContentSize,
				}}
			}
			if len(merged) != len(f.inputs) {
				t.Fatalf("%d new files for %d inputs", len(merged), len(f.inputs))
			}
			f.version = 2 // without row lineage
			f.expect(kept)
		})
	}
}
