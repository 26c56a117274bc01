package maintenance_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func TestOrphansAreOldAndFoundTwice(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		s := l.overwrite("")
		checksum := func(location string) string {
			i := strings.LastIndexByte(location, '/') + 1
			return l.write(location[:i]+"."+location[i:]+".crc", nil)
		}
		statistics := l.write(l.location+"/metadata/"+byWriter+"1.stats", nil)
		l.commit("t", fmt.Sprintf(`[{"action":"set-statistics","statistics":{"snapshot-id":1,"statistics-path":%q,"file-size-in-bytes":1,"file-footer-size-in-bytes":1,"blob-metadata":[]}}]`, statistics))
		kept := append(s.files(), statistics, checksum(s.data), l.write(l.location+"/_checkpoints/"+byWriter, nil),
			l.write(l.location+"/data/_p=1/"+byWriter, nil), l.write(l.location+"/metadata/version-hint.text", nil))
		orphan, late := l.write(l.location+"/data/p=a#b/"+byWriter+"orphan.parquet", nil), l.write(l.location+"/data/"+byWriter+"late.parquet", nil)
		checksum(orphan)
		l.pass(2 * day)
		young := l.write(l.location+"/data/"+byWriter+"young.parquet", nil)
		l.pass(2 * day)
		all := l.files()

		l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Orphans}, DryRun: true}), "found 3 orphan files")
		l.expect(worker.Orphans, "deleted 0 files", "found 3 orphan files")
		l.pass(6 * day)
		l.expect(worker.Orphans, "deleted 0 files", "found 4 orphan files")
		l.wantFiles(all)

		l.pass(2 * day)
		var added snapshot
		l.once(atStep("listing"), func() error { added = l.overwrite("", late); return nil })
		l.expect(worker.Orphans, "deleted 2 files", "found 1 orphan file")
		l.wantData(kept, added.files(), []string{late, young})
	})
}

func TestOrphansInPartitionsWithAnUnderscore(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		s := l.overwrite("")
		l.commit("t", `[{"action":"add-spec","spec":{"spec-id":1,"fields":[{"source-id":1,"field-id":1000,"name":"_a day","transform":"bucket[4]"}]}}]`)
		l.write(l.location+"/data/_a+day=1/"+byWriter+"orphan.parquet", nil)
		l.write(l.location+"/data/_a%20day=2/"+byWriter+"orphan.parquet", nil)
		hidden := []string{l.write(l.location+"/_temporary/_a+day=1/"+byWriter, nil), l.write(l.location+"/data/_other=1/"+byWriter, nil)}
		l.pass(4 * day)
		for range 2 {
			l.expect(worker.Orphans, "orphans done")
		}
		l.wantData(s.files(), hidden)
	})
}

func TestOrphansAreOnlyWhereIcebergWrites(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		s := l.overwrite("")
		l.set("write.data.path", l.location+"/rows/")
		for _, directory := range []string{"/data", "/metadata", "/rows"} {
			l.write(l.location+directory+"/"+byWriter+"orphan", nil)
		}
		var others []string
		for _, name := range []string{"/checkpoint/metadata/", "/checkpoint/data/", "/data-export/", "/"} {
			others = append(others, l.write(l.location+name+byWriter, nil))
		}
		l.pass(4 * day)
		for range 2 {
			l.expect(worker.Orphans, "orphans done")
		}
		l.wantData(s.files(), others)
	})
}

func TestOrphansByTheStoresClock(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		l.overwrite("")
		l.write(l.location+"/data/"+byWriter+"uncommitted.parquet", nil)
		behind := state.Time(l.log.NowMs()).Add(-10 * day)
		for _, location := range l.files() {
			l.check(os.Chtimes(path(location), behind, behind))
		}
		all := l.files()
		l.pass(time.Hour)
		l.expect(worker.Orphans, "orphans done")
		l.expect(worker.Orphans, "deleted 0 files")
		l.wantFiles(all)
	})
}

