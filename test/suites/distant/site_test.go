//go:build distant

package distant_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/minioserver"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

var python = flag.String("python", "python3", "a Python with the requirements of test/conformance/duckdb")

const (
	bucket          = "lake"
	storeDelay      = 20 * time.Millisecond
	maintenancePath = "/management/v1/maintenance"
)

// site is a cluster whose store is a MinIO behind a proxy that delays each request.
type site struct {
	b         *testing.B
	store     *minioserver.Server
	near      *minio.Client // without the delay
	proxy     *storeproxy.Proxy
	cluster   *cluster.Cluster
	api       *client.Client
	namespace string
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func newSite(b *testing.B, nodes int) *site {
	// MinIO keeps its files in memory, so that no disk adds to the delay.
	directory, err := os.MkdirTemp("/dev/shm", "floeberg-minio-")
	check(b, err)
	b.Cleanup(func() { os.RemoveAll(directory) })
	s := &site{b: b, store: minioserver.StartIn(b, directory, bucket)}
	s.near, err = minio.New(s.store.Address(), &minio.Options{Creds: credentials.NewStaticV4(s.store.AccessKey, s.store.SecretKey, ""), Region: s.store.Region})
	check(b, err)
	s.proxy = storeproxy.Start(b, s.store.Endpoint)
	s.proxy.Set(storeproxy.Fault{Delay: storeDelay})
	s.cluster = cluster.Start(b, cluster.Options{
		Nodes: nodes, Warehouse: "s3://" + bucket + "/warehouse", Maintenance: true, Args: []string{"--s3-sts-endpoint", s.store.Endpoint},
		S3: &cluster.S3{Endpoint: s.proxy.Endpoint, Region: s.store.Region, AccessKey: s.store.AccessKey, SecretKey: s.store.SecretKey},
	})
	s.api = s.cluster.Client()
	s.namespace = must.Namespace(b, s.api)
	return s
}

// call sends a request that must succeed, and decodes the response unless into is nil.
func (s *site) call(method, path string, body, into any) {
	s.b.Helper()
	response := must.Send(s.b, s.api, client.Request{Method: method, Path: path, Body: body})
	if response.Status >= http.StatusMultipleChoices {
		s.b.Fatalf("%s %s: %s", method, path, response)
	}
	if into != nil {
		check(s.b, response.Decode(into))
	}
}

// poll repeats a GET until the response meets a condition. Each request adds to the nodes' CPU time.
func poll[T any](s *site, every time.Duration, path string, holds func(T) bool) T {
	for ticks := time.Tick(every); ; <-ticks {
		var response T
		s.call(http.MethodGet, path, nil, &response)
		if holds(response) {
			return response
		}
	}
}

// maintain runs one part of maintenance, and returns its result.
func (t *table) maintain(part string) management.MaintenanceResult {
	path := "/management/v1/warehouses/default/namespaces/" + t.namespace + "/tables/" + t.name + "/maintain"
	var task management.Task
	t.call(http.MethodPost, path, management.MaintainTable{Only: []string{part}}, &task)
	task = poll(t.site, 50*time.Millisecond, path+"/"+task.ID, func(task management.Task) bool { return task.FinishedAt != nil })
	if len(task.Results) != 1 || task.Results[0].Outcome != "done" {
		t.b.Fatalf("the run has ended with %+v", task)
	}
	return task.Results[0]
}

// duckDB runs a job of with_duckdb.py.
func (s *site) duckDB(endpoint string, job client.Object) (rows []string, wall time.Duration) {
	job["secret"] = []string{strings.TrimPrefix(endpoint, "http://"), s.store.Region, s.store.AccessKey, s.store.SecretKey}
	input, err := json.Marshal(job)
	check(s.b, err)
	cmd := exec.CommandContext(s.b.Context(), *python, "-B", "with_duckdb.py")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), os.Stderr
	output, err := cmd.Output()
	check(s.b, err)
	var result struct {
		Rows    []string
		Seconds float64
	}
	check(s.b, json.Unmarshal(output, &result))
	return result.Rows, time.Duration(result.Seconds * float64(time.Second))
}

// rows returns the number of rows and a checksum of each table, as DuckDB reads it without the delay.
func (s *site) rows(tables ...*table) []string {
	var locations []string
	for _, t := range tables {
		locations = append(locations, t.load().MetadataLocation)
	}
	rows, _ := s.duckDB(s.store.Endpoint, client.Object{"tables": locations})
	return rows
}

func (s *site) expectRows(got []string, want string) {
	s.b.Helper()
	for _, rows := range got {
		if rows != want {
			s.b.Fatalf("got %s, want %s", rows, want)
		}
	}
}

// copyWithDuckDB copies the table's original files through the delay, and returns the wall time. With patterns, DuckDB gets the sizes of the
// files from a listing, and needs no HEAD request for each.
func (t *table) copyWithDuckDB(wantRows string) time.Duration {
	job := client.Object{"copy": "s3://" + bucket + "/duckdb/" + t.name, "data": []string{t.locate("data/in-*")}, "deletes": nil, "partition": ""}
	if len(t.deletes) > 0 {
		job["deletes"] = []string{t.locate("data/merge-*")}
	}
	if t.shape.partitions > 0 {
		job["partition"] = columnName(partitionColumn)
	}
	rows, wall := t.duckDB(t.proxy.Endpoint, job)
	t.expectRows(rows, wantRows)
	return wall
}
