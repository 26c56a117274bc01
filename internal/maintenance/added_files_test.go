package maintenance_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const nameMapping = `[{"field-id":1,"names":["id"]},{"field-id":2,"names":["data"]}]`

// inMappedLake gives t a name mapping, as add_files does, and schedules its compaction.
func inMappedLake(t *testing.T, test func(*testing.T, *lake)) {
	t.Helper()
	inLakeWith(t, map[string]string{iceberg.PropNameMapping: nameMapping, catalog.PropMaintenance: "compact"}, test)
}

// plainFiles writes files without field ids. They have a writer's name.
func (l *lake) plainFiles(ids ...int64) (files []*manifest.Record) {
	type row struct {
		ID int64 `parquet:"id"`
	}
	for _, id := range ids {
		files = append(files, parquetOf(l, row{id}))
	}
	return files
}

// namedByHive renames files, so that they have no writer's name.
func (l *lake) namedByHive(files []*manifest.Record) []*manifest.Record {
	for i, f := range files {
		renamed := fmt.Sprintf("%s/data/%06d_0", l.location, i)
		l.check(os.Rename(path(f.Path), path(renamed)))
		f.Path = renamed
	}
	return files
}

// scheduledResults returns the last result of each part, in the form of maintain.
func (l *lake) scheduledResults() string {
	l.t.Helper()
	var results []string
	for _, r := range l.status().Recent[0].Results {
		results = append(results, r.Job+" "+r.Outcome+": "+r.Message)
	}
	return strings.Join(results, "\n")
}

func TestScheduledCompactionLeavesAddedFiles(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(*lake) []*manifest.Record{
		"by the footer": func(l *lake) []*manifest.Record { return l.plainFiles(11, 12, 13, 14, 15, 16) },
		"by the name":   func(l *lake) []*manifest.Record { return l.namedByHive(l.dataFiles(11, 12, 13, 14, 15, 16)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inMappedLake(t, func(t *testing.T, l *lake) {
				added, written := write(l), l.dataFiles(1, 2, 3, 4)
				l.add(added...)
				l.add(written...)
				if planned := l.measure()["t"].Stats.Forecast.WrittenBytes; planned != 0 {
					t.Errorf("the forecast writes %d bytes", planned)
				}
				l.keepScheduling()
				l.live(2)
				l.wantLive(added, written)
				l.contains(l.scheduledResults(), "compact done: nothing to compact; left 6 small files without Iceberg's field ids, such as "+l.location)
				l.wantRunsAfter(30*day, l.runs.Load())

				l.add(l.dataFiles(5)...)
				l.live(1)
				if ids, files := l.newIDs(); !slices.Equal(ids, []int64{1, 2, 3, 4, 5}) || files != 7 {
					t.Fatalf("the table has %d files, and the new ones have the rows %v", files, ids)
				}
				l.expect(worker.Compact, "compact done: compacted 7 data files")
			})
		})
	}
}

func TestNamesDoNotMatterWithoutANameMapping(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{catalog.PropMaintenance: "compact"}, func(t *testing.T, l *lake) {
		l.add(l.namedByHive(l.dataFiles(1, 2, 3, 4, 5))...)
		l.keepScheduling()
		l.live(1)
		if _, files := l.newIDs(); files != 1 {
			t.Errorf("the table has %d files", files)
		}
	})
}

// The equality delete makes a group of fewer than five files, which only the keys reveal.
func TestDeletesRewriteOnlyTheirAddedFile(t *testing.T) {
	t.Parallel()
	inMappedLake(t, func(_ *testing.T, l *lake) {
		added := l.plainFiles(1, 2, 3)
		l.add(added...)
		deletes := parquetOf(l, idRow{new(int64(1))})
		deletes.Content, deletes.EqualityIDs = 2, []int64{1}
		l.add(deletes)
		l.keepScheduling()
		l.live(1)
		l.wantLive(added[1:])
	})
}

func TestEngineGetsAddedFilesOnlyForAUserOrAnErasure(t *testing.T) {
	t.Parallel()
	const offer, refusal = "lets Spark or Trino compact it", "no engine gets the table: "
	inMappedLake(t, func(_ *testing.T, l *lake) {
		l.set("write.format.default", "orc")
		l.appendFiles(l.dataFiles(1))
		l.keepScheduling()
		l.live(1)
		l.contains(l.scheduledResults(), offer)

		added := l.appendFiles(l.plainFiles(2))
		l.live(1)
		l.contains(l.scheduledResults(), refusal, "without Iceberg's field ids, such as "+added[0].Path)
		l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Compact}, DryRun: true}), offer)

		l.setDeadline("30d")
		l.live(1)
		l.contains(l.scheduledResults(), refusal) // There is nothing to erase.
		l.deleteOneRow(false)
		l.live(30)
		l.contains(l.scheduledResults(), offer)
	})
}

func TestFootersOfAllPartitionsAreReadTogether(t *testing.T) {
	t.Parallel()
	inDistantLake(t, "download", func(t *testing.T, l *lake, requests *traffic) {
		l.set(iceberg.PropNameMapping, nameMapping)
		l.set(catalog.PropMaintenance, "compact")
		l.partitionBy("identity", 1)
		const partitions, chosen = 13, 12 * 5 // The last partition has too few files.
		var files []*manifest.Record
		for i := range int64(5*partitions - 1) {
			f := l.plainFiles(i / 5)[0]
			f.Partition = l.filesIn(i / 5)[0].Partition
			files = append(files, f)
		}
		l.appendFiles(files)
		l.keepScheduling()
		l.live(1)
		l.contains(l.scheduledResults(), "left 60 small files")
		// A footer takes two requests.
		if got, want := requests.counts(), (requestCounts{all: 2 * chosen, inARow: 4, atOnce: 32}); got != want {
			t.Errorf("the requests are %+v, want %+v", got, want)
		}
	})
}
