package rewrite_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// content has the rows of data files and delete files. Rows are identified by their unique keys.
type content struct {
	keys      map[string][]int64 // of data files and equality deletes, by path
	positions map[string][]position
}

type position struct {
	path string
	row  int
}

func newContent() content {
	return content{keys: map[string][]int64{}, positions: map[string][]position{}}
}

// unpartitioned stands for the only partition of spec 0.
const unpartitioned = -1

func (l *lake) newFile(content int64, part, records int) file {
	f := file{Record: manifest.NewRecord()}
	f.Content, f.Path, f.Format = content, fmt.Sprintf("s3://lake/t/data/%05d", l.next()), "PARQUET"
	f.Records, f.Size = int64(records), int64(1000+records)
	if part != unpartitioned {
		v, _ := (&types.Type{Kind: types.KindInt}).ReadValue(string(binary.LittleEndian.AppendUint32(nil, uint32(part))))
		f.spec, f.Partition = 1, []manifest.PartitionValue{{Value: v, Valid: true}}
	}
	return f
}

func (f file) part() int {
	if f.spec == 0 {
		return unpartitioned
	}
	return int(f.Partition[0].Value.Int())
}

func (l *lake) data(part, records int) file {
	f := l.newFile(0, part, records)
	// With the sizes of all columns, the planner needs no footer.
	f.Counts[manifest.ColumnSize] = []manifest.Pair[int64]{{ID: 1, Value: 1}, {ID: 2, Value: 1}, {ID: 3, Value: 1}}
	for range records {
		l.keys[f.Path] = append(l.keys[f.Path], l.next())
	}
	l.storeKeys(f)
	return f
}

// storeKeys stores the keys of a data file or of equality deletes.
func (l *lake) storeKeys(f file) {
	type row struct {
		Key int64 `parquet:"key,id(1)"`
	}
	var all []row
	for _, key := range l.keys[f.Path] {
		all = append(all, row{key})
	}
	storeRows(l, f, all)
}

// appendFiles creates count files of ten rows each, and commits each file separately.
func (l *lake) appendFiles(part, count int) (files []file) {
	for range count {
		files = append(files, l.data(part, 10))
		l.write(files[len(files)-1:])
	}
	return files
}

// positionDeletes deletes the same row position in each of the given files, which belong to one partition.
func (l *lake) positionDeletes(row int, of ...file) file {
	f := l.newFile(1, of[0].part(), len(of))
	for _, data := range of {
		l.positions[f.id()] = append(l.positions[f.id()], position{data.Path, row})
	}
	if len(of) == 1 {
		f.ReferencedFile = of[0].Path
	}
	type stored struct {
		Path string `parquet:"file_path,id(2147483546)"`
		Row  int64  `parquet:"pos,id(2147483545)"`
	}
	var all []stored
	for _, data := range of {
		all = append(all, stored{data.Path, int64(row)})
	}
	storeRows(l, f, all)
	return f
}

func storeRows[Row any](l *lake, f file, all []Row) {
	var body bytes.Buffer
	noError(parquet.Write(&body, all, parquet.PageBufferSize(1<<10), parquet.WriteBufferSize(0)))
	l.store.files[f.Path], f.Size = body.Bytes(), int64(body.Len())
}

// vector returns a deletion vector that deletes the first rows of a data file. It appends the vector's blob to the named Puffin file.
func (l *lake) vector(puffin string, of file, deleted int) file {
	bitmap := new(rows.Positions)
	bitmap.AddRange(0, uint64(deleted))
	body := slices.Concat([]byte("\xD1\xD3\x39\x64\x01"), make([]byte, 11), succeeded(bitmap.ToBytes()))
	blob := binary.BigEndian.AppendUint32(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...), crc32.ChecksumIEEE(body))
	f := l.newFile(1, of.part(), deleted)
	f.Path, f.Format, f.ReferencedFile, f.ContentSize = "s3://lake/t/data/"+puffin, "PUFFIN", of.Path, int64(len(blob))
	f.ContentOffset = int64(len(l.store.files[f.Path]))
	l.store.files[f.Path] = append(l.store.files[f.Path], blob...)
	for row := range deleted {
		l.positions[f.id()] = append(l.positions[f.id()], position{of.Path, row})
	}
	return f
}

func (l *lake) equalityDeletes(part int, keys ...int64) file {
	f := l.newFile(2, part, len(keys))
	f.EqualityIDs, l.keys[f.Path] = []int64{1}, keys
	l.storeKeys(f)
	return f
}

