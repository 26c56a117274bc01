//go:build integration

package budgets_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/internal/app"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

const (
	adminKey  = "fb_test_0123456789abcdef"
	namespace = "sales"
)

// node runs in this process, so that reading its counters costs nothing.
type node struct {
	app   *app.App
	admin *client.Client
}

// startNode starts a single node with one namespace.
func startNode(t *testing.T, settings map[string]string) *node {
	t.Helper()
	flags := map[string]string{
		"node-id": "n1", "data-dir": t.TempDir(), "bootstrap-key": adminKey,
		"warehouse-maintenance": "all", // Each commit then also schedules maintenance.
		"http-listen":           "127.0.0.1:0", "cluster-listen": "127.0.0.1:0", "gossip-listen": "127.0.0.1:0",
	}
	maps.Copy(flags, settings)
	cfg, err := config.Load(config.Sources{Flags: flags})
	if err != nil {
		t.Fatal(err)
	}
	a, err := app.New(app.Options{Config: cfg, Version: "test"})
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	n := &node{app: a, admin: client.New(client.Options{URLs: []string{a.URL()}, Token: adminKey})}
	t.Cleanup(func() { n.stop(t) })
	await.Success(t, "the node to be ready", a.Ready)
	must.Do(t, n.admin, http.StatusOK, client.NamespaceRequest(n.admin, nil, namespace))
	return n
}

// stop stops the node. It is idempotent.
func (n *node) stop(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), await.Timeout)
	defer cancel()
	if err := n.app.Stop(ctx); err != nil {
		t.Error(err)
	}
}

// grantee returns the client of a user who is in 30 groups. The last group may write to the namespace.
func (n *node) grantee(t *testing.T) *client.Client {
	t.Helper()
	groups := make([]string, 30)
	for i := range groups {
		groups[i] = fmt.Sprintf("team%02d", i)
	}
	var created struct{ Key string }
	res := must.Do(t, n.admin, http.StatusOK, post("/management/v1/keys", client.Object{"name": "grantee", "groups": groups, "force": true}))
	if err := res.Decode(&created); err != nil {
		t.Fatal(err)
	}
	must.Do(t, n.admin, http.StatusOK, post("/management/v1/warehouses/default/grants",
		client.Object{"level": "write", "holder": "group:" + groups[len(groups)-1], "path": []string{namespace}}))
	return n.admin.With(func(o *client.Options) { o.Token = created.Key })
}
