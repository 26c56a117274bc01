package rewrite_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

func (l *lake) deleteFiles() []file {
	return slices.DeleteFunc(l.files(), func(f file) bool { return f.Content == 0 })
}

// A streaming writer's large data file is not rewritten. It gets one delete file, which each run replaces.
func TestEqualityDeletesBecomePositions(t *testing.T) {
	t.Parallel()
	for version, format := range map[int]string{2: "PARQUET", 3: "PUFFIN"} {
		l := newLake(t, version)
		large, untouched := l.data(0, 1000), l.data(1, 100)
		l.write([]file{large, untouched})
		for run := range 3 {
			for checkpoint := range 6 {
				key := l.keys[large.Path][run*6+checkpoint]
				l.write([]file{l.data(0, 1), l.equalityDeletes(0, key, key+1), l.equalityDeletes(unpartitioned, -1)})
			}
			read := l.main()
			noError(l.maintain())
			deletes := l.deleteFiles()
			if len(deletes) != 1 || !l.has(large) {
				t.Fatalf("version %d, run %d: %d delete files", version, run, len(deletes))
			}
			if d := deletes[0]; d.Content != 1 || d.Format != format || d.ReferencedFile != large.Path || d.part() != 0 || d.Records != int64(run*6+7) || d.SequenceNumber != read.SequenceNumber {
				t.Errorf("version %d, run %d: the deletes are %+v", version, run, d.Record)
			}
			// If the operation were replace, Java's compaction would not notice that the equality deletes are gone.
			if s := l.summary(); s["operation"] != "overwrite" || s["floeberg.maintenance"] != "deletes" || s["added-delete-files"] != "1" || s["added-data-files"] != "" {
				t.Errorf("the summary is %v", s)
			}
		}
		if groups := succeeded(l.plan()); len(groups) > 0 {
			t.Errorf("version %d: the next plan has %d groups", version, len(groups))
		}
	}
}

func TestManyDeleteFilesAreMerged(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	busy, sharing, calm := l.data(0, 100), l.data(0, 100), l.data(0, 100)
	own := l.positionDeletes(0, calm)
	l.write([]file{busy, sharing, calm, own, l.positionDeletes(0, busy, sharing)})
	for row := 1; row < 5; row++ {
		if groups := succeeded(l.plan()); len(groups) > 0 {
			t.Fatalf("%d delete files are merged", row)
		}
		l.write([]file{l.positionDeletes(row, busy)})
	}
	noError(l.maintain())
	if len(l.deleteFiles()) != 3 || !l.has(own) || l.summary()["operation"] != "replace" {
		t.Errorf("%d delete files are left by %v", len(l.deleteFiles()), l.summary())
	}
}

// Shared delete files stay in the table if one of their data files can't be read. The next run must not merge these delete files again.
func TestMergedDeletesAreNotMergedAgain(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	parquet, orc := l.data(0, 100), l.data(0, 100)
	orc.Format = "ORC"
	l.write([]file{parquet, orc})
	for row := range 5 {
		l.write([]file{l.positionDeletes(row, parquet, orc)})
	}
	wantRefusal(t, l.maintain(), "the format orc")
	merged := l.main()
	if wantRefusal(t, l.maintain(), "the format orc"); l.main().ID != merged.ID || len(l.deleteFiles()) != 6 {
		t.Errorf("the second run has committed, or %d delete files are left", len(l.deleteFiles()))
	}
}

func TestDeleteFilesWithoutDataFileAreRemoved(t *testing.T) {
	t.Parallel()
	l := newLake(t, 3)
	gone, stays := l.data(0, 100), l.data(1, 100)
	needed := l.vector("shared", stays, 1)
	l.write([]file{gone, stays})
	l.write([]file{l.vector("shared", gone, 1), needed, l.equalityDeletes(0, l.keys[stays.Path][5])})
	l.write(nil, gone)
	if noError(l.maintain()); len(l.deleteFiles()) != 1 || !l.has(needed) {
		t.Errorf("%d delete files are left", len(l.deleteFiles()))
	}
}

