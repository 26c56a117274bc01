//go:build integration || upgrades || engines

package cluster_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// start starts a cluster for one test.
func start(t testing.TB, o cluster.Options) *cluster.Cluster {
	t.Helper()
	needProcesses(t)
	return cluster.Start(t, o)
}

func needProcesses(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
}

// within returns a context with a timeout for one step of a test.
func within(t testing.TB, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// patient returns a context for one step of a test. Its timeout is long, and only stops a step that hangs.
func patient(t testing.TB) context.Context { return within(t, await.Timeout) }

// awaitCluster waits until all nodes are ready.
func awaitCluster(t testing.TB, c *cluster.Cluster) {
	t.Helper()
	if err := c.AwaitReady(patient(t)); err != nil {
		t.Fatal(err)
	}
}

// awaitNode waits until one node is ready.
func awaitNode(t testing.TB, n *cluster.Node) {
	t.Helper()
	await.Success(t, n.ID+" to be ready", func() error { return n.Ready(t.Context()) })
}

// scrape returns the metrics of a running node, which may be too busy to respond at once.
func scrape(t testing.TB, n *cluster.Node) (m cluster.Metrics) {
	t.Helper()
	await.Success(t, "the metrics of "+n.ID, func() (err error) {
		m, err = n.Metrics(t.Context())
		return err
	})
	return m
}

// forbidWarnings fails the test if a warning or an error in a log contains one of the texts. Tests name the forbidden
// warnings, because a busy machine causes other warnings: of slow requests, slow disks and elections.
func forbidWarnings(t testing.TB, log string, texts ...string) {
	t.Helper()
	for line := range strings.Lines(log) {
		warning := strings.Contains(line, "level=WARN") || strings.Contains(line, "level=ERROR")
		slow := strings.Contains(line, `msg="slow `) // such a line can contain the path of any request or file
		if warning && !slow && slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(line, text) }) {
			t.Errorf("a node warns: %s", line)
		}
	}
}
