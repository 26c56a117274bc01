//go:build long_clients || long_streams

package conformance_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/minioserver"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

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
