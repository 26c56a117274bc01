package cluster_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/must"
)

// TestWorkEndsWithItsRequest closes the connections of requests that take minutes. The node must not
// compute on. Then it expires 100,000 snapshots as engines do, with one update for each.
func TestWorkEndsWithItsRequest(t *testing.T) {
	t.Parallel()
	const snapshots, bodyLimit = 100_000, 64 << 20
	c := start(t, cluster.Options{Nodes: 1})
	at, node := c.At(0), c.Nodes[0]
	ns := must.Namespace(t, at)
	file := c.Warehouse() + "/" + ns + "/streamed/metadata/v1.metadata.json"
	store, err := c.Store()
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if err := store.Put(t.Context(), file, manySnapshots(strings.TrimSuffix(file, "/metadata/v1.metadata.json"), snapshots+1)); err != nil {
		t.Fatal(err)
	}
	must.Do(t, at, http.StatusOK, client.Request{
		Method: http.MethodPost, Path: at.NamespacePath(ns) + "/register", Body: client.Object{"name": "streamed", "metadata-location": file},
	})
	commit := func(each string) client.Request {
		var updates strings.Builder
		for i := 1; i <= snapshots && updates.Len() < bodyLimit-1000; i++ {
			fmt.Fprintf(&updates, `,{"action":"remove-snapshots","snapshot-ids":[%d]}%s`, i, each)
		}
		return client.Request{Method: http.MethodPost, Path: at.TablePath(ns, "streamed"), Body: `{"requirements":[],"updates":[` + updates.String()[1:] + `]}`}
	}

	t.Run("commit at the limit of the body", func(t *testing.T) {
		property := `,{"action":"set-properties","updates":{"k":"` + strings.Repeat("v", bodyLimit/snapshots-110) + `"}}`
		abandon(t, at, node, commit(property))
	})
	t.Run("listing that policies filter", func(t *testing.T) {
		fillNamespace(t, c, ns, 10_000)
		team := at.With(func(o *client.Options) { o.Token = teamOfManyPolicies(t, at, ns) })
		abandon(t, team, node, client.Get(at.NamespacePath(ns)+"/tables"))
	})
	t.Run("one update for each snapshot", func(t *testing.T) {
		before := computed(t, node)
		must.Do(t, at, http.StatusOK, commit(""))
		took := computed(t, node) - before
		t.Logf("expired %d snapshots in %s of processor time", snapshots, took)
		if left := must.Load(t, at, ns, "streamed").Metadata.Snapshots; took > 5*time.Second || len(left) != 1 {
			t.Errorf("it took %s of processor time and left %d snapshots", took, len(left))
		}
	})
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

// teamOfManyPolicies returns the key of a group that may list a namespace. Each table in it is hidden,
// which takes thousands of policies to find out.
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
	answers := make(chan *client.Response, 1)
	before := computed(t, node)
	go func() {
		res, _ := at.Do(ctx, r) // without an answer, as its client gives up
		answers <- res
	}()
	err := cluster.Await(within(t, time.Minute), "the node to compute", func(context.Context) error {
		if spent := computed(t, node) - before; spent < 2*time.Second {
			return fmt.Errorf("%s so far", spent)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	giveUp()
	if res := <-answers; res != nil {
		t.Fatalf("answered too early: %s", res)
	}
	const window = 500 * time.Millisecond
	left, last, since := computed(t, node), computed(t, node), time.Now()
	err = cluster.Await(within(t, time.Minute), "the node to be idle", func(context.Context) error {
		if time.Since(since) < window {
			return fmt.Errorf("not measured")
		}
		now := computed(t, node)
		spent := now - last
		last, since = now, time.Now()
		if spent > window/10 {
			return fmt.Errorf("it computes %s of %s", spent, window)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the node computed for %s after its client had left", last-left)
	if last-left > time.Second {
		t.Errorf("the node computed for %s after its client had left", last-left)
	}
}

// computed returns the processor time that a node has used.
func computed(t *testing.T, n *cluster.Node) time.Duration {
	t.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", n.PID()))
	if err != nil {
		t.Skipf("no /proc to read processor times from: %v", err)
	}
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	var ticks int
	for _, field := range fields[11:13] { // in user and in kernel mode
		n, err := strconv.Atoi(field)
		if err != nil {
			t.Fatal(err)
		}
		ticks += n
	}
	return time.Duration(ticks) * 10 * time.Millisecond
}
