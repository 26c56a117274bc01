//go:build engines

package conformance_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// BenchmarkPreview measures the command "table head" on a table of 1 GB on MinIO, through each of three nodes in turn.
func BenchmarkPreview(b *testing.B) {
	python, store := tool(b, "python.sh", "pyiceberg/requirements.txt", "duckdb/requirements.txt"), minioserver.Start(b, "lake")
	var read, requests atomic.Int64
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: store.Address()})
	proxy.ModifyResponse = func(r *http.Response) error {
		read.Add(max(r.ContentLength, 0))
		requests.Add(1)
		return nil
	}
	counted := httptest.NewServer(proxy)
	b.Cleanup(counted.Close)
	c := cluster.Start(b, cluster.Options{
		Warehouse: "s3://lake/warehouse", Args: []string{"--s3-sts-endpoint", store.Endpoint},
		S3: &cluster.S3{Endpoint: counted.URL, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	})
	binary, err := cluster.Binary()
	if err != nil {
		b.Fatal(err)
	}
	write := exec.CommandContext(b.Context(), python, "maintenance/large_table.py", c.Nodes[0].URL, cluster.Key)
	write.Env = append(write.Environ(), "AWS_EC2_METADATA_DISABLED=true")
	printed, err := write.CombinedOutput()
	if err != nil {
		b.Fatalf("%v: %s", err, printed)
	}
	b.Logf("%s", printed)
	read.Store(0)
	requests.Store(0)
	for i := 0; b.Loop(); i++ {
		head := exec.CommandContext(b.Context(), binary, "table", "head", "lake.orders", "--addr", c.Nodes[i%len(c.Nodes)].URL, "--key", cluster.Key)
		if printed, err := head.CombinedOutput(); err != nil || bytes.Count(printed, []byte("\n")) != 21 {
			b.Fatalf("%v: %s", err, printed)
		}
	}
	b.ReportMetric(float64(read.Load())/1e6/float64(b.N), "MB-read/op")
	b.ReportMetric(float64(requests.Load())/float64(b.N), "store-requests/op")
}
