package rewrite_test

import (
	"slices"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/long"
)

func TestPlanChoosesFiles(t *testing.T) {
	t.Parallel()
	large := func(l *lake) file {
		f := l.data(0, 10)
		f.Size = 64 << 20
		return f
	}
	costly := func(l *lake, count int) (files []file) {
		for range count {
			f := l.data(0, 101)
			f.Size, files = 8<<20, append(files, f)
		}
		return files
	}
	for name, c := range map[string]struct {
		write func(*lake)
		want  []int64 // files by group
	}{
		"four small files":   {func(l *lake) { l.appendFiles(0, 4) }, nil},
		"five small files":   {func(l *lake) { l.appendFiles(0, 5) }, []int64{5}},
		"a large one":        {func(l *lake) { l.write([]file{large(l)}); l.appendFiles(0, 4) }, nil},
		"a smaller target":   {func(l *lake) { l.appendFiles(0, 5); l.set("write.target-file-size-bytes", "400") }, nil},
		"most of the rows":   {func(l *lake) { l.write([]file{l.data(0, 51)}); l.appendFiles(0, 5) }, []int64{5}},
		"half of the rows":   {func(l *lake) { l.write([]file{l.data(0, 50)}); l.appendFiles(0, 5) }, []int64{6}},
		"four costly files":  {func(l *lake) { l.write(costly(l, 4)); l.appendFiles(0, 5) }, []int64{5}},
		"five costly files":  {func(l *lake) { l.write(costly(l, 5)); l.appendFiles(0, 5) }, []int64{10}},
		"half a costly file": {func(l *lake) { l.write(costly(l, 4)); l.appendFiles(0, 6) }, []int64{10}},
		"partitions, specs":  {func(l *lake) { l.appendFiles(0, 5); l.appendFiles(1, 4); l.appendFiles(unpartitioned, 6) }, []int64{5, 6}},
		"a fifth is deleted": {func(l *lake) { f := large(l); l.write([]file{f, l.vector("a", f, 2)}) }, nil},
		"30 % are deleted":   {func(l *lake) { f := large(l); l.write([]file{f, l.vector("a", f, 3), large(l)}) }, []int64{1}},
		"few equal rows": {func(l *lake) {
			f := l.data(0, 10)
			l.write([]file{f})
			l.write([]file{l.equalityDeletes(0, -1, -2, l.keys[f.Path][0])})
		}, nil},
		"many equal rows": {func(l *lake) {
			f := l.data(0, 10)
			l.write([]file{f, l.data(0, 100)})
			l.write([]file{l.equalityDeletes(0, l.keys[f.Path][:3]...)})
		}, []int64{1}},
		"more than 4 GiB": {func(l *lake) {
			l.set("write.target-file-size-bytes", "4294967296")
			for range 25 {
				f := l.data(0, 10)
				f.Size = 256 << 20
				l.write([]file{f})
			}
		}, []int64{16, 9}},
	} {
		l := newLake(t, 3)
		c.write(l)
		var got []int64
		for _, g := range succeeded(l.plan()) {
			if !g.KeepsFiles {
				got = append(got, g.Before.Files)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: groups of %v files, want %v", name, got, c.want)
		}
	}
}

// With a compaction after each append, a row is rewritten a few times only.
func TestStreamIsNotRewrittenAllDay(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	const appends = 100
	l, rewritten := newLake(t, 2), int64(0)
	for range appends {
		l.write([]file{l.data(0, 1)})
		if done := l.compact(); done != nil {
			rewritten += done[0].Outputs[0].Records
			l.commit(succeeded(l.replace(done)).Snapshot)
		}
	}
	if rewritten > 4*appends || len(l.files()) > 12 {
		t.Errorf("%d rows were rewritten, and %d files remain", rewritten, len(l.files()))
	}
}

func TestPlanRefusals(t *testing.T) {
	t.Parallel()
	for reason, spoil := range map[string]func(*lake, []file){
		"sort order": func(l *lake, _ []file) {
			l.update(`{"action":"add-sort-order","sort-order":{"order-id":1,"fields":[{"source-id":1,"transform":"zorder","direction":"asc","null-order":"nulls-first"}]}},
				{"action":"set-default-sort-order","sort-order-id":-1}`)
		},
		"only Parquet": func(l *lake, _ []file) { l.set("write.format.default", "orc") },
		"the format orc": func(l *lake, _ []file) {
			f := l.data(0, 10)
			f.Format = "ORC"
			l.write([]file{f})
		},
		"the format avro": func(l *lake, files []file) {
			f := l.positionDeletes(0, files[0])
			f.Format = "AVRO"
			l.write([]file{f})
		},
		"more than once": func(l *lake, files []file) {
			again := l.data(1, 10) // in a partition that is not compacted
			again.Path = files[0].Path
			l.write([]file{again})
		},
	} {
		l := newLake(t, 2)
		spoil(l, l.appendFiles(0, 5))
		_, err := l.plan()
		wantRefusal(t, err, reason)
	}
}

func TestPlanLeavesOutFileWithRefusedFooter(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	l.appendFiles(0, 5)
	f := l.newFile(0, 0, 10)
	l.store.files[f.Path] = make([]byte, f.Size)
	l.write([]file{f})
	groups, err := l.plan()
	wantRefusal(t, err, f.Path)
	if len(groups) != 1 || groups[0].Before.Files != 5 {
		t.Errorf("the groups are %+v", groups)
	}
}

// Old writers put times before 1970 into the wrong partition. Scans compensate for this only in files of format version 1, so those
// files must not be rewritten.
func TestPlanKeepsOldPartitionsBefore1970(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	l.update(`{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"key","required":true,"type":"long"},
		{"id":2,"name":"part","required":false,"type":"int"},{"id":3,"name":"at","required":false,"type":"timestamp"}]}},
		{"action":"set-current-schema","schema-id":-1},
		{"action":"add-spec","spec":{"spec-id":2,"fields":[{"source-id":3,"field-id":1001,"name":"day","transform":"day"}]}}`)
	for _, day := range []int{-400, 0, 1} {
		for range 5 {
			f := l.data(day, 10)
			f.spec, f.SequenceNumber = 2, 0
			l.write([]file{f})
		}
	}
	// The plan must return the refusal together with the other groups, because a busy table always has other groups.
	groups, err := l.plan()
	wantRefusal(t, err, "before 1970")
	if len(groups) != 1 || string(groups[0].Inputs[0].File.Partition) != `["1970-01-02"]` {
		t.Errorf("the groups are %+v", groups)
	}
}
