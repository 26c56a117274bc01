//go:build integration

package cluster_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// Ctrl-C during a migration leaves each table in exactly one catalog, and none locked.
func TestInterruptedFence(t *testing.T) {
	t.Parallel()
	const tables = 30
	nodes, metastore := start(t, cluster.Options{Nodes: 1}), hivetest.Start(t)
	c := nodes.Client()
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	pathOf := func(n int) string { return fmt.Sprintf("%s/tables/t%d", c.NamespacePath("sales"), n) }
	for n := range tables {
		var made struct {
			File string `json:"metadata-location"`
		}
		if res, err := c.CreateTable(t.Context(), "sales", fmt.Sprint("t", n)); err != nil || res.Decode(&made) != nil {
			t.Fatal(res, err)
		}
		must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: pathOf(n) + "/unregister"})
		metastore.PutTable(hivetest.Iceberg("sales", fmt.Sprint("t", n), made.File))
	}
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), binary, "import", metastore.URL, "--fence", "--addr", nodes.Nodes[0].URL, "--key", cluster.Key)
	var printed bytes.Buffer
	cmd.Stdout, cmd.Stderr = &printed, &printed
	started := make(chan *os.Process, 1)
	interrupt := sync.OnceValue(func() error { return (<-started).Signal(os.Interrupt) })
	metastore.Before(func(method string) {
		if strings.HasPrefix(method, "alter_table") && interrupt() != nil {
			t.Error(interrupt())
		}
	})
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	started <- cmd.Process
	if err := cmd.Wait(); err != nil && !strings.Contains(printed.String(), "repeat the command") {
		t.Errorf("%v\n%s", err, &printed)
	}
	for n := range tables {
		want := http.StatusNotFound
		if entry, _ := metastore.Table("sales", fmt.Sprint("t", n)); entry.Parameters["table_type"] != "ICEBERG" {
			want = http.StatusOK
		}
		must.Do(t, c, want, client.Request{Method: http.MethodGet, Path: pathOf(n)})
	}
	if locks := metastore.Locks(); len(locks) > 0 {
		t.Errorf("locks are left: %v", locks)
	}
}
