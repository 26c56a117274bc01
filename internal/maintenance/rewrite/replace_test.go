package rewrite_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// A compaction can commit after concurrent appends and equality deletes. The new file has the sequence number of the
// snapshot that was read, so the deletes apply to it. The summary inherits no fields from another writer.
func TestReplaceFollowsAppendsAndEqualityDeletes(t *testing.T) {
	t.Parallel()
	l := newLake(t, 3)
	files := l.appendFiles(0, 5)
	read, done := l.main(), l.compact()
	done[0].Outputs[0].SortOrderID, done[0].Outputs[0].Size, done[0].Outputs[0].SplitOffsets = 3, 1050, nil
	var size int64
	for _, f := range files {
		size += f.Size
	}
	done[0].Outputs[0].Stats = []scan.Stats{{FieldID: 2, Size: 9, Values: 50, Nulls: 0, NaNs: -1, Lower: []byte{}}}
	l.appendFiles(0, 1)
	l.write([]file{l.equalityDeletes(0, l.keys[files[2].Path][3])})
	_, nextRowID := l.table.Numbers()
	c := piped(succeeded(l.replace(done)))
	l.commitKeepingRows(c)
	got := l.files()[slices.IndexFunc(l.files(), func(f file) bool { return f.Path == done[0].Paths[0] })]
	want := l.newFile(0, 0, 50)
	want.Path, want.Status, want.SortOrderID, want.FirstRowID = done[0].Paths[0], manifest.FileExisting, 3, nextRowID
	want.SnapshotID, want.SequenceNumber, want.FileSequenceNumber = l.main().ID, read.SequenceNumber, l.main().SequenceNumber
	want.Counts = [4][]manifest.Pair[int64]{{{ID: 2, Value: 9}}, {{ID: 2, Value: 50}}, {{ID: 2, Value: 0}}}
	want.Bounds[0] = []manifest.Pair[string]{{ID: 2}}
	if !reflect.DeepEqual(got, want) || len(l.rows()) != 59 || c.Before != (rewrite.Count{Files: 5, Bytes: size}) || c.After != (rewrite.Count{Files: 1, Bytes: 1050}) {
		t.Errorf("the change %+v has the file %+v, want %+v", c, got.Record, want.Record)
	}
	for name, want := range map[string]string{
		"operation": "replace", "floeberg.maintenance": "compact", "flink.job-id": "", "added-data-files": "1", "deleted-data-files": "5",
		"added-records": "50", "deleted-records": "50", "added-files-size": "1050", "removed-files-size": fmt.Sprint(size), "removed-delete-files": "",
	} {
		if got := l.summary()[name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	// When engines expire snapshots, they use the manifest entries of removed files to find the files to delete.
	removed := 0
	for e, err := range manifest.ReadEntries(bytes.NewReader(l.store.files[c.Written[0]])) {
		if succeeded(e, err).Removed {
			removed++
		}
	}
	if removed != 5 {
		t.Errorf("the manifest records %d removed files", removed)
	}
}

func TestReplaceConflicts(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(l *lake, files []file, deletes file){
		"file removed":        func(l *lake, files []file, _ file) { l.write(nil, files[0]) },
		"file added twice":    func(l *lake, files []file, _ file) { l.write(files[:1]) },
		"file added again":    func(l *lake, files []file, _ file) { l.write(nil, files[0]); l.write(files[:1]) },
		"position deletes":    func(l *lake, files []file, _ file) { l.write([]file{l.positionDeletes(0, files[0])}) },
		"partition's deletes": func(l *lake, files []file, _ file) { l.write([]file{l.positionDeletes(0, files[:2]...)}) },
		"deletes removed":     func(l *lake, _ []file, deletes file) { l.write(nil, deletes) },
		"old equality deletes": func(l *lake, files []file, _ file) {
			f := l.equalityDeletes(0, l.keys[files[0].Path][0])
			f.SequenceNumber = 3
			l.write([]file{f})
		},
		"row ids assigned": func(l *lake, _ []file, _ file) {
			l.update(`{"action":"upgrade-format-version","format-version":3}`)
			l.appendFiles(2, 1)
		},
		"column added": func(l *lake, _ []file, _ file) {
			l.update(`{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"key","required":true,"type":"long"},
				{"id":2,"name":"part","required":false,"type":"int"},{"id":3,"name":"more","required":false,"type":"int"}]}},
				{"action":"set-current-schema","schema-id":-1}`)
		},
		"rollback":     func(l *lake, _ []file, _ file) { s := l.main(); l.moveMain(s.Parent()) },
		"main removed": func(l *lake, _ []file, _ file) { l.update(`{"action":"remove-snapshot-ref","ref-name":"main"}`) },
	} {
		l := newLake(t, 2)
		files := l.appendFiles(0, 5)
		deletes := l.positionDeletes(1, files[4])
		l.write([]file{deletes})
		l.appendFiles(1, 1)
		done := l.compact()
		meanwhile(l, files, deletes)
		stored := len(l.store.files)
		if c, err := l.replace(done); !errors.Is(err, rewrite.ErrConflict) || len(l.store.files) != stored {
			t.Errorf("%s: got %+v, %v", name, c, err)
		}
	}
}

// A new deletion vector invalidates only the compaction group that contains the vector's data file. This holds even if the vector shares its
// Puffin file with other vectors.
func TestConflictNamesVoidGroups(t *testing.T) {
	t.Parallel()
	l := newLake(t, 3)
	l.appendFiles(0, 5)
	target := l.appendFiles(1, 5)[0]
	old := l.vector("same", target, 1)
	l.write([]file{old})
	done := l.compact()
	l.write([]file{l.vector("same", target, 2)}, old)
	_, err := l.replace(done)
	if conflict, ok := errors.AsType[*rewrite.ConflictError](err); !ok || !slices.Equal(conflict.Void, []int{1}) {
		t.Fatalf("got %v", err)
	}
	l.commitKeepingRows(succeeded(l.replace(done[:1])))
}

// A retry after an unknown outcome overwrites nothing. If the first commit has succeeded, the retry must not report a
// conflict, because the caller would then delete the new files.
func TestReplaceAfterUnknownOutcome(t *testing.T) {
	t.Parallel()
	for _, version := range []int{1, 2} {
		l := newLake(t, version)
		l.appendFiles(0, 5)
		read, done := l.main(), l.compact()
		first := succeeded(l.replace(done))
		succeeded(l.replace(done))
		l.commitKeepingRows(first)
		for _, later := range []func(){func() {}, func() { l.write(nil, l.files()[0]) }, func() { l.moveMain(read.Parent()) }} {
			later()
			if _, err := l.replace(done); !errors.Is(err, rewrite.ErrCommitted) || errors.Is(err, rewrite.ErrConflict) {
				t.Errorf("version %d: got %v", version, err)
			}
		}
	}
}

// A delete file stays as long as it can apply to a remaining data file.
func TestReplaceDropsDeleteFiles(t *testing.T) {
	t.Parallel()
	l := newLake(t, 3)
	large, elsewhere := l.data(0, 100), l.data(1, 100)
	small, alone := l.appendFiles(0, 5), l.appendFiles(2, 5)
	onlyOlder := l.equalityDeletes(0, l.keys[small[0].Path][5], l.keys[large.Path][5])
	l.write([]file{large, onlyOlder})
	l.write([]file{elsewhere})
	kept := []file{
		l.positionDeletes(7, small[1], large), l.vector("shared", elsewhere, 1), l.equalityDeletes(0, l.keys[large.Path][6]),
		l.equalityDeletes(unpartitioned, l.keys[alone[0].Path][6], l.keys[elsewhere.Path][6]),
	}
	dropped := []file{
		l.positionDeletes(7, alone[1], alone[2]), l.vector("shared", small[3], 1), l.positionDeletes(7, small[2]),
		l.equalityDeletes(2, l.keys[alone[0].Path][8], l.keys[small[0].Path][8]),
	}
	l.write(slices.Concat(kept, dropped))
	l.commitKeepingRows(succeeded(l.replace(l.compact())))
	for i, f := range slices.Concat(kept, dropped, []file{onlyOlder}) {
		if l.has(f) != (i < len(kept)) {
			t.Errorf("delete file %d: is in the table: %t", i, l.has(f))
		}
	}
	if s := l.summary(); s["removed-delete-files"] != "5" || s["removed-dvs"] != "1" || s["removed-position-deletes"] != "4" || s["removed-equality-deletes"] != "4" {
		t.Errorf("the summary is %v", s)
	}
}

func TestReplaceCountsRows(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	l.appendFiles(0, 5)
	done := l.compact()
	done[0].Outputs[0].Records--
	for deleted := range int64(2) { // The group has no delete files.
		done[0].RowsDeleted = deleted
		_, err := l.replace(done)
		wantRefusal(t, err, "count 50 rows")
	}
}

// change commits a randomly generated change, as a writer would.
func (l *lake) change(draw *rand.Rand) {
	live := l.files()
	data := slices.DeleteFunc(slices.Clone(live), func(f file) bool { return f.Content != 0 })
	if len(data) == 0 || draw.IntN(3) > 0 {
		l.write([]file{l.data(draw.IntN(3)-1, 4+draw.IntN(8)), l.data(draw.IntN(3)-1, 4)})
		return
	}
	f, other := data[draw.IntN(len(data))], data[draw.IntN(len(data))]
	vectors := slices.DeleteFunc(live, func(d file) bool { return d.ReferencedFile != f.Path })
	switch keys := l.keys[f.Path]; draw.IntN(7) {
	case 0:
		l.write(nil, append(vectors, f)...)
	case 1:
		l.commitIfAny(succeeded(l.merge()))
	case 2, 3:
		l.write([]file{l.equalityDeletes(draw.IntN(3)-1, keys[draw.IntN(len(keys))], l.keys[other.Path][0]), l.data(f.part(), 4)})
	case 4:
		if s := l.main(); s.ParentID != nil {
			l.moveMain(s.Parent())
		}
	default:
		switch {
		case l.table.FormatVersion() > 2:
			l.write([]file{l.vector(fmt.Sprint(draw.IntN(2)), f, 1+draw.IntN(len(keys)))}, vectors...)
		case other.part() == f.part():
			l.write([]file{l.positionDeletes(draw.IntN(4), f, other)})
		default:
			l.write([]file{l.positionDeletes(draw.IntN(len(keys)), f)})
		}
	}
}

func (l *lake) commitIfAny(c *rewrite.Change) {
	if c != nil {
		l.commit(c.Snapshot)
	}
}

// Between a compaction's plan and its commit, the test commits random changes and another compaction. No compaction may change the table's rows.
func TestCompactionKeepsRows(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	var commits, conflicts int
	for seed := range uint64(8) {
		draw, l := rand.New(rand.NewPCG(seed, 0)), newLake(t, 2+int(seed%2))
		var pending [][]*rewrite.Compacted
		for range 60 {
			l.change(draw)
			if draw.IntN(4) == 0 {
				pending = append(pending, l.compact(), l.mergeDeletes())
			}
			if len(pending) == 0 || draw.IntN(3) == 0 {
				continue
			}
			done := pending[0]
			if pending = pending[1:]; done == nil {
				continue
			}
			if c, err := l.replace(done); errors.Is(err, rewrite.ErrConflict) {
				conflicts++
			} else {
				l.commitKeepingRows(succeeded(c, err))
				commits++
			}
		}
	}
	if t.Logf("%d commits, %d conflicts", commits, conflicts); commits < 25 || conflicts < 10 {
		t.Error("the draws test too little")
	}
}

// Two deletion vectors share a Puffin file. The first vector belongs to a partition spec with a dropped column, and PyIceberg finds it only
// while reading the file for the second vector. So compaction must not remove the second vector.
func TestVectorsOfARefusedSpecStopAllCompaction(t *testing.T) {
	t.Parallel()
	l := newLake(t, 3)
	small, other := l.appendFiles(unpartitioned, 5), l.appendFiles(0, 1)
	byJava := l.vector("shared", other[0], 1)
	byJava.Partition[0].Valid = false
	l.write([]file{l.vector("shared", small[0], 1), byJava})
	done := l.compact()
	l.dropPart()
	groups, err := l.plan()
	if len(groups) > 0 || !errors.Is(err, rewrite.ErrUnsafe) {
		t.Errorf("the plan has %d groups and the error %v", len(groups), err)
	}
	wantRefusal(t, err, "was dropped")
	done[0].Group.Basis = l.table.RewriteBasis()
	_, err = l.replace(done)
	wantRefusal(t, err, "was dropped")
}

func TestSpecWithADroppedColumn(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	l.appendFiles(3, 5)
	l.write([]file{l.positionDeletes(1, l.appendFiles(4, 5)...)})
	l.dropPart()
	clear(l.layouts)
	l.commit(succeeded(l.merge()).Snapshot)
	l.commitKeepingRows(succeeded(l.replace(l.compact())))
	if files := l.files(); len(files) != 2 || files[0].part()+files[1].part() != 3+4 {
		t.Errorf("the files are %v", files)
	}
}

func TestEqualityDeletesKeepASpecWithADroppedColumn(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	l.appendFiles(3, 5)
	l.write([]file{l.equalityDeletes(4, 1)})
	l.dropPart()
	_, err := l.plan()
	wantRefusal(t, err, "was dropped")
}