func TestUncertainOrphansAreSkipped(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		harm   func(*lake, snapshot)
		reason string
		forced bool
	}{
		"live file not listed": {harm: func(l *lake, s snapshot) { l.check(os.Remove(path(s.data))) }, reason: "does not list 1 file of the table, such as file://"},
		"table within": {reason: "another table has files", harm: func(l *lake, _ snapshot) {
			_, meta := l.load()
			l.write(l.location+"/data/inner/metadata/v1.metadata.json", []byte(strings.Replace(string(meta.Document()), meta.UUID(), "11111111-1111-1111-1111-111111111111", 1)))
		}},
		"Flink": {reason: "checkpoint of Flink", forced: true, harm: func(l *lake, _ snapshot) {
			l.write(l.location+"/metadata/"+strings.Repeat("a", 32)+"-"+strings.Repeat("b", 32)+"-00000-0-7-00001.avro", nil)
		}},
		"dynamic sink of Flink": {reason: "--ignore flink-checkpoint", forced: true, harm: func(l *lake, _ snapshot) {
			l.write(l.location+"/metadata/"+strings.Repeat("a", 32)+"-"+strings.Repeat("b", 32)+"-00000-0-7-00001-"+uuid.NewString()+".avro", nil)
		}},
		"manifests of Flink elsewhere": {reason: "flink.manifests.location", forced: true, harm: func(l *lake, _ snapshot) {
			l.set("flink.manifests.location", l.root+"/flink")
		}},
		"most files": {reason: "most files", forced: true, harm: func(l *lake, _ snapshot) {
			for i := range 100 {
				l.write(fmt.Sprint(l.location, "/data/", byWriter, i), nil)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				l.withoutDelay()
				s := l.overwrite("")
				l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
				tc.harm(l, s)
				l.pass(4 * day)
				all := l.files()
				l.expect(worker.Orphans, "orphans skipped", tc.reason)
				l.expect(worker.Orphans, "orphans skipped")
				for range 2 {
					l.wantFiles(all)
					l.maintain(maintenance.Request{Parts: []worker.Part{worker.Orphans}, Force: true})
				}
				if tc.forced {
					l.wantData(s.files())
				} else {
					l.wantFiles(all)
				}
			})
		})
	}
}

func TestOrphansNeedAWritersName(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		s := l.overwrite("")
		var theirs []string
		for _, name := range []string{"/data/labels.csv", "/data/part-00000-" + byWriter + "c000.parquet", "/data/" + byWriter + "/a", "/metadata/README.md"} {
			theirs = append(theirs, l.write(l.location+name, []byte("only copy")))
		}
		_, meta := l.load()
		failedCommit := l.write(l.location+"/metadata/v0.metadata.json", meta.Document())
		orphan := l.write(l.location+"/data/"+byWriter+"0.parquet", []byte("rows"))
		l.pass(4 * day)
		if got, want := l.measure()["t"].Stats.Forecast.OrphanBytes, l.sizeOf([]string{orphan, failedCommit}); got != want {
			t.Errorf("the forecast has %d bytes of orphans, want %d", got, want)
		}
		for range 2 {
			got := l.maintain(maintenance.Request{Parts: []worker.Part{worker.Orphans}, Force: true})
			l.contains(got, "orphans done", "left 4 unused files without the name of an Iceberg writer, such as "+l.location)
		}
		l.wantData(s.files(), theirs)
		if l.exists(failedCommit) {
			t.Error("the unused metadata file is left")
		}
	})
}

func TestManyFilesOfAUserGuardThoseWithAWritersName(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		s := l.overwrite("")
		var theirs []string
		for i := range 150 {
			theirs = append(theirs, l.write(fmt.Sprintf("%s/data/%d.csv", l.location, i), nil))
		}
		l.pass(4 * day)
		l.expect(worker.Orphans, "orphans done", "left 150 unused files")
		theirs = append(theirs, l.write(l.location+"/data/"+byWriter+".csv", nil))
		l.pass(4 * day)
		l.expect(worker.Orphans, "orphans skipped", "--only orphans --ignore most-files-unused")
		l.wantData(s.files(), theirs)
	})
}
