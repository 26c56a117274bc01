package rewrite_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// head returns the sorted keys of the first rows.
func (l *lake) head(limit int) (keys []int64, err error) {
	head, err := rewrite.ReadHead(l.t.Context(), l.store, l.table, limit, 1<<20)
	if err != nil {
		return nil, err
	}
	for _, row := range head.Rows {
		keys = append(keys, succeeded(strconv.ParseInt(*row[0], 10, 64)))
	}
	slices.Sort(keys)
	return keys, nil
}

func TestHeadAppliesDeletes(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	check := func(rows int) {
		t.Helper()
		if got := succeeded(l.head(1000)); len(got) != rows || !slices.Equal(got, l.rows()) {
			t.Errorf("got %v, want the %d rows %v", got, rows, l.rows())
		}
	}
	check(0)
	first, other, late := l.data(0, 100), l.data(1, 10), l.data(0, 10)
	l.write([]file{first, other})
	// Equality deletes apply neither to another partition nor to their own snapshot.
	l.write([]file{late, l.positionDeletes(1, first, late), l.equalityDeletes(0, l.keys[first.Path][70], l.keys[other.Path][0], l.keys[late.Path][0])})
	check(117)
	l.update(`{"action":"upgrade-format-version","format-version":3}`)
	noError(l.maintain())
	if !slices.ContainsFunc(l.files(), func(f file) bool { return f.ContentSize > 0 }) {
		t.Error("the table has no deletion vector")
	}
	check(117)
}

func TestHeadReadsOnlyTheFilesThatItNeeds(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	first, orc := l.data(0, 10), l.data(1, 10)
	orc.Format = "ORC"
	deletes := l.positionDeletes(0, orc)
	l.write([]file{first, orc, deletes})
	delete(l.store.files, deletes.Path)
	if got := succeeded(l.head(10)); !slices.Equal(got, l.keys[first.Path]) {
		t.Errorf("got %v", got)
	}
	_, err := l.head(11)
	wantRefusal(t, err, "only Parquet")

	for _, damaged := range []func(*lake, file) file{
		func(l *lake, data file) file { return l.positionDeletes(0, data) },
		func(l *lake, data file) file { return l.equalityDeletes(0, l.keys[data.Path][0]) },
	} {
		l := newLake(t, 2)
		deletes := damaged(l, l.appendFiles(0, 1)[0])
		l.write([]file{deletes})
		clear(l.store.files[deletes.Path])
		_, err := l.head(1)
		wantRefusal(t, err, "damaged")
	}
}

// After a change of partitioning, DuckDB records its deletes under the new spec, where other clients don't find them.
func TestHeadRefusesDeletesUnderAnotherSpec(t *testing.T) {
	t.Parallel()
	l := newLake(t, 2)
	untouched, data := l.data(1, 10), l.data(0, 10)
	deletes := l.positionDeletes(0, data, l.data(0, 10))
	deletes.spec, deletes.Partition = 0, nil
	l.write([]file{untouched, data, deletes})
	if got := succeeded(l.head(10)); !slices.Equal(got, l.keys[untouched.Path]) {
		t.Errorf("got %v", got)
	}
	_, err := l.head(11)
	wantRefusal(t, err, "another partition spec")
}

// In an upsert stream, each delete file applies to all earlier data files of its partition.
func TestHeadReadsEqualityDeletesOnce(t *testing.T) {
	t.Parallel()
	const commits = 40
	l := newLake(t, 2)
	last := []file{l.data(0, 2), l.data(1, 2)}
	l.write(last)
	for range commits {
		next := []file{l.data(0, 2), l.data(1, 2)}
		// Only the keys of last that are in the delete file's partition take effect.
		keys := slices.Concat(l.keys[last[0].Path], l.keys[last[1].Path], l.keys[next[0].Path])
		l.write(append(next, l.equalityDeletes(0, keys...), l.equalityDeletes(1, l.keys[last[1].Path][0])))
		last = next
	}
	want := l.rows()
	for _, order := range []string{"oldest first", "newest first"} {
		l.store.reads = 0
		if got := succeeded(l.head(1000)); !slices.Equal(got, want) || l.store.reads > 8*commits {
			t.Errorf("%s: got %v with %d reads, want %v", order, got, l.store.reads, want)
		}
		l.editList(func(list []manifest.Listed) []manifest.Listed { slices.Reverse(list); return list })
	}
}
