package conformance_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/test/await"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/haproxy"
)

// jobs are jobs of engines that know one address, that of HAProxy, and one credential.
type jobs struct {
	proxy *haproxy.Proxy
	// pause is the time between two rounds.
	pause time.Duration
	// meanwhile is called in the middle of each job.
	meanwhile func(context.Context) error
}

// balance runs HAProxy in front of a cluster.
func balance(t *testing.T, c *cluster.Cluster) *haproxy.Proxy {
	t.Helper()
	var nodes [3]string
	for i, url := range c.URLs() {
		nodes[i] = strings.TrimPrefix(url, "http://")
	}
	return haproxy.Start(t, nodes)
}

// newJobs prepares jobs in whose middle the leader is killed.
func newJobs(t *testing.T, c *cluster.Cluster) *jobs {
	t.Helper()
	var killing sync.Mutex
	return &jobs{proxy: balance(t, c), meanwhile: func(ctx context.Context) error {
		killing.Lock()
		defer killing.Unlock()
		return killLeader(ctx, t, c, time.Second)
	}}
}

// run runs a program that works in rounds, as steps/rounds.py describes.
func (j *jobs) run(t *testing.T, python, program string, config map[string]any) {
	t.Helper()
	folder := t.TempDir()
	begun, end := filepath.Join(folder, "begun"), filepath.Join(folder, "end")
	maps.Copy(config, map[string]any{"begun": begun, "end": end, "pause": j.pause.Seconds()})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		err := await.Check(ctx, "the first round of "+program, func(context.Context) error {
			_, err := os.Stat(begun)
			return err
		})
		if err == nil {
			err = j.meanwhile(ctx)
		}
		done <- errors.Join(err, os.WriteFile(end, nil, 0o600))
	}()
	defer func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}()
	runJob(t, python, program, config)
}

func (j *jobs) pyiceberg(t *testing.T, python string, properties map[string]string) {
	t.Helper()
	maps.Copy(properties, map[string]string{"type": "rest", "uri": j.proxy.URL, "warehouse": "default", "credential": credential})
	j.run(t, python, "pyiceberg/job.py", map[string]any{"properties": properties})
}

func (j *jobs) duckdb(t *testing.T, python string) {
	t.Helper()
	j.run(t, python, "duckdb/access.py", map[string]any{"attach": snippet(t, "DuckDB", j.proxy.URL, cluster.Key)})
}

// clickhouse runs ClickHouse on a table that the example for PyIceberg creates, because it can't
// create one with the catalog's credentials.
func (j *jobs) clickhouse(t *testing.T, python, pyiceberg string) {
	t.Helper()
	program := snippet(t, "PyIceberg", j.proxy.URL, cluster.Key)
	if printed, err := exec.CommandContext(t.Context(), pyiceberg, "-c", program).CombinedOutput(); err != nil {
		t.Fatalf("PyIceberg: %v\n%s", err, printed)
	}
	j.run(t, python, "clickhouse/job.py", map[string]any{"database": snippet(t, "ClickHouse", j.proxy.URL, cluster.Key)})
}

// spark runs Spark, which asks for credentials or for signatures.
func (j *jobs) spark(t *testing.T, spark sparkTools, delegation string) {
	t.Helper()
	shown := snippet(t, "Spark without credentials for the store", j.proxy.URL, cluster.Key)
	conf := properties(t, strings.NewReplacer("key-0123456789abcdef", authn.KeyID(cluster.Key), "remote-signing", delegation).Replace(shown))
	j.run(t, spark.python, "spark/without_credentials.py", map[string]any{"session": spark.session(t, conf), "catalog": "floeberg"})
}

// trino runs Trino with the configurations of docs/clients.md.
func (j *jobs) trino(t *testing.T, tools trinoTools, python, store string) {
	t.Helper()
	shown := func(heading string) string {
		return strings.NewReplacer(
			"key-0123456789abcdef", authn.KeyID(cluster.Key), "https://minio.example.com", store,
			"iceberg.rest-catalog.oauth2.token-exchange-enabled=false\n", "", // Trino knows it since version 479
		).Replace(snippet(t, heading, j.proxy.URL, cluster.Key))
	}
	url := tools.start(t, map[string]string{
		"floeberg": shown("Trino"), "keyed": shown("Trino with a credential"), "provided": shown("Trino with an identity provider"),
	})
	j.run(t, python, "trino/job.py", map[string]any{"url": url})
}
