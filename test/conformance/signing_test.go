//go:build engines

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// TestSigning runs PyIceberg and Spark without credentials for the object store. The store can't vend credentials, so the nodes
// sign the engines' requests. In the middle of each job the leader is killed.
func TestSigning(t *testing.T) {
	t.Parallel()
	python, spark := environment(t, "pyiceberg"), newSparkTools(t)
	server := s3server.Start(t)
	server.CreateBucket(t, "lake")
	c := cluster.Start(t, cluster.Options{
		Warehouse: "s3://lake/warehouse",
		S3:        &cluster.S3{Endpoint: server.Endpoint, Region: server.Region, AccessKey: server.AccessKey, SecretKey: server.SecretKey},
	})
	jobs := newJobs(t, c)
	together(t, map[string]func(*testing.T){
		"PyIceberg": func(t *testing.T) {
			suite{python: python, env: []string{
				"FLOEBERG_TEST_CREDENTIAL=" + credential,
				"FLOEBERG_TEST_OWN_ACCESS_KEY=" + server.AccessKey, "FLOEBERG_TEST_OWN_SECRET_KEY=" + server.SecretKey,
				"PYICEBERG_MAX_WORKERS=1", // docs/engine-faults.md has the reason
				s3server.PyArrowSetting,
			}}.run(t, c, "test_signing.py")
			jobs.pyiceberg(t, python)
		},
		"Spark": func(t *testing.T) { jobs.spark(t, spark, "remote-signing") },
	})
}
