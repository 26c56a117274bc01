//go:build integration

package cluster_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

const streamedSnapshots, bodyLimit = 100_000, 64 << 20

// registerStreamed registers the table "streamed". The returned function builds a commit that removes all but one of the table's snapshots.
// The commit has one update per removed snapshot. The function's parameter holds further updates as JSON, and the commit repeats them after
// every removal.
func registerStreamed(t testing.TB, c *cluster.Cluster, ns string) (commit func(each string) client.Request) {
	t.Helper()
	at := c.At(0)
	file := c.Warehouse() + "/" + ns + "/streamed/metadata/v1.metadata.json"
	store, err := c.Store()
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if err := store.Put(t.Context(), file, manySnapshots(strings.TrimSuffix(file, "/metadata/v1.metadata.json"), streamedSnapshots+1)); err != nil {
		t.Fatal(err)
	}
	must.Do(t, at, http.StatusOK, client.Request{
		Method: http.MethodPost, Path: at.NamespacePath(ns) + "/register", Body: client.Object{"name": "streamed", "metadata-location": file},
	})
	return func(each string) client.Request {
		var updates strings.Builder
		for i := 1; i <= streamedSnapshots && updates.Len() < bodyLimit-1000; i++ {
			fmt.Fprintf(&updates, `,{"action":"remove-snapshots","snapshot-ids":[%d]}%s`, i, each)
		}
		return client.Request{Method: http.MethodPost, Path: at.TablePath(ns, "streamed"), Body: `{"requirements":[],"updates":[` + updates.String()[1:] + `]}`}
	}
}

// manySnapshots returns the metadata file of a table with this many snapshots.
func manySnapshots(location string, n int) []byte {
	now := time.Now().UnixMilli()
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf(`{"snapshot-id":%d,"sequence-number":%d,"timestamp-ms":%d,`+
			`"manifest-list":"%s/metadata/%d.avro","summary":{"operation":"append"},"schema-id":0}`,
			i+1, i+1, now, location, i+1)
	}
	return fmt.Appendf(nil, `{"format-version":2,"table-uuid":%q,"location":%q,"last-updated-ms":%d,"last-sequence-number":%d,`+
		`"last-column-id":1,"current-schema-id":0,`+
		`"schemas":[{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","required":false,"type":"long"}]}],"default-spec-id":0,`+
		`"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],`+
		`"current-snapshot-id":%d,"refs":{"main":{"snapshot-id":%d,"type":"branch"}},"snapshots":[%s]}`,
		uuid.NewString(), location, now, n, n, n, strings.Join(list, ","))
}

// computed returns the CPU time that a node has used.
func computed(t testing.TB, n *cluster.Node) time.Duration {
	t.Helper()
	seconds, ok := scrape(t, n)["process_cpu_seconds_total"]
	if !ok {
		t.Fatal("the node does not report its processor time")
	}
	return time.Duration(seconds * float64(time.Second))
}
