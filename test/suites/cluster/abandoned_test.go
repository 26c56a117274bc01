//go:build long_cluster

package cluster_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestWorkEndsWithItsRequest sends requests that would take minutes, and closes their connections. The node must stop working on these
// requests. Then the test expires 100,000 snapshots as engines do, with one update per snapshot. This commit must succeed.
func TestWorkEndsWithItsRequest(t *testing.T) {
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

// teamOfManyPolicies returns the key of a group that may list a namespace. Each table in the namespace is hidden from the group, and the node must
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

// abandon sends a request, and closes the connection after the node has used two seconds of CPU time. It fails the test unless the node soon becomes
// idle.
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
