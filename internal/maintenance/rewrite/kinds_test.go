package rewrite_test

import (
	"errors"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// inPartition returns files of one row.
func (l *lake) inPartition(count, part int) (files []file) {
	for range count {
		files = append(files, l.data(part, 1))
	}
	return files
}

func (l *lake) inNullPartition() []file {
	f := l.data(unpartitioned, 1)
	f.spec, f.Partition = 1, []manifest.PartitionValue{{}}
	return []file{f}
}

func TestNullPartitionKeepsItsSummariesWhenOthersLeave(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	null := l.inNullPartition()
	l.write(append(l.inPartition(5, 0), null...))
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
	part := func(n int) func(*lake) []file { return func(l *lake) []file { return l.inPartition(1, n) } }
	null := func(l *lake) []file { return l.inNullPartition() }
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
