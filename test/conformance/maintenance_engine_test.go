//go:build long_maintenance

package conformance_test

import (
	"encoding/json"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// TestHandOver makes the catalog start compactions in Spark and in Trino. The compactions must keep the sort order and apply deletes. If a
// compaction fails, the maintenance task must report the engine's error.
func TestHandOver(t *testing.T) {
	t.Parallel()
	spark, trino, store := newSparkTools(t), newTrinoTools(t), minioserver.Start(t, "lake")
	c := cluster.Start(t, cluster.Options{
		Nodes: 1, Warehouse: "s3://lake/warehouse", Args: []string{"--s3-sts-endpoint", store.Endpoint},
		S3: &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	})
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	url := c.Nodes[0].URL
	check := func(t *testing.T, table, engine, wrong string) {
		t.Helper()
		runJob(t, spark.python, "maintenance/hand_over.py", map[string]any{"uri": url, "token": cluster.Key, "program": binary, "table": table, "engine": engine, "wrong": wrong})
	}
	t.Run("Spark", func(t *testing.T) {
		engine := "sc://" + spark.startConnect(t, properties(t, snippet(t, "Spark", url, cluster.Key)))
		check(t, "its-a", engine, engine+"/;catalog=absent")
	})
	t.Run("Trino", func(t *testing.T) {
		settings := snippet(t, "Trino", url, cluster.Key)
		engine := "trino+" + trino.start(t, map[string]string{"lake": settings})
		check(t, "a-b' c", engine+"/lake", engine+"/absent")
	})
}

// startConnect runs a Spark Connect server with a configuration, and returns its address. The server's sessions use JVM-wide
// catalog settings, so the server can't share a JVM with other tests.
func (s sparkTools) startConnect(t *testing.T, conf map[string]string) string {
	t.Helper()
	folder, address := t.TempDir(), port.Address(t)
	maps.DeleteFunc(conf, func(key, value string) bool { return s.setInServer(t, key, value) })
	maps.Copy(conf, s.serverConf(folder))
	conf["spark.plugins"], conf["spark.master"] = "org.apache.spark.sql.connect.SparkConnectPlugin", "local[1]"
	conf["spark.connect.grpc.binding.address"], conf["spark.connect.grpc.binding.port"], _ = net.SplitHostPort(address)
	raw, err := json.Marshal(conf)
	file := filepath.Join(folder, "config.json")
	if err := errors.Join(err, os.WriteFile(file, raw, 0o600)); err != nil {
		t.Fatal(err)
	}
	var printed output.Buffer
	cmd := s.serverCommand(file)
	cmd.Stderr = &printed
	input, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut, process.Start(cmd)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(input.Close(), cmd.Wait()); err != nil || t.Failed() {
			t.Errorf("Spark has ended with %v:\n%s", err, printed.String())
		}
	})
	if err := json.NewDecoder(out).Decode(&map[string]string{}); err != nil {
		t.Fatal(err)
	}
	return address
}
