package iceberg_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// TestLargeStatisticsAreReplaced replaces the first element of a list by one that is larger than a chunk.
func TestLargeStatisticsAreReplaced(t *testing.T) {
	t.Parallel()
	table := benchTable(t, 1)
	blobs := strings.Repeat(`,{"type":"apache-datasketches-theta-v1","snapshot-id":1,"sequence-number":1,"fields":[1]}`, 1000)[1:]
	for i := range 2 {
		updates := fmt.Appendf(nil, `[{"action":"set-statistics","statistics":{"snapshot-id":%d,"statistics-path":"s3://b/%d",`+
			`"file-size-in-bytes":1,"file-footer-size-in-bytes":1,"blob-metadata":[%s]}}]`, snapshotID(1), i, blobs)
		next, changes, err := applyRaw(iceberg.Env{NowMs: 1_700_000_100_000}, table, nil, updates)
		if err != nil {
			t.Fatal(err)
		}
		checkStored(t, table, next, changes)
		table = next
	}
}
