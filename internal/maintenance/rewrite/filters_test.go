package rewrite_test

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// stored returns real files of one row. They store the column key as an int, and part as null: the planner reads that only in the null partition.
func (l *lake) stored(count, part int, key int32) (files []file) {
	body := succeeded(os.ReadFile(fmt.Sprintf("testdata/key-%d.parquet", key)))
	for range count {
		f := l.data(part, 1)
		l.store.files[f.Path], f.Size = body, int64(len(body))
		files = append(files, f)
	}
	return files
}

func (l *lake) storedNulls(count int, counts ...manifest.Pair[int64]) []file {
	files := l.stored(count, unpartitioned, 1)
	for i, f := range files {
		files[i].spec = 1
		f.Partition, f.Counts[manifest.ValueCount], f.Counts[manifest.NullCount] = []manifest.PartitionValue{{}}, counts, counts
	}
	return files
}

func TestPlanKeepsFilesThatFiltersWouldNotice(t *testing.T) {
	t.Parallel()
	const maxInt = 1<<31 - 1
	for name, c := range map[string]struct {
		files   func(*lake) []file
		planned int64
		want    error
	}{
		"none":             {func(l *lake) []file { return l.stored(1, 0, 1) }, 6, nil},
		"100 in a group":   {func(l *lake) []file { return l.stored(100, 0, maxInt) }, 5, rewrite.ErrFilterChange},
		"101 in a group":   {func(l *lake) []file { return l.stored(101, 0, maxInt) }, 0, rewrite.ErrFilterChange},
		"101 in another":   {func(l *lake) []file { return l.stored(101, 1, maxInt) }, 5, rewrite.ErrFilterChange},
		"null, alone":      {func(l *lake) []file { return l.storedNulls(5) }, 10, nil},
		"null, with other": {func(l *lake) []file { return append(l.storedNulls(5), l.stored(1, 0, 1)...) }, 6, rewrite.ErrFilterChange},
		"null, with counts": {func(l *lake) []file {
			return append(l.storedNulls(5, manifest.Pair[int64]{ID: 2, Value: 1}), l.stored(1, 0, 1)...)
		}, 11, nil},
		"null in another partition": {func(l *lake) []file {
			files := l.stored(1, 0, 1)
			files[0].Counts[manifest.NullCount] = []manifest.Pair[int64]{{ID: 2, Value: 1}}
			return files
		}, 5, rewrite.ErrFilterChange},
		"overflow of truncate": {func(l *lake) []file {
			l.update(`{"action":"add-spec","spec":{"spec-id":2,"fields":[{"source-id":2,"field-id":1001,"name":"tens","transform":"truncate[10]"}]}}`)
			files := append(l.stored(6, -10, 1), l.stored(5, maxInt-1, 1)...)
			for i := range files {
				files[i].spec = 2
			}
			return files
		}, 11, rewrite.ErrFilterChange},
		"after a refusal that an engine would take": {func(l *lake) []file {
			files := append(l.stored(5, 1, 1), l.stored(5, 2, maxInt)...)
			files[0].Format = "ORC"
			return files
		}, 5, rewrite.ErrFilterChange},
	} {
		l := newLake(t, 2)
		l.write(l.stored(5, 0, 1))
		l.write(c.files(l))
		groups, err := rewrite.PlanCompaction(t.Context(), l.store, l.table, false)
		var planned int64
		for _, g := range groups {
			planned += g.Before.Files
		}
		if planned != c.planned || !errors.Is(err, c.want) {
			t.Errorf("%s: %d files and %v, want %d and %v", name, planned, err, c.planned, c.want)
		}
	}
}

func TestNullPartitionKeepsItsSummariesWhenOthersLeave(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	null := l.storedNulls(1)
	l.write(append(l.stored(5, 0, 1), null...))
	before, after := l.manifests()[0].SummariesKey(), ""
	l.commit(succeeded(l.replace(l.compact())).Snapshot)
	for _, m := range l.manifests() {
		if m.MayHaveNull(0) && m.ExistingFiles == 1 {
			after = m.SummariesKey()
		}
	}
	if after != before {
		t.Errorf("the summaries are %s, want %s", after, before)
	}
}

func TestSummariesThatHideFilesAreNotRepaired(t *testing.T) {
	t.Parallel()
	part := func(n int) func(*lake) []file { return func(l *lake) []file { return l.stored(1, n, 1) } }
	null := func(l *lake) []file { return l.storedNulls(1) }
	for name, c := range map[string]struct{ real, summarized func(*lake) []file }{
		"no bounds": {part(1), null}, "wrong bounds": {part(1), part(2)}, "no null": {null, part(1)},
	} {
		l := newLake(t, 2)
		l.write(c.summarized(l))
		for range 5 {
			l.write(c.real(l))
		}
		l.editList(func(list []manifest.Listed) []manifest.Listed {
			for i := range list {
				list[i].CopySummaries(&list[0])
			}
			return list
		})
		if groups, err := l.plan(); len(groups) > 0 || !errors.Is(err, rewrite.ErrUnsafe) {
			t.Errorf("%s: the plan has %d groups: %v", name, len(groups), err)
		}
		if _, err := l.merge(); !errors.Is(err, rewrite.ErrUnsafe) {
			t.Errorf("%s: the merge has ended with %v", name, err)
		}
	}
}