func TestCommitsDuringAMergeOfDeletes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		meanwhile func(l *lake, large, deletes file)
		want      error
	}{
		"a checkpoint": {func(l *lake, large, _ file) { l.write([]file{l.equalityDeletes(0, l.keys[large.Path][9])}) }, nil},
		"an old file is back": {func(l *lake, large, _ file) {
			f := l.data(0, 1)
			f.SequenceNumber, l.keys[f.Path] = 1, l.keys[large.Path][:1]
			l.write([]file{f})
		}, nil},
		"another vector":      {func(l *lake, large, _ file) { l.write([]file{l.vector("a", large, 3)}) }, rewrite.ErrConflict},
		"the file is removed": {func(l *lake, large, _ file) { l.write(nil, large) }, rewrite.ErrConflict},
		"deletes are removed": {func(l *lake, _, deletes file) { l.write(nil, deletes) }, rewrite.ErrConflict},
		"another merge":       {func(l *lake, _, _ file) { noError(l.maintain()) }, rewrite.ErrConflict},
	} {
		l := newLake(t, 3)
		large := l.data(0, 100)
		deletes := l.equalityDeletes(0, l.keys[large.Path][0])
		l.write([]file{large})
		l.write([]file{deletes})
		done := l.mergeDeletes()
		c.meanwhile(l, large, deletes)
		change, err := l.replace(done)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v", name, err)
		}
		if err != nil {
			continue
		}
		l.commitKeepingRows(change)
		if _, err := l.replace(done); !errors.Is(err, rewrite.ErrCommitted) {
			t.Errorf("%s: a repetition gets %v", name, err)
		}
	}
}

// The first commit after an upgrade to format version 3 gives the data files row ids, which must not affect their deletes. A
// deletion vector replaces the position deletes.
func TestDeletesAreMergedAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	large := l.data(0, 1000)
	l.write([]file{large, l.positionDeletes(7, large)})
	l.appendFiles(0, 5)
	l.write([]file{l.equalityDeletes(0, l.keys[large.Path][0])})
	l.update(`{"action":"upgrade-format-version","format-version":3}`)
	noError(l.maintain())
	if deletes := l.deleteFiles(); len(deletes) != 1 || deletes[0].Format != "PUFFIN" || deletes[0].Records != 2 {
		t.Errorf("the delete files are %v", deletes)
	}
}

// When maintenance writes a deletion vector, it must convert all position deletes of the partition to vectors. If a shared position delete
// file stayed, Spark's rewrite_position_delete_files would turn that file into a second vector for the same data file.
func TestAVectorEndsThePositionDeletesOfItsPartition(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	changed, second, third := l.data(0, 100), l.data(0, 100), l.data(0, 100)
	l.write([]file{changed, second, third, l.positionDeletes(1, changed, second), l.positionDeletes(2, second, third)})
	l.write([]file{l.equalityDeletes(0, l.keys[changed.Path][0])})
	l.update(`{"action":"upgrade-format-version","format-version":3}`)
	noError(l.maintain())
	if deletes := l.deleteFiles(); len(deletes) != 3 || slices.ContainsFunc(deletes, func(d file) bool { return d.Format != "PUFFIN" }) {
		t.Errorf("the delete files are %v", deletes)
	}
}

// If the deletion vectors of one Puffin file are listed in several manifests, each vector must move to a separate file. Otherwise DuckDB's
// result would depend on the order of those manifests.
func TestVectorsInSeveralManifestsGetOwnFiles(t *testing.T) {
	t.Parallel()
	l := newLake(t, 3)
	old, a, b, c := l.data(unpartitioned, 100), l.data(0, 100), l.data(1, 100), l.data(2, 100)
	scattered, together := []file{l.vector("two specs", old, 1), l.vector("two specs", a, 2)}, []file{l.vector("one spec", b, 3), l.vector("one spec", c, 4)}
	l.write(slices.Concat([]file{old, a, b, c}, scattered, together))
	noError(l.maintain())
	if l.has(scattered[0]) || l.has(scattered[1]) || !l.has(together[0]) || !l.has(together[1]) || len(succeeded(l.plan())) > 0 {
		t.Errorf("the delete files are %v", l.deleteFiles())
	}
}
