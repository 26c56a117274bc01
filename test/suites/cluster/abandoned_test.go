package cluster_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

const streamedSnapshots, bodyLimit = 100_000, 64 << 20

// TestWorkEndsWithItsRequest closes the connections of requests that take minutes. The node must stop working on them.
// Then the test expires 100,000 snapshots as engines do, with one update for each.
func TestWorkEndsWithItsRequest(t *testing.T) {
	long.Only(t)
	t.Parallel()
	c := start(t, cluster.Options{Nodes: 1})
	at, node := c.At(0), c.Nodes[0]
	ns := must.Namespace(t, at)
	commit := registerStreamed(t, c, ns)
	t.Run("commit at the limit of the body", func(t *testing.T) {
		property := `,{"action":"set-properties","updates":{"k":"` + strings.Repeat("v", bodyLimit/streamedSnapshots-110) + `"}}`
		abandon(t, at, node, commit(property))
	})
	t.Run("listing that policies filter", func(t *testing.T) {
		fillNamespace(t, c, ns, 10_000)
		team := at.With(func(o *client.Options) { o.Token = teamOfManyPolicies(t, at, ns) })
		abandon(t, team, node, client.Get(at.NamespacePath(ns)+"/tables"))
	})
	t.Run("one update for each snapshot", func(t *testing.T) {
		must.Do(t, at, http.StatusOK, commit(""))
		if left := must.Load(t, at, ns, "streamed").Metadata.Snapshots; len(left) != 1 {
			t.Errorf("%d snapshots are left", len(left))
		}
	})
}

// BenchmarkLimitExpiry measures the CPU time of expiring 100,000 snapshots with one update for each.
func BenchmarkLimitExpiry(b *testing.B) {
	c := start(b, cluster.Options{Nodes: 1})
	var took []time.Duration
	for b.Loop() {
		expire := registerStreamed(b, c, must.Namespace(b, c.At(0)))("")
		before := computed(b, c.Nodes[0])
		must.Do(b, c.At(0), http.StatusOK, expire)
		took = append(took, computed(b, c.Nodes[0])-before)
	}
	limitMedian(b, "processor", took, 5*time.Second)
}

// registerStreamed registers the table "streamed". The returned commit removes all its snapshots but one, and inserts the
// updates in each after every removal.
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
		list[i] = fmt.Sprintf(`{"snapshot-id":%d,"sequence-number":%d,"timestamp-ms":%d,"manifest-list":"%s/metadata/%d.avro","summary":{"operation":"append"},"schema-id":0}`,
			i+1, i+1, now, location, i+1)
	}
	return fmt.Appendf(nil, `{"format-version":2,"table-uuid":%q,"location":%q,"last-updated-ms":%d,"last-sequence-number":%d,"last-column-id":1,"current-schema-id":0,`+
		`"schemas":[{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","required":false,"type":"long"}]}],"default-spec-id":0,`+
		`"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],`+
		`"current-snapshot-id":%d,"refs":{"main":{"snapshot-id":%d,"type":"branch"}},"snapshots":[%s]}`,
		uuid.NewString(), location, now, n, n, n, strings.Join(list, ","))
}

// teamOfManyPolicies returns the key of a group that may list a namespace. Each table in it is hidden, and the node must
// evaluate thousands of policies to find that out.
func teamOfManyPolicies(t *testing.T, at *client.Client, ns string) string {
	t.Helper()
	text := adminsMay + `permit (principal in Floeberg::Group::"team", action == Floeberg::Action::"ListTables", resource == Floeberg::Namespace::"default/` + ns + `");` + "\n"
	text += strings.Repeat(`permit (principal in Floeberg::Group::"team", action, resource is Floeberg::Table) when { [resource.name].containsAll(["none"]) };`+"\n", 5000)
	must.Do(t, at, http.StatusOK, client.Request{Method: http.MethodPut, Path: "/management/v1/policies", Body: client.Object{"text": text}})
	var made struct{ Key string }
	key := client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: client.Object{"name": "team", "groups": []string{"team"}}}
	if err := must.Do(t, at, http.StatusOK, key).Decode(&made); err != nil {
		t.Fatal(err)
	}
	return made.Key
}

// abandon sends a request and closes its connection after the node has computed for two seconds. It
// fails the test unless the node is idle soon.
func abandon(t *testing.T, at *client.Client, node *cluster.Node, r client.Request) {
	t.Helper()
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	responses := make(chan *client.Response, 1)
	before := computed(t, node)
	go func() {
		res, _ := at.Do(ctx, r) // there is no response, because the client cancels
		responses <- res
	}()
	// Scraping the metrics takes CPU time too, so scrape only once per window.
	const window = 500 * time.Millisecond
	last := before
	sample := func() (spent time.Duration) {
		time.Sleep(window)
		now := computed(t, node)
		spent, last = now-last, now
		return spent
	}
	await.True(t, "the node to compute", func() bool {
		sample()
		return last-before >= 2*time.Second || len(responses) > 0
	})
	giveUp()
	if res := <-responses; res != nil {
		t.Fatalf("answered too early: %s", res)
	}
	left := computed(t, node)
	last = left
	await.True(t, "the node to be idle", func() bool { return sample() <= window/10 })
	t.Logf("the node computed for %s after its client had left", last-left)
	if last-left > time.Second {
		t.Errorf("the node computed for %s after its client had left", last-left)
	}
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
