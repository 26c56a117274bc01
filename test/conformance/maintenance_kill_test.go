//go:build engines

package conformance_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestMaintenanceBesideWriters lets Spark and PyIceberg write tables that are maintained every second, while workers and
// leaders are killed. MAINTENANCE_KILLS=20 goes on for more rounds.
func TestMaintenanceBesideWriters(t *testing.T) {
	t.Parallel()
	spark, c := newSparkTools(t), cluster.Start(t, cluster.Options{Maintenance: true})
	settings := client.Object{"interval_seconds": 1, "delete_delay_seconds": 10}
	if res, err := c.Client().Do(t.Context(), client.Request{Method: http.MethodPatch, Path: "/management/v1/maintenance", Body: settings}); err != nil || res.Status != http.StatusNoContent {
		t.Fatal(res, err)
	}
	j := &jobs{proxy: balance(t, c), pause: 200 * time.Millisecond, meanwhile: func(ctx context.Context) error {
		for range numberOf(t, "MAINTENANCE_KILLS", 1) {
			if err := errors.Join(awaitMaintained(ctx, c), killWorker(ctx, c), killLeader(ctx, t, c, time.Second)); err != nil {
				return err
			}
		}
		return errors.Join(awaitMaintained(ctx, c), await.Check(ctx, "a deletion", func(ctx context.Context) error { return hasDeleted(ctx, c) }))
	}}
	conf := properties(t, snippet(t, "Spark", j.proxy.URL, cluster.Key))
	conf["spark.sql.shuffle.partitions"], conf["spark.sql.catalog.floeberg.cache-enabled"] = "1", "false"
	j.run(t, spark.python, "maintenance/writers.py", map[string]any{"session": spark.session(t, conf), "uri": j.proxy.URL, "token": cluster.Key})
}

// awaitMaintained waits until each of the three tables has had another compaction.
func awaitMaintained(ctx context.Context, c *cluster.Cluster) error {
	since := time.Now().UnixMilli()
	for _, name := range []string{"appended", "v2", "v3"} {
		err := await.Check(ctx, "a compaction of "+name, func(ctx context.Context) error {
			res, err := c.Client().Do(ctx, client.Get("/v1/default/namespaces/busy/tables/"+name))
			if err != nil {
				return err
			}
			var table struct {
				Metadata struct {
					Snapshots []struct {
						Time    int64 `json:"timestamp-ms"`
						Summary map[string]string
					}
				}
			}
			err = res.Decode(&table)
			for _, s := range table.Metadata.Snapshots {
				if s.Time > since && s.Summary["floeberg.maintenance"] == "compact" {
					return nil
				}
			}
			return errors.Join(err, errors.New("there is none"))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func hasDeleted(ctx context.Context, c *cluster.Cluster) error {
	for _, n := range c.Nodes {
		if _, metrics, err := n.Get(ctx, "/metrics"); err == nil && strings.Contains(metrics, "floeberg_maintenance_deleted_files_total ") &&
			!strings.Contains(metrics, "floeberg_maintenance_deleted_files_total 0\n") {
			return nil
		}
	}
	return errors.New("no node has deleted a file")
}

// killWorker waits until any node has a worker process, and kills that worker.
func killWorker(ctx context.Context, c *cluster.Cluster) error {
	return await.Check(ctx, "a worker", func(context.Context) error {
		for _, n := range c.Nodes {
			lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", n.PID()))
			for _, list := range lists {
				children, _ := os.ReadFile(list) // the thread may have ended
				if pid, err := strconv.Atoi(strings.TrimSpace(string(children))); err == nil {
					return syscall.Kill(pid, syscall.SIGKILL)
				}
			}
		}
		return errors.New("none runs")
	})
}
