package maintenance_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const kafkaReason = "Kafka's tiered storage"

// attachSegmentIndex commits a statistics file for the last snapshot, as Aiven's plugin does for each segment of a topic.
func (l *lake) attachSegmentIndex() {
	l.t.Helper()
	index := l.write(fmt.Sprintf("%s/metadata/"+byWriter+"%d.puffin", l.location, l.lastID), []byte("PFA1"))
	l.commit("t", fmt.Sprintf(`[{"action":"set-statistics","statistics":{"snapshot-id":%d,"statistics-path":%q,"file-size-in-bytes":4,
		"file-footer-size-in-bytes":4,"blob-metadata":[{"type":"other","snapshot-id":%[1]d,"sequence-number":%[1]d,"fields":[]},
		{"type":"aiven-tiered-storage-offset-index","snapshot-id":%[1]d,"sequence-number":%[1]d,"fields":[]}]}}]`, l.lastID, index))
}

// The table has small files, old snapshots, an orphan, a rule for row retention, an erasure deadline and an engine.
func TestKafkasTableIsNeverMaintained(t *testing.T) {
	t.Parallel()
	inEvents(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		l.nameEngine()
		for range 6 {
			l.appendTo(1)
			l.attachSegmentIndex()
		}
		l.appendTo(1) // Another client has written the newest snapshot.
		l.retain("400d")
		l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
		l.setNamespace("all")
		l.set("floeberg.erase-within", "30d")
		l.pass(6 * day)
		all := l.files()

		var guards []string
		for _, guard := range worker.AllGuards() {
			guards = append(guards, string(guard))
		}
		for _, req := range []maintenance.Request{{}, {Force: true, Adopt: true, Ignore: guards}, {Rewrite: true}, {DryRun: true}} {
			results := strings.Split(l.maintain(req), "\n")
			if len(results) != 1+len(worker.AllParts()) {
				t.Fatalf("%+v: got %q, want a result of each part", req, results)
			}
			for _, result := range results {
				l.contains(result, " skipped: ", kafkaReason)
			}
		}
		l.keepScheduling()
		l.live(2)
		l.wantFiles(all)
		l.wantSnapshots(1, 2, 3, 4, 5, 6, 7)
		if s := l.status(); s.SkippedCount != 1 || !strings.Contains(s.Skipped[0].Results[0].Message, kafkaReason) {
			t.Errorf("the status is %+v", s)
		}
	})
}

func TestFirstKafkaSegmentStopsARunningCompaction(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		files := l.dataFiles(1, 2, 3, 4, 5)
		l.add(files...)
		l.once(func(c *worker.Call) bool { return c.Op == worker.OpCommit }, func() error { l.attachSegmentIndex(); return nil })
		l.expect(worker.Compact, "compact skipped", kafkaReason)
		l.wantLive(files)
	})
}

func TestKafkasTableIsMeasured(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.twoOldSnapshots()
		l.attachSegmentIndex()
		usage := l.measure()["t"]
		if usage.Stats.GetLiveBytes() == 0 || !strings.Contains(usage.Stats.GetForecast().GetExpireSkipped(), kafkaReason) {
			t.Errorf("the usage is %+v", usage)
		}
	})
}
