//go:build distant

// Package distant_test measures maintenance on a store that is 20 ms away, for "make distant". It checks the results, but no times.
package distant_test

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// A scenario's turn creates its own tables from the files of the shape, and maintains them.
var scenarios = []struct {
	name, title string
	nodes       int
	shape       shape
	turn        func(*site, shape, [][]byte) cost
}{
	{"small-files", "2,000 small files", 1, shape{files: 2000, rows: 1000, columns: 12}, compaction(0)},
	{"20-columns", "10 files of 40 MB, 20 columns", 1, shape{files: 10, rows: 400_000, columns: 20}, compaction(0)},
	{"400-columns", "10 files of 40 MB, 400 columns", 1, shape{files: 10, rows: 19_000, columns: 400}, compaction(0)},
	{"partitions", "200 partitions of 5 small files", 1, shape{files: 1000, rows: 1000, columns: 12, partitions: 200}, compaction(0)},
	{"applied-deletes", "500 delete files, applied", 1, shape{files: 100, rows: 1000, columns: 12}, compaction(5)},
	{"merged-deletes", "500 delete files, merged", 1, shape{files: 100, rows: 1000, columns: 12, partitions: 100}, mergeDeletes},
	{"expiry", "expiry in 3,000 snapshots", 1, shape{files: 3000, rows: 10, columns: 4}, expiry},
	{"backlog", "backlog of 200 tables", 3, shape{files: 100, rows: 100, columns: 4}, backlog},
}

// BenchmarkMaintenance prints a table for docs/benchmarks.md with the fastest turn of each scenario, and DuckDB's fastest turn.
func BenchmarkMaintenance(b *testing.B) {
	lines := []string{header}
	for _, scenario := range scenarios {
		b.Run(scenario.name, func(b *testing.B) {
			s, files := newSite(b, scenario.nodes), scenario.shape.generate(b)
			var turns []cost
			for b.Loop() {
				turns = append(turns, scenario.turn(s, scenario.shape, files))
			}
			best := slices.MinFunc(turns, func(a, b cost) int { return cmp.Compare(a.wall, b.wall) })
			for _, turn := range turns {
				best.duckDB = min(best.duckDB, turn.duckDB)
			}
			b.Logf("%s\n%s", best.row(scenario.title), best.waits())
			b.ReportMetric(float64(best.wall), "ns/op")
			lines = append(lines, best.row(scenario.title))
		})
	}
	fmt.Printf("\n%s\n\n", strings.Join(lines, "\n"))
}

// fill commits the data files in appends of 100, and then a number of delete files for each data file.
func (t *table) fill(deleteFiles int64) {
	for files := range slices.Chunk(t.data, 100) {
		t.addSnapshot("append", files)
	}
	for position := range deleteFiles {
		t.deleteRow(position)
	}
	t.commit()
}

// measurePart measures one part of maintenance. The part must replace or delete the given number of files, and keep the rows.
func (t *table) measurePart(part string, wantFiles int) (c cost, rows string) {
	rows = t.rows(t)[0]
	var result management.MaintenanceResult
	c = t.measure(func() { result = t.maintain(part) })
	t.b.Logf("%+v; %s", result, rows)
	if result.FilesBefore != int64(wantFiles) {
		t.b.Fatalf("the run has replaced or deleted %d files, want %d", result.FilesBefore, wantFiles)
	}
	t.expectRows(t.rows(t), rows)
	return c, rows
}

// compaction rewrites all data files, each of which has a number of delete files.
func compaction(deleteFiles int64) func(*site, shape, [][]byte) cost {
	return func(s *site, of shape, files [][]byte) cost {
		t := s.newTable(of, files)
		t.fill(deleteFiles)
		c, rows := t.measurePart("compact", len(t.data))
		c.duckDB = t.copyWithDuckDB(rows)
		return c
	}
}

// mergeDeletes merges the five delete files of each data file. The data files stay, because each is alone in its partition.
func mergeDeletes(s *site, of shape, files [][]byte) cost {
	t := s.newTable(of, files)
	t.fill(5)
	c, _ := t.measurePart("compact", len(t.deletes))
	return c
}

// expiry expires the oldest third of the snapshots, and deletes their files at once. Each snapshot adds one file, and each hundredth
// overwrites the table.
func expiry(s *site, of shape, files [][]byte) cost {
	s.call(http.MethodPatch, maintenancePath, client.Object{"delete_delay_seconds": 0}, nil)
	t := s.newTable(of, files)
	for i := range t.data {
		operation := "append"
		if i%100 == 0 {
			operation, t.manifests = "overwrite", nil
		}
		t.addSnapshot(operation, t.data[i:i+1])
	}
	expired := of.files / 3
	t.updates = append(t.updates, client.SetProperty("history.expire.max-snapshot-age-ms", "1"),
		client.SetProperty("history.expire.min-snapshots-to-keep", fmt.Sprint(of.files-expired)))
	t.commit()
	c, _ := t.measurePart("expire", 3*expired) // a data file, a manifest and a manifest list each
	if kept := len(t.load().Metadata.Snapshots); kept != of.files-expired {
		s.b.Fatalf("%d snapshots are left, want %d", kept, of.files-expired)
	}
	return c
}

// backlog makes 200 tables due during a pause, and measures their scheduled runs. Each file comes from its own append.
func backlog(s *site, of shape, files [][]byte) cost {
	var defaults management.Maintenance
	s.call(http.MethodGet, maintenancePath, nil, &defaults)
	s.call(http.MethodPatch, maintenancePath, client.Object{"paused": true, "interval_seconds": 1}, nil)
	tables := make([]*table, 200)
	for i := range tables {
		t := s.newTable(of, files)
		for file := range slices.Chunk(t.data, 1) {
			t.addSnapshot("append", file)
		}
		t.commit()
		tables[i] = t
	}
	rows := s.rows(tables[0])[0]
	poll(s, time.Second/2, maintenancePath, func(m management.Maintenance) bool { return m.Backlog == len(tables) })
	c := s.measure(func() {
		s.call(http.MethodPatch, maintenancePath, client.Object{"paused": false, "interval_seconds": defaults.IntervalSeconds}, nil)
		poll(s, time.Second/2, maintenancePath, func(m management.Maintenance) bool { return m.Backlog+m.Running == 0 })
	})
	for _, t := range tables {
		var loaded struct {
			Metadata struct {
				Snapshots []struct{ Summary map[string]string }
			}
		}
		s.call(http.MethodGet, s.api.TablePath(s.namespace, t.name), nil, &loaded)
		if last := loaded.Metadata.Snapshots[len(loaded.Metadata.Snapshots)-1]; last.Summary["total-data-files"] != "1" {
			s.b.Fatalf("%s is not compacted: %v", t.name, last.Summary)
		}
	}
	s.expectRows(s.rows(tables...), rows)
	return c
}
