package scan_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// BenchmarkPlan plans a table of 100,000 files in 1,000 manifests that are in memory. Each
// manifest has files of 100 days and no summary, so that all of them must be searched.
func BenchmarkPlan(b *testing.B) {
	fields := idAndDay
	for id := 3; id <= 20; id++ {
		fields += fmt.Sprintf(`,{"id":%d,"name":"c%d","required":false,"type":"long"}`, id, id)
	}
	table := parse(b, tableDocument([]string{fields}, byDay...))
	var manifests []*manifest.Manifest
	size := 0
	for n := range 1000 {
		files := make([]manifesttest.DataFile, 100)
		for i := range files {
			f := manifesttest.DataFile{Path: fmt.Sprintf("s3://bucket/db/events/data/day=%d/%05d-%05d.parquet", i, n, i), Partition: []any{int32(i)}, Values: map[int]int64{}, Lower: map[int][]byte{}, Upper: map[int][]byte{}}
			for id := 3; id <= 20; id++ {
				f.Values[id], f.Lower[id], f.Upper[id] = 1, []byte{byte(i), byte(n), 0, 0, 0, 0, 0, 0}, []byte{byte(i), byte(n), 1, 0, 0, 0, 0, 0}
			}
			files[i] = f
		}
		m := readFiles(b, 1, files...)
		size += m.Bytes()
		manifests = append(manifests, m)
	}
	for _, bm := range []struct {
		name, filter string
		files        int
	}{
		{"partition", `{"type":"eq","term":"day","value":"1970-02-01"}`, 1000},
		{"statistics", `{"type":"eq","term":"c9","value":5}`, 24},
		{"all", `true`, 100_000},
	} {
		b.Run(bm.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				s := newScan(b, table, scan.Request{Filter: []byte(bm.filter)})
				files := 0
				for _, m := range manifests {
					for _, err := range s.Files(m, nil) {
						if err != nil {
							b.Fatal(err)
						}
						files++
					}
				}
				if files != bm.files {
					b.Fatalf("%d files, want %d", files, bm.files)
				}
			}
			b.ReportMetric(float64(size)/1e6, "cached-MB")
		})
	}
}