// rows returns the sorted keys of main's rows, by the rules of the specification.
func (l *lake) rows() (keys []int64) {
	files := l.files()
	for _, f := range files {
		if f.Content != 0 {
			continue
		}
		for row, key := range l.keys[f.Path] {
			if !slices.ContainsFunc(files, func(d file) bool {
				if d.Content == 1 {
					return d.SequenceNumber >= f.SequenceNumber && slices.Contains(l.positions[d.id()], position{f.Path, row})
				}
				return d.Content == 2 && d.SequenceNumber > f.SequenceNumber && (d.spec == 0 || d.part() == f.part()) && slices.Contains(l.keys[d.Path], key)
			}) {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}

// compact plans a compaction, and processes only the groups in which the data files are rewritten.
func (l *lake) compact() []*rewrite.Compacted {
	return l.rewritten(slices.DeleteFunc(succeeded(l.plan()), func(g rewrite.Group) bool { return g.KeepsFiles }))
}

// mergeDeletes plans a compaction, and processes only the groups in which the data files stay and the deletes are rewritten.
func (l *lake) mergeDeletes() []*rewrite.Compacted {
	return l.rewritten(slices.DeleteFunc(succeeded(l.plan()), func(g rewrite.Group) bool { return !g.KeepsFiles }))
}

// maintain plans a compaction and commits it as a worker does: first the groups that rewrite data files, and then the groups that rewrite only
// deletes. It returns the refusal from the planning, if any.
func (l *lake) maintain() error {
	l.t.Helper()
	groups, refusal := l.plan()
	for _, keepsFiles := range []bool{false, true} {
		if done := l.rewritten(slices.DeleteFunc(slices.Clone(groups), func(g rewrite.Group) bool { return g.KeepsFiles != keepsFiles })); done != nil {
			l.commitKeepingRows(succeeded(l.replace(done)))
		}
	}
	return refusal
}

// rewritten compacts groups, and reads the new files with the libraries of their formats.
func (l *lake) rewritten(groups []rewrite.Group) (done []*rewrite.Compacted) {
	for _, g := range groups {
		c := succeeded(rewrite.Compact(l.t.Context(), l.store, l.table, g, "s3://lake/t/data", 1))
		for _, out := range c.Outputs {
			type row struct {
				Key int64 `parquet:"key"`
				ID  int64 `parquet:"id"` // the name of key after a rename
			}
			for _, r := range succeeded(parquet.Read[row](bytes.NewReader(l.store.files[out.Path]), out.Size)) {
				l.keys[out.Path] = append(l.keys[out.Path], r.Key+r.ID)
			}
		}
		for _, out := range c.Deletes {
			l.positions[fmt.Sprint(out.Path, " ", out.ContentOffset)] = l.readPositions(&out)
		}
		done = append(done, c)
	}
	return done
}

func (l *lake) readPositions(out *rows.DeleteOutput) (all []position) {
	body := l.store.files[out.Path]
	if out.ContentSize < 0 {
		type row struct {
			Path string `parquet:"file_path"`
			Row  int64  `parquet:"pos"`
		}
		for _, r := range succeeded(parquet.Read[row](bytes.NewReader(body), out.Size)) {
			all = append(all, position{r.Path, int(r.Row)})
		}
		return all
	}
	bitmap := new(rows.Positions)
	noError(bitmap.UnmarshalBinary(body[out.ContentOffset+20 : out.ContentOffset+out.ContentSize-4]))
	for _, row := range bitmap.ToArray() {
		all = append(all, position{out.DataPath, int(row)})
	}
	return all
}

// commitKeepingRows commits a compaction, and checks the rows and the summary.
func (l *lake) commitKeepingRows(c *rewrite.Change) {
	l.t.Helper()
	if c == nil {
		return
	}
	before := l.rows()
	l.commit(c.Snapshot)
	if after := l.rows(); !slices.Equal(after, before) {
		l.t.Fatalf("the rows %v became %v", before, after)
	}
	want := map[string]int64{"total-records": 0, "total-position-deletes": 0, "total-equality-deletes": 0, "total-data-files": 0, "total-delete-files": 0}
	for _, f := range l.files() {
		want[[]string{"total-records", "total-position-deletes", "total-equality-deletes"}[f.Content]] += f.Records
		want[[]string{"total-data-files", "total-delete-files", "total-delete-files"}[f.Content]]++
		if f.ContentSize >= 0 {
			f.Size = f.ContentSize
		}
		want["total-files-size"] += f.Size
	}
	for name, n := range want {
		if got := l.summary()[name]; got != strconv.FormatInt(n, 10) {
			l.t.Errorf("%s is %q, want %d", name, got, n)
		}
	}
}
