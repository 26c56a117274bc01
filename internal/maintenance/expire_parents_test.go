package maintenance_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// Another client has expired the parent of the table's only snapshot, which makes Flink's upserts fail. Expiry must fix this even
// though no snapshot is left to expire.
func TestExpiryFixesUpsertsWithoutExpiringMore(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		list := l.write(l.location+"/metadata/snap-2.avro", manifesttest.List(2, nil))
		stored, _ := l.load()
		_, err := l.cat.UnregisterTable(t.Context(), ledger.Change{}, "", ident("t"))
		l.check(err)
		l.write(stored.MetadataLocation, fmt.Appendf(nil, `{"format-version":3,"table-uuid":"9c12d441-03fe-4693-9a96-a0705ddf69c1","location":%q,"last-sequence-number":2,
			"last-updated-ms":%d,"last-column-id":2,"next-row-id":0,"current-schema-id":0,"schemas":[{"schema-id":0,"type":"struct","fields":[]}],"default-spec-id":0,
			"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],"current-snapshot-id":2,
			"snapshots":[{"snapshot-id":2,"parent-snapshot-id":1,"sequence-number":2,"timestamp-ms":%[2]d,"manifest-list":%q,"first-row-id":0,"added-rows":0,
			"summary":{"operation":"overwrite","flink.job-id":"j"}}]}`, l.location, l.log.NowMs(), list))
		_, err = l.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{
			Identifier: ident("t"), MetadataLocation: stored.MetadataLocation,
		})
		l.check(err)
		parent := func() int64 {
			_, table := l.load()
			s, _ := table.Snapshot(2)
			return s.Parent()
		}
		req := maintenance.Request{Parts: []worker.Part{worker.Expire}, DryRun: true}
		if l.contains(l.maintain(req), "would remove the ids of expired parents"); parent() != 1 {
			t.Error("the dry run has changed the table")
		}
		req.DryRun, req.Adopt = false, true
		if l.contains(l.maintain(req), "expired 0 snapshots", "removed the ids of expired parents"); parent() >= 0 {
			t.Error("the snapshot still has its parent")
		}
	})
}
