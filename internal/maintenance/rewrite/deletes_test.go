package rewrite_test

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

func (f file) setBounds(id int64, lower, upper string) {
	f.Bounds = [2][]manifest.Pair[string]{{{ID: id, Value: lower}}, {{ID: id, Value: upper}}}
}

// claimKeys sets the bounds of the key column in a file's statistics.
func (f file) claimKeys(lower, upper int64) {
	f.setBounds(1, string(binary.LittleEndian.AppendUint64(nil, uint64(lower))), string(binary.LittleEndian.AppendUint64(nil, uint64(upper))))
	f.Counts[manifest.NullCount] = []manifest.Pair[int64]{{ID: 1}}
}

// withKeys sets correct statistics on a data file or an equality delete file.
func (l *lake) withKeys(f file) file {
	f.claimKeys(slices.Min(l.keys[f.Path]), slices.Max(l.keys[f.Path]))
	return f
}

func (l *lake) checkForEngine() error {
	return rewrite.CheckForEngine(l.t.Context(), l.store, l.table, false)
}

// DuckDB applies position deletes by the data file paths in their rows, regardless of their manifest entry.
func TestPositionDeletesApplyByTheirPaths(t *testing.T) {
	t.Parallel()
	const pathColumn = 2147483546
	for name, mislead := range map[string]func(l *lake, deletes *file){
		"other spec":      func(_ *lake, d *file) { d.spec, d.Partition = 0, nil },
		"other partition": func(l *lake, d *file) { d.Partition = l.data(1, 1).Partition },
		"other reference": func(_ *lake, d *file) { d.ReferencedFile = "s3://lake/t/data/gone" },
		"equal bounds":    func(_ *lake, d *file) { d.setBounds(pathColumn, "s3://lake/t/data/0", "s3://lake/t/data/0") },
		"narrow bounds":   func(_ *lake, d *file) { d.setBounds(pathColumn, "s3://lake/t/data/a", "s3://lake/t/data/b") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t, 2)
			small, large := l.appendFiles(0, 5), l.data(0, 100)
			large.Size = 1 << 30
			l.write([]file{large, l.positionDeletes(0, small[0], large)})
			if err := l.checkForEngine(); err != nil {
				t.Fatal(err)
			}
			stale := l.compact()
			applied, shared := l.positionDeletes(1, small[1], small[2]), l.positionDeletes(2, small[3], large)
			mislead(l, &applied)
			mislead(l, &shared)
			l.write([]file{applied, shared})
			if _, err := l.replace(stale); !errors.Is(err, rewrite.ErrConflict) {
				t.Errorf("the plan from before the deletes gets %v", err)
			}
			if err := l.checkForEngine(); !errors.Is(err, rewrite.ErrUnsafe) {
				t.Errorf("the check for an engine returns %v", err)
			}
			l.commitKeepingRows(succeeded(l.replace(l.compact())))
			if l.has(applied) || !l.has(shared) {
				t.Errorf("the table has the applied deletes: %t; those of the large file: %t", l.has(applied), l.has(shared))
			}
		})
	}
}

// If compaction can't determine which rows of a data file are deleted, it skips that file. Newer files are still compacted.
func TestPositionDeletesInDoubtKeepFiles(t *testing.T) {
	t.Parallel()
	for reason, spoil := range map[string]func(l *lake, old []file) (deletes file, kept int64){
		"can't be read": func(l *lake, _ []file) (file, int64) {
			d := l.positionDeletes(0, l.data(1, 1))
			clear(l.store.files[d.Path])
			return d, 5
		},
		"which is newer": func(l *lake, old []file) (file, int64) {
			d := l.positionDeletes(0, old[4])
			d.SequenceNumber = 4
			return d, 1
		},
	} {
		l := newLake(t, 2)
		old := l.appendFiles(0, 5)
		stale := l.compact()
		deletes, kept := spoil(l, old)
		l.write([]file{deletes})
		if _, err := l.replace(stale); !errors.Is(err, rewrite.ErrConflict) {
			t.Errorf("%s: the plan from before the deletes gets %v", reason, err)
		}
		l.appendFiles(0, 5)
		wantRefusal(t, l.checkForEngine(), reason)
		groups, err := l.plan()
		wantRefusal(t, err, reason)
		if len(groups) != 1 || groups[0].Before.Files != 10-kept {
			t.Fatalf("%s: the groups are %+v", reason, groups)
		}
		if l.commitKeepingRows(succeeded(l.replace(l.rewritten(groups)))); !l.has(deletes) {
			t.Errorf("%s: the delete file is gone", reason)
		}
	}
}

// Equality deletes apply to a data file regardless of statistics. The table is handed to an engine only if the
// statistics are correct.
func TestEqualityDeletesApplyWhateverTheBounds(t *testing.T) {
	t.Parallel()
	for name, mislead := range map[string]func(data, deletes file, key int64){
		"true bounds":       nil,
		"bound of the data": func(data, _ file, key int64) { data.claimKeys(key-data.Records+1, key-1) },
		"bounds of deletes": func(_, deletes file, _ int64) { deletes.claimKeys(-2, -1) },
		"nulls among values": func(data, _ file, _ int64) {
			all := []manifest.Pair[int64]{{ID: 1, Value: data.Records}}
			data.Counts[manifest.NullCount], data.Counts[manifest.ValueCount] = all, all
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t, 2)
			var files []file
			for range 5 {
				files = append(files, l.withKeys(l.data(0, 10)))
			}
			// This file has most of the rows, so it is not rewritten.
			files = append(files, l.withKeys(l.data(0, 100)))
			deletesOf := func(data file) file {
				key := slices.Max(l.keys[data.Path])
				deletes := l.withKeys(l.equalityDeletes(0, key))
				if mislead != nil {
					mislead(data, deletes, key)
				}
				return deletes
			}
			applied, needed, later := deletesOf(files[0]), deletesOf(files[5]), deletesOf(files[1])
			l.write(files)
			l.write([]file{applied, needed})
			if err := l.checkForEngine(); (err == nil) != (mislead == nil) {
				t.Errorf("the check for an engine returns %v", err)
			}
			done := l.compact()
			l.write([]file{later})
			l.commitKeepingRows(succeeded(l.replace(done)))
			noError(l.maintain())
			if l.has(applied) || l.has(needed) || l.has(later) || len(l.rows()) != 147 {
				t.Errorf("the table has %d rows; of the delete files: %t, %t, %t", len(l.rows()), l.has(applied), l.has(needed), l.has(later))
			}
		})
	}
}

func TestEqualityDeletesStayForUnreadableFile(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	small, large := l.appendFiles(0, 5), l.data(0, 100)
	large.Format, large.Size = "ORC", 1<<30
	large.claimKeys(-2, -1)
	l.write([]file{large})
	deletes := l.withKeys(l.equalityDeletes(0, l.keys[small[0].Path][0], l.keys[large.Path][0]))
	l.write([]file{deletes})
	if wantRefusal(t, l.maintain(), "the format orc"); !l.has(deletes) || l.has(small[0]) {
		t.Error("the delete file is gone, or the other files are not compacted")
	}
}

// Replace does not reread the delete files that the plan has already read.
func TestReplaceTakesTheDeleteTargetsOfThePlan(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	deletes := l.positionDeletes(0, l.appendFiles(0, 5)...)
	l.write([]file{deletes})
	done := l.rewritten(succeeded(l.plan()))
	delete(l.store.files, deletes.Path)
	l.commitKeepingRows(succeeded(rewrite.Replace(t.Context(), l.store, l.table, done, folder)))
}
