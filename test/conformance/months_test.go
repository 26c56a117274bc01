//go:build long_months

package conformance_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/process"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// TestMonths runs daily jobs beside maintenance, with each simulated day lasting only
// seconds. months/main.py has the checks. The long version needs its jobs to run on time, so it runs alone.
func TestMonths(t *testing.T) {
	days := numberOf(t, "MONTHS_DAYS", long.Size(3, 60))
	if days < 30 {
		t.Parallel()
	}
	python := tool(t, "python.sh", "pyiceberg/requirements.txt", "duckdb/requirements.txt")
	store := minioserver.Start(t, "lake")
	c := cluster.Start(t, cluster.Options{
		Warehouse: "s3://lake/warehouse", Args: []string{"--s3-sts-endpoint", store.Endpoint},
		S3: &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	})
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	config, err := json.Marshal(map[string]any{
		"uris": c.URLs(), "admin": cluster.Key, "program": binary, "days": days,
		"store": map[string]string{"endpoint_override": store.Endpoint, "region": store.Region, "access_key": store.AccessKey, "secret_key": store.SecretKey},
	})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), python, "-u", "months/main.py", string(config))
	cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "PYTHONPATH=duckdb:steps:maintenance", "TMPDIR="+t.TempDir(), "OMP_NUM_THREADS=1", "AWS_EC2_METADATA_DISABLED=true")
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	if err := process.Start(cmd); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
}
