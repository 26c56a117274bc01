package rows_test

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

func (f *fixture) positionDeletes(positions map[string][]int) *scan.File {
	const path, pos = 2147483546, 2147483545
	var data []row
	for _, p := range slices.Sorted(maps.Keys(positions)) {
		for _, n := range positions[p] {
			data = append(data, row{path: p, pos: int64(n)})
		}
	}
	return f.file(scan.PositionDeletes, encode(f.t, []field{required(path, "file_path", "string"), optional(pos, "pos", "long")}, data, true), len(data))
}

func (f *fixture) equalityDeletes(fields []field, ids []int64, keys ...row) *scan.File {
	d := f.file(scan.EqualityDeletes, encode(f.t, fields, keys, true), len(keys))
	d.EqualityIDs = ids
	return d
}

// setVector gives an input a deletion vector that lies between other bytes.
func (f *fixture) setVector(in *rows.Input, bitmap []byte, positions int) *scan.File {
	body := append([]byte("\xD1\xD3\x39\x64"), bitmap...)
	blob := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
	blob = binary.BigEndian.AppendUint32(blob, crc32.ChecksumIEEE(body))
	d := f.file(scan.PositionDeletes, slices.Concat([]byte("PFA1"), blob, []byte("footer")), positions)
	d.Format, d.ReferencedFile, d.ContentOffset, d.ContentSize = "puffin", in.Task.File.Path, 4, int64(len(blob))
	in.Task.Deletes = []*scan.File{d}
	return d
}

func TestPositionDeletes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, required(1, "id", "long"))
	var paths []string
	for range 3 {
		paths = append(paths, f.add(f.fields, numbers(3)).Task.File.Path)
	}
	shared := f.positionDeletes(map[string][]int{paths[0]: {0}, paths[1]: {0, 1, 2}, paths[2]: {2, 2}, "s3://b/other": {1, 77}})
	// The file does not apply to the second input, whatever its rows say.
	f.inputs[0].Task.Deletes = []*scan.File{shared, f.positionDeletes(map[string][]int{paths[0]: {0, 1}})}
	f.inputs[2].Task.Deletes = []*scan.File{shared}
	f.expect(column(int64(2), int64(0), int64(1), int64(2), int64(0), int64(1)))
	if n := f.store.reads[shared.Path]; n != 1 {
		t.Errorf("the shared delete file was read %d times", n)
	}

	f.inputs = f.inputs[1:2]
	f.inputs[0].Task.Deletes = []*scan.File{shared}
	if result := f.expect(nil); len(result.Files) != 0 {
		t.Errorf("%d files without rows", len(result.Files))
	}
	for _, position := range []int{-1, 3} {
		f.inputs[0].Task.Deletes = []*scan.File{f.positionDeletes(map[string][]int{paths[1]: {position}})}
		f.expectRefusal(fmt.Sprint("position ", position))
	}
	f.inputs[0].Task.Deletes = []*scan.File{f.file(scan.PositionDeletes, encode(t, f.fields, numbers(1), true), 1)}
	f.expectRefusal("lacks the column file_path")
}

func TestDeletionVectors(t *testing.T) {
	t.Parallel()
	f := newFixture(t, required(1, "id", "long"))
	all := numbers(270_002)
	in := f.add(f.fields, all)
	want := slices.DeleteFunc(slices.Clone(all), func(r row) bool {
		n := r[1].(int64)
		return n == 3 || n == 9 || n >= 65536 && n < 75536 && n%2 == 0 || n >= 140_000 && n < 200_000 || n == 270_000
	})
	count, runs := len(all)-len(want), testdata(t, "runs.roaring")
	f.setVector(in, runs, count)
	first := f.expect(want).Files[0]
	f.setVector(in, testdata(t, "plain.roaring"), count)
	if second, err := f.rewrite(); err != nil || !slices.Equal(f.store.files[second.Files[0].Path], f.store.files[first.Path]) {
		t.Errorf("the same positions without runs give another file: %v", err)
	}

	f.setVector(in, runs, count+1)
	f.expectRefusal("by the manifest")
	f.store.files[f.setVector(in, runs, count).Path][100]++
	f.expectRefusal("checksum")
	f.setVector(in, runs, count).ContentOffset++
	f.expectRefusal("no deletion vector")
	f.setVector(in, runs, count).ReferencedFile = "s3://b/other"
	f.expectRefusal("is for the data file")
	for _, size := range []int{0, 7, 8, 12, 16, 17, 30, 50, 100, len(runs) - 1} {
		f.setVector(in, runs[:size], count)
		f.expectRefusal("damaged")
	}
}

