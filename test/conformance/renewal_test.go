//go:build long_clients

package conformance_test

import (
	"context"
	"flag"
	"testing"
	"time"
)

var renewing = flag.Duration("renewing", 150*time.Second, "how long the engines of TestCredentialsOfAMinute work")

// TestCredentialsOfAMinute runs engines for much longer than their temporary credentials are valid.
func TestCredentialsOfAMinute(t *testing.T) {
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
	if store.Expired() == 0 {
		t.Error("no credentials have expired")
	}
}
