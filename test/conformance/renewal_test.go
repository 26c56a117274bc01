//go:build engines

package conformance_test

import (
	"context"
	"flag"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/minioserver"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

var renewing = flag.Duration("renewing", 0, "how long the engines of TestCredentialsOfAMinute work")

// startWithShortCredentials starts a cluster whose store refuses vended credentials after a short life.
func startWithShortCredentials(t *testing.T, nodes int, life time.Duration) (*cluster.Cluster, *storeproxy.Proxy) {
	t.Helper()
	server := minioserver.Start(t, "lake")
	store := storeproxy.Start(t, server.Endpoint)
	store.Expire(life)
	return cluster.Start(t, cluster.Options{
		Nodes: nodes, Warehouse: "s3://lake/warehouse",
		S3:   &cluster.S3{Endpoint: store.Endpoint, Region: server.Region, AccessKey: server.AccessKey, SecretKey: server.SecretKey},
		Args: []string{"--s3-sts-endpoint", store.Endpoint},
	}), store
}

// TestCredentialsOfAMinute runs engines for much longer than their temporary credentials are valid.
func TestCredentialsOfAMinute(t *testing.T) {
	if *renewing == 0 {
		t.Skip("runs with -renewing 10m -parallel 5 only")
	}
	pyiceberg, duckdb, clickhouse := environment(t, "pyiceberg"), environment(t, "duckdb"), environment(t, "clickhouse")
	spark, trino := newSparkTools(t), newTrinoTools(t)
	c, store := startWithShortCredentials(t, 3, time.Minute)
	jobs := &jobs{proxy: balance(t, c), pause: 10 * time.Second, meanwhile: func(ctx context.Context) error {
		wait(ctx, *renewing)
		return nil
	}}
	t.Run("engines", func(t *testing.T) {
		for name, job := range map[string]func(*testing.T){
			"PyIceberg":  func(t *testing.T) { jobs.pyiceberg(t, pyiceberg) },
			"DuckDB":     func(t *testing.T) { jobs.duckdb(t, duckdb) },
			"ClickHouse": func(t *testing.T) { jobs.clickhouse(t, clickhouse, pyiceberg) },
			"Spark":      func(t *testing.T) { jobs.spark(t, spark, "vended-credentials") },
			"Trino":      func(t *testing.T) { jobs.trino(t, trino, pyiceberg) },
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				job(t)
			})
		}
	})
	t.Logf("%d credentials ended meanwhile", store.Expired())
}
