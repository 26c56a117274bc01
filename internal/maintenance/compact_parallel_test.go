package maintenance_test

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// partitionCount is more than a worker compacts at once.
const partitionCount = 16

// addPartitions commits partitions of six files each. Before the commit, the function change can modify the files of each partition.
// addPartitions returns the row ids in the first five files of each partition.
func (l *lake) addPartitions(change func(partition byte, files []*manifest.Record)) (ids []int64) {
	l.commit("t", `[{"action":"add-spec","spec":{"spec-id":1,"fields":[{"source-id":1,"field-id":1000,"name":"tens","transform":"truncate[10]"}]}}]`)
	var all []*manifest.Record
	for partition := range byte(partitionCount) {
		n := 10 * int64(partition)
		ids = append(ids, n, n+1, n+2, n+3, n+4)
		files := l.dataFiles(n, n+1, n+2, n+3, n+4, n+5)
		change(partition, files)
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
		want := l.addPartitions(func(_ byte, files []*manifest.Record) { files[5] = l.dataFile(nil) })
		l.expect(worker.Compact, "compact partial: compacted 80 data files", "has a null")
		if ids, _ := l.newIDs(); !slices.Equal(ids, want) || l.countCompactedFiles() != partitionCount {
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
		l.addPartitions(func(partition byte, files []*manifest.Record) {
			if partition == 10 { // This group starts only after others have ended.
				files[5] = l.dataFile(nil)
			}
		})
		l.expect(worker.Compact, "compact partial", "not now")
		if ids, _ := l.newIDs(); len(ids) != 6*l.countCompactedFiles() {
			t.Errorf("%d new files are left for the rows %v", l.countCompactedFiles(), ids)
		}
	})
}

func TestRefusedCleanupDoesNotHideAGroupsFailure(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		l, refused := &lake{site: s, location: s.create("t", nil)}, false
		s.start(&node{name: "a", work: func(ctx context.Context, node worker.Node) error {
			return worker.Run(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
				if c.Op != worker.OpDelete {
					return node(ctx, c)
				}
				refused = true
				return &worker.Reply{Refused: "not now"}, nil
			})
		}})
		files := l.dataFiles(0, 1, 2, 3, 4, 5)
		l.add(files...)
		l.set("write.data.path", files[0].Path+"/below") // No file can be written there.
		l.expect(worker.Compact, "compact failed", "upload")
		if !refused {
			t.Error("the worker did not try to delete its new file")
		}
	})
}

// pad enlarges a Parquet file by a hole in front of its footer.
func (l *lake) pad(r *manifest.Record, bytes int64) {
	l.t.Helper()
	body, err := os.ReadFile(path(r.Path))
	l.check(err)
	footer := len(body) - 8 - int(binary.LittleEndian.Uint32(body[len(body)-8:]))
	file, err := os.OpenFile(path(r.Path), os.O_WRONLY, 0)
	l.check(err)
	_, err = file.WriteAt(body[footer:], int64(footer)+bytes)
	l.check(errors.Join(err, file.Close()))
	r.Size += bytes
}

// inflate makes the footer of a Parquet file say that its pages are large once they are decompressed.
func (l *lake) inflate(r *manifest.Record) {
	l.t.Helper()
	body, err := os.ReadFile(path(r.Path))
	l.check(err)
	begin := len(body) - 8 - int(binary.LittleEndian.Uint32(body[len(body)-8:]))
	var footer format.FileMetaData
	l.check(thrift.Unmarshal(&thrift.CompactProtocol{}, body[begin:len(body)-8], &footer))
	footer.RowGroups[0].Columns[0].MetaData.TotalUncompressedSize = 50 << 20
	encoded, err := thrift.Marshal(&thrift.CompactProtocol{}, &footer)
	l.check(err)
	body = slices.Concat(body[:begin], encoded, binary.LittleEndian.AppendUint32(nil, uint32(len(encoded))), []byte("PAR1"))
	l.check(os.WriteFile(path(r.Path), body, 0o644))
	r.Size = int64(len(body))
}

func TestSmallPartitionsShareAPlace(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		cpus, fileMiB int64
		bloomFilter   bool
		variant       bool
		compressed    bool
		atOnce        int
	}{
		"small":             {cpus: 1, atOnce: 8},
		"small, four CPUs":  {cpus: 4, atOnce: 8},
		"Bloom filter":      {cpus: 1, bloomFilter: true, atOnce: 2},
		"variant":           {cpus: 1, variant: true, atOnce: 1},
		"well compressed":   {cpus: 1, compressed: true, atOnce: 1},
		"medium":            {cpus: 1, fileMiB: 2, atOnce: 3},
		"large":             {cpus: 1, fileMiB: 10, atOnce: 1},
		"large, three CPUs": {cpus: 3, fileMiB: 10, atOnce: 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inDistantLake(t, "upload", func(t *testing.T, l *lake, uploads *traffic) {
				l.parallelism.Store(tc.cpus)
				if tc.bloomFilter {
					l.set("write.parquet.bloom-filter-enabled.column.id", "true")
				}
				l.addPartitions(func(_ byte, files []*manifest.Record) {
					for _, f := range files {
						l.pad(f, tc.fileMiB<<20)
						if tc.compressed {
							l.inflate(f)
						}
					}
				})
				if tc.variant {
					l.commit("t", `[{"action":"upgrade-format-version","format-version":3},{"action":"add-schema","schema":{"type":"struct","fields":[
						{"id":1,"name":"id","required":true,"type":"long"},{"id":3,"name":"added","required":false,"type":"variant"}]}},
						{"action":"set-current-schema","schema-id":-1}]`)
				}
				l.expect(worker.Compact, "compact done: compacted 96 data files")
				got, turns := uploads.counts(), (partitionCount+tc.atOnce-1)/tc.atOnce
				if callsPerFile := got.all / partitionCount; got.atOnce != tc.atOnce || got.inARow != turns*callsPerFile {
					t.Errorf("the calls of the uploads are %+v, want %d turns of %d files", got, turns, tc.atOnce)
				}
				if ids, _ := l.newIDs(); len(ids) != 96 {
					t.Errorf("the new files have the rows %v", ids)
				}
			})
		})
	}
}