// Equality deletes apply only to the data files for which the planner lists them.
func TestEqualityDeletes(t *testing.T) {
	t.Parallel()
	id, name, dropped := optional(1, "id", "int"), optional(3, "name", "string"), optional(4, "dropped", "string")
	old := []field{id, optional(2, "s", "struct", name), dropped}
	f := newFixture(t, optional(1, "id", "long"), old[1], optional(5, "added", "string").withDefault(`"new"`))
	f.version, f.earlier = 3, old
	data := []row{{1: int32(1), 2: row{3: ""}}, {1: int32(1), 2: row{}}, {2: row{3: "a"}}, {1: int32(2), 4: "x"}, {1: int32(3)}}

	both := f.equalityDeletes(old, []int64{3, 1}, row{1: int32(1), 2: row{}}, row{2: row{3: "a"}, 4: "not a key"})
	three := f.equalityDeletes([]field{id}, []int64{1}, row{1: int32(3)})
	twoAndThree := f.equalityDeletes(f.fields[:1], []int64{1}, row{1: int64(3)}, row{1: int64(2)}, row{1: int64(2)})
	byDropped := f.equalityDeletes([]field{dropped}, []int64{4}, row{4: "x"})
	byDefault := f.equalityDeletes(f.fields[2:], []int64{5}, row{5: "new"})
	var want []row
	for _, c := range []struct {
		deletes []*scan.File
		kept    []int
	}{
		{[]*scan.File{both, three}, []int{0, 3}},
		{[]*scan.File{twoAndThree}, []int{0, 1, 2}},
		{nil, []int{0, 1, 2, 3, 4}},
		{[]*scan.File{byDropped}, []int{0, 1, 2, 4}},
		{[]*scan.File{byDefault}, nil},
	} {
		f.add(old, data).Task.Deletes = c.deletes
		for _, i := range c.kept {
			want = append(want, row{1: project(f.fields[0], data[i][1]), 2: data[i][2], 5: "new", lastUpdated: int64(0)})
		}
	}
	f.expect(want)

	for reason, ids := range map[string][]int64{"lacks the column s.name": {3}, "no schema": {9}, "no columns": nil, "type struct": {2}} {
		f.inputs[0].Task.Deletes = []*scan.File{f.equalityDeletes([]field{id}, ids, row{})}
		f.expectRefusal(reason)
	}
}

func TestTooManyEqualityDeletes(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it needs 130 MiB of keys")
	}
	f := newFixture(t, required(1, "key", "string"))
	in := f.add(f.fields, column("a"))
	// Each key has the large value eight times, so the file is small.
	keys := []field{f.fields[0], required(2, "large", "string").storedAs(parquet.Encoded(parquet.String(), &parquet.RLEDictionary))}
	f.earlier = keys
	var data []row
	for i, large := 0, strings.Repeat("x", 128<<10); i < 130; i++ {
		data = append(data, row{1: fmt.Sprint(i), 2: large})
	}
	in.Task.Deletes = []*scan.File{f.equalityDeletes(keys, []int64{1, 2, 2, 2, 2, 2, 2, 2, 2}, data...)}
	f.expectRefusal("MiB of memory")
}

func TestRowLineage(t *testing.T) {
	t.Parallel()
	f := newFixture(t, required(1, "id", "long"))
	f.version = 3
	stored := append(slices.Clip(f.fields), optional(rowID, "_row_id", "long"), optional(lastUpdated, "_last_updated_sequence_number", "long"))
	in := f.add(stored, []row{{1: int64(0)}, {1: int64(1), rowID: int64(7), lastUpdated: int64(2)}, {1: int64(2), rowID: int64(8)}, {1: int64(3)}})
	in.SequenceNumber, in.Task.File.FirstRowID = 5, 100
	in.Task.Deletes = []*scan.File{f.positionDeletes(map[string][]int{in.Task.File.Path: {0}})}
	// This file is from before the upgrade to version 3, and has no row ids yet.
	f.add(f.fields, numbers(1)).SequenceNumber = 1
	f.expect([]row{
		{1: int64(1), rowID: int64(7), lastUpdated: int64(2)},
		{1: int64(2), rowID: int64(8), lastUpdated: int64(5)},
		{1: int64(3), rowID: int64(103), lastUpdated: int64(5)},
		{1: int64(0), lastUpdated: int64(1)},
	})
}
