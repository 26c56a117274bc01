package console_test

import (
	"context"
	"testing"

	"github.com/floeberg/floeberg/test/await"
	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
)

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
}

// start starts a cluster for one test.
func start(t *testing.T, o cluster.Options) *cluster.Cluster {
	t.Helper()
	skipIfShort(t)
	return cluster.Start(t, o)
}

// do sends a request and fails the test if the answer has another status.
func do(t *testing.T, c *client.Client, want int, r client.Request) *client.Response {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), await.Patience)
	defer cancel()
	res, err := c.Do(ctx, r)
	if err != nil {
		t.Fatal(err)
	}
	if res.Status != want {
		t.Fatalf("%s %s: want %d, got %s", r.Method, r.Path, want, res)
	}
	return res
}
