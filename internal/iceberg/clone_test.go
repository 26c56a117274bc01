package iceberg_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// cloneSource has the snapshots 1, 2 and 3. The table was replaced after the first, and a column was renamed after the second.
const cloneSource = `{"format-version":%d,"table-uuid":"9c12d441-03fe-4693-9a96-a0705ddf69c1","location":"s3://b/t","last-sequence-number":%[2]d,
"last-updated-ms":30,"last-column-id":9,"next-row-id":70,"current-schema-id":2,"schemas":[
 {"type":"struct","schema-id":0,"fields":[{"id":3,"name":"first","type":"long","required":false}]},
 {"type":"struct","schema-id":1,"fields":[{"id":7,"name":"old","type":"long","required":false}]},
 {"type":"struct","schema-id":2,"fields":[{"id":7,"name":"new","type":"long","required":false}]}],
"default-spec-id":4,"partition-specs":[{"spec-id":4,"fields":[]}],"last-partition-id":1003,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],
"properties":{"a":"b","write.data.path":"s3://b/d","floeberg.erase-within":"30d","gc.enabled":"true","schema.name-mapping.default":"[]"},
"current-snapshot-id":3,"refs":{"main":{"snapshot-id":3,"type":"branch"},"tag":{"snapshot-id":2,"type":"tag"}},"snapshots":[
 {"snapshot-id":1,"timestamp-ms":10,"manifest-list":"s3://b/t/1","schema-id":0},
 {"snapshot-id":2,"sequence-number":%[2]d,"timestamp-ms":20,"manifest-list":"s3://b/t/2","schema-id":1,"first-row-id":40,"added-rows":5,
  "summary":{"operation":"append","total-records":"5","added-records":"5","flink.job-id":"j"}},
 {"snapshot-id":3,"parent-snapshot-id":2,"sequence-number":%[2]d,"timestamp-ms":30,"manifest-list":"s3://b/t/3","schema-id":2}]}`

func TestCloneKeepsIDsAndDropsHistory(t *testing.T) {
	t.Parallel()
	env := iceberg.Env{NowMs: 100, NewUUID: func() string { return "00000000-03fe-4693-9a96-a0705ddf69c1" }}
	for version, sequence := range map[int]int64{1: 0, 2: 6, 3: 6} {
		source, err := iceberg.ParseTable(fmt.Appendf(nil, cloneSource, version, sequence))
		if err != nil {
			t.Fatal(err)
		}
		for id, schema := range map[int64]int{0: 2, 1: 0, 2: 2, 3: 2} {
			var snapshot *iceberg.Snapshot
			if s, ok := source.Snapshot(id); ok {
				s.ManifestList, s.ParentID, snapshot = "s3://b/dev/list", nil, &s
			}
			clone, err := source.WithSmallHead().Clone(env, "s3://b/dev", snapshot)
			if err != nil {
				t.Fatal(err)
			}
			var doc struct {
				Schema int `json:"current-schema-id"`
			}
			if err := json.Unmarshal(clone.Document(), &doc); err != nil {
				t.Fatal(err)
			}
			var heads []iceberg.Snapshot
			if snapshot != nil {
				heads = append(heads, *snapshot)
			}
			nextSequence, nextRow := source.Numbers()
			gotSequence, gotRow := clone.Numbers()
			properties := map[string]string{"a": "b", "gc.enabled": "false", "schema.name-mapping.default": "[]"}
			if diff := cmp.Diff(
				[]any{schema, heads, len(heads), nextSequence, nextRow, properties, env.NewUUID()},
				[]any{doc.Schema, clone.Heads(), clone.NumSnapshots(), gotSequence, gotRow, clone.Properties(), clone.UUID()},
			); diff != "" {
				t.Errorf("format %d, snapshot %d: %s", version, id, diff)
			}
			if diff := cmp.Diff(map[string]string{"operation": "append", "total-records": "5"}, clone.SnapshotSummary(2)); id == 2 && diff != "" {
				t.Error(diff)
			}
		}
	}
}
