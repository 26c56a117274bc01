//go:build !race

package app_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// If a manifest does not fit into the cache, the node reads the manifest again for each plan.
func TestPlanCache(t *testing.T) {
	t.Parallel()
	for megabytes, hits := range map[string]float64{"1": 1, "64": 2} {
		n := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey, "plan-cache-mb": megabytes})
		n.must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
		var made struct {
			Metadata struct{ Location string }
		}
		if err := json.Unmarshal([]byte(n.must(t, 200, "POST", namespaces+"/a/tables", table)), &made); err != nil {
			t.Fatal(err)
		}
		put := func(name string, body []byte) string {
			location := made.Metadata.Location + "/metadata/" + name
			if err := os.WriteFile(strings.TrimPrefix(location, "file://"), body, 0o600); err != nil {
				t.Fatal(err)
			}
			return location
		}
		files := make([]manifesttest.Entry, 50_000)
		for i := range files {
			files[i].Path = made.Metadata.Location + "/data/" + uuid.NewString()
		}
		list := put("list.avro", manifesttest.List(1, []manifesttest.File{{Path: put("m.avro", manifesttest.Manifest(1, files))}}))
		n.must(t, 200, "POST", namespaces+"/a/tables/floes", fmt.Sprintf(`{"requirements":[],"updates":[{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,
			"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}},{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":1}]}`,
			time.Now().UnixMilli(), list))
		for range 2 {
			if got := n.must(t, 200, "POST", namespaces+"/a/tables/floes/plan", `{}`); strings.Count(got, "file-path") != len(files) {
				t.Errorf("%d files", strings.Count(got, "file-path"))
			}
		}
		if got := n.scrape(t); got["floeberg_plan_cache_hits_total"] != hits || got["floeberg_plan_cache_misses_total"] != 4-hits || got["floeberg_plan_cache_bytes"] == 0 {
			t.Errorf("%s MB: %v hits, %v misses, %v bytes", megabytes, got["floeberg_plan_cache_hits_total"], got["floeberg_plan_cache_misses_total"], got["floeberg_plan_cache_bytes"])
		}
	}
}
