package maintenance_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// addPartitions commits seven partitions of six files each. Before the commit, the function spoil can modify the last file of each partition.
// addPartitions returns the row ids in the first five files of each partition.
func (l *lake) addPartitions(spoil func(partition byte, last *manifest.Record)) (ids []int64) {
	l.commit("t", `[{"action":"add-spec","spec":{"spec-id":1,"fields":[{"source-id":1,"field-id":1000,"name":"tens","transform":"truncate[10]"}]}}]`)
	var all []*manifest.Record
	for partition := range byte(7) {
		n := 10 * int64(partition)
		ids = append(ids, n, n+1, n+2, n+3, n+4)
		files := l.dataFiles(n, n+1, n+2, n+3, n+4, n+5)
		spoil(partition, files[5])
		value, _ := (&types.Type{Kind: types.KindLong}).ReadValue(string([]byte{byte(n), 7: 0}))
		for _, f := range files {
			f.Partition = []manifest.PartitionValue{{Value: value, Valid: true}}
		}
		all = append(all, files...)
	}
	l.add(all...)
	return ids
}

func (l *lake) countCompactedFiles() int {
	return len(slices.DeleteFunc(l.files(), func(f string) bool { return !strings.HasSuffix(f, "-00001.parquet") }))
}

// Several groups of files are compacted in parallel. If the attempt to compact one group is refused, the worker must delete the new files of
// that attempt, but not the new files of the other groups.
func TestParallelCompaction(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.parallelism.Store(3)
		want := l.addPartitions(func(_ byte, last *manifest.Record) { *last = *l.dataFile(nil) })
		l.expect(worker.Compact, "compact partial: compacted 35 data files", "has a null")
		if ids, _ := l.newIDs(); !slices.Equal(ids, want) || l.countCompactedFiles() != 7 {
			t.Errorf("%d new files have the rows %v", l.countCompactedFiles(), ids)
		}
	})
}

// The node refuses the first deletion, which stops the compaction while other groups run.
func TestStoppedParallelCompactionLeavesOnlyCommittedFiles(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		l, refused := &lake{site: s, location: s.create("t", nil)}, false
		s.start(&node{name: "a", work: func(ctx context.Context, node worker.Node) error {
			return worker.RunParallel(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
				if c.Op != worker.OpDelete || refused {
					return node(ctx, c)
				}
				refused = true
				synctest.Wait() // for the files of the other groups
				return &worker.Reply{Refused: "not now"}, nil
			}, 3)
		}})
		l.addPartitions(func(partition byte, last *manifest.Record) {
			if partition == 3 {
				*last = *l.dataFile(nil)
			}
		})
		l.expect(worker.Compact, "compact partial", "not now")
		if ids, _ := l.newIDs(); len(ids) != 6*l.countCompactedFiles() {
			t.Errorf("%d new files are left for the rows %v", l.countCompactedFiles(), ids)
		}
	})
}
