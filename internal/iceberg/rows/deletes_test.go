package rows_test

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"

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
	// The shared delete file has rows for the second input, but is not among that input's deletes. So these rows must be ignored.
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

// match applies equality deletes to an input.
func (f *fixture) match(in *rows.Input, deletes ...*scan.File) error {
	var newer []rows.Sequenced
	for _, d := range deletes {
		newer = append(newer, rows.Sequenced{File: d, SequenceNumber: 1})
	}
	matches, err := rows.MatchKeys(f.t.Context(), f.store, f.table(), []rows.Sequenced{{File: &in.Task.File}}, newer, 1<<20)
	if err != nil {
		return err
	}
	in.Matched = matches[0].Deleted
	return matches[0].Refused
}

// Equality deletes compare the values that a reader sees. The cases are a widened column, a null within a struct, a dropped column,
// and a default value.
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
		if err := f.match(f.add(old, data), c.deletes...); err != nil {
			t.Fatal(err)
		}
		for _, i := range c.kept {
			want = append(want, row{1: project(f.fields[0], data[i][1]), 2: data[i][2], 5: "new", lastUpdated: int64(0)})
		}
	}
	f.expect(want)

	for reason, ids := range map[string][]int64{"lacks the column s.name": {3}, "no schema": {9}, "no columns": nil, "type struct": {2}} {
		if err := f.match(&f.inputs[0], f.equalityDeletes([]field{id}, ids, row{})); !errors.Is(err, rows.ErrRefused) || !strings.Contains(err.Error(), reason) {
			t.Errorf("got %v, want a refusal with %q", err, reason)
		}
	}
}

// The equality deletes of a streaming job remove the same rows under any memory limit. A damaged delete file affects only the older data files.
func TestEqualityDeletesInSeveralPasses(t *testing.T) {
	t.Parallel()
	f, draw := newFixture(t, required(1, "id", "long"), required(2, "other", "long")), rand.New(rand.NewPCG(1, 1))
	const checkpoints, damaged = 12, 3
	var data, deletes []rows.Sequenced
	var written [][]row
	last := map[[2]int64]int64{} // the last deletion by field and value
	for sequence := range int64(checkpoints) {
		var changed []row
		for range 100 {
			changed = append(changed, row{1: draw.Int64N(1500), 2: draw.Int64N(1500)})
		}
		id := 1 + sequence%3/2
		for _, r := range changed {
			last[[2]int64{id, r[int(id)].(int64)}] = sequence
		}
		written = append(written, changed)
		data = append(data, rows.Sequenced{File: f.file(scan.Data, encode(t, f.fields, changed, true), len(changed)), SequenceNumber: sequence})
		deletes = append(deletes, rows.Sequenced{File: f.equalityDeletes(f.fields, []int64{id}, changed...), SequenceNumber: sequence})
	}
	clear(f.store.files[deletes[damaged].File.Path])
	slices.Reverse(deletes)
	for _, memory := range []int64{1, 20_000, 1 << 20} {
		matches, err := rows.MatchKeys(t.Context(), f.store, f.table(), data, deletes, memory)
		if err != nil {
			t.Fatal(err)
		}
		for i, m := range matches {
			want := roaring.New()
			for position, r := range written[i] {
				if i >= damaged && max(last[[2]int64{1, r[1].(int64)}], last[[2]int64{2, r[2].(int64)}]) > int64(i) {
					want.AddInt(position)
				}
			}
			if !cmp.Or(m.Deleted, roaring.New()).Equals(want) || errors.Is(m.Refused, rows.ErrRefused) != (i < damaged) {
				t.Errorf("with %d bytes, file %d loses %v (%v), want %v", memory, i, m.Deleted, m.Refused, want)
			}
		}
	}
}

// A merged delete file removes the same rows as the delete files that it replaces. A second merge does not write it again.
func TestMergeDeletes(t *testing.T) {
	t.Parallel()
	for version, format := range map[int]string{2: "parquet", 3: "puffin"} {
		f := newFixture(t, required(1, "id", "long"))
		f.version = version
		all := numbers(20_000)
		in := f.add(f.fields, all)
		path := in.Task.File.Path
		in.Task.Deletes = []*scan.File{f.positionDeletes(map[string][]int{path: {0, 19_999}, "s3://b/other": {3}}), f.positionDeletes(map[string][]int{path: {0, 1}})}
		in.Matched = roaring.New()
		in.Matched.AddRange(5, 19_999)
		files, err := rows.MergeDeletes(t.Context(), f.store, f.table(), f.inputs, f.newPath)
		if err != nil || len(files) != 1 || files[0].Records != 19_997 || files[0].Size != int64(len(f.store.files[files[0].Path])) {
			t.Fatalf("got %+v, %v", files, err)
		}
		out := files[0]
		if version == 2 && (string(out.Stats[1].Lower) != path || string(out.Stats[1].Upper) != path) {
			t.Errorf("the statistics are %+v", out.Stats)
		}
		in.Task.Deletes = []*scan.File{{
			Content: scan.PositionDeletes, Path: out.Path, Format: format, Records: out.Records, Size: out.Size,
			ReferencedFile: out.DataPath, ContentOffset: out.ContentOffset, ContentSize: out.ContentSize,
		}}
		if again, err := rows.MergeDeletes(t.Context(), f.store, f.table(), f.inputs, f.newPath); again != nil || err != nil {
			t.Errorf("a second merge returns %+v, %v", again, err)
		}
		in.Matched, f.version = nil, 2
		f.expect(all[2:5])

		f.version, in.Matched = version, roaring.BitmapOf(2)
		f.store.change = func(b []byte) []byte { return append(slices.Clone(b[:12]), make([]byte, len(b)-12)...) }
		if _, err := rows.MergeDeletes(t.Context(), f.store, f.table(), f.inputs, f.newPath); err == nil || errors.Is(err, rows.ErrRefused) {
			t.Errorf("a store that damages the new file gives %v", err)
		}
	}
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
