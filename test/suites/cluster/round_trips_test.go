//go:build integration

package cluster_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// waveGate is a proxy in front of a store. A wave is a set of requests that are expected to run concurrently. The proxy
// blocks each request for a table's files until the whole wave has arrived, so requests that are sent sequentially hang,
// however fast the machine is. Deletions of single files are not blocked, because no operation waits for them.
type waveGate struct {
	store http.Handler

	mu      sync.Mutex
	waves   []int // the sizes of the remaining waves; if nil, no request is blocked
	held    []string
	open    chan struct{}
	surplus []string
}

func (g *waveGate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	open, request := g.open, r.Method+" "+r.URL.Path
	switch {
	case g.waves == nil || r.Method == http.MethodDelete || !strings.Contains(r.URL.Path, "/metadata/"):
		open = nil
	case len(g.waves) == 0:
		g.surplus, open = append(g.surplus, request), nil
	default:
		if g.held = append(g.held, request); len(g.held) == g.waves[0] {
			close(g.open)
			g.waves, g.held, g.open = g.waves[1:], nil, make(chan struct{})
		}
	}
	g.mu.Unlock()
	if open != nil {
		select {
		case <-open:
		case <-r.Context().Done():
		}
	}
	g.store.ServeHTTP(w, r)
}

// want runs the given function, and checks that the resulting store requests arrive in the given waves. Each value in waves is the number of
// requests that must be sent in parallel in one round trip.
func (g *waveGate) want(t *testing.T, operation string, do func(), waves ...int) {
	t.Helper()
	g.mu.Lock()
	g.waves, g.held, g.surplus, g.open = append([]int{}, waves...), nil, nil, make(chan struct{})
	g.mu.Unlock()
	defer func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		if len(g.waves) > 0 || len(g.surplus) > 0 {
			t.Errorf("%s: the waves %v of %v did not pass; held: %q; surplus: %q", operation, g.waves, waves, g.held, g.surplus)
		}
		g.waves = nil
	}()
	do()
}

// TestRoundTrips verifies the table of round trips in docs/benchmarks.md.
func TestRoundTrips(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	store := s3server.Start(t)
	store.CreateBucket(t, "lake")
	gate := &waveGate{store: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: store.Address()})}
	proxy := httptest.NewServer(gate)
	t.Cleanup(proxy.Close)
	nodes := start(t, cluster.Options{
		PurgeAtOnce: true,
		Nodes:       1, Warehouse: "s3://lake/warehouse",
		S3: &cluster.S3{Endpoint: proxy.URL, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	})
	files, err := minio.New(store.Address(), &minio.Options{Creds: credentials.NewStaticV4(store.AccessKey, store.SecretKey, ""), Region: store.Region})
	if err != nil {
		t.Fatal(err)
	}
	put := func(location string, body []byte) string {
		if _, err := files.PutObject(t.Context(), "lake", strings.TrimPrefix(location, "s3://lake/"), bytes.NewReader(body), int64(len(body)),
			minio.PutObjectOptions{DisableContentSha256: true}); err != nil {
			t.Fatal(err)
		}
		return location
	}
	c := nodes.Client()
	ns := must.Namespace(t, c)
	post := func(status int, path string, body any) func() {
		return func() { must.Do(t, c, status, client.Request{Method: http.MethodPost, Path: path, Body: body}) }
	}

	var name string
	var table *client.Table
	gate.want(t, "create", func() { name, table = must.Table(t, c, ns) }, 1)
	gate.want(t, "staged create", post(http.StatusOK, c.NamespacePath(ns)+"/tables", client.Object{"name": "staged", "schema": client.Schema(), "stage-create": true}))
	gate.want(t, "load", func() { must.Load(t, c, ns, name) })
	gate.want(t, "view", post(http.StatusOK, c.NamespacePath(ns)+"/views", client.Object{"name": "v", "schema": client.Schema(), "view-version": client.Object{
		"version-id": 1, "schema-id": 0, "timestamp-ms": 1, "summary": client.Object{}, "default-namespace": []string{ns},
		"representations": []client.Object{{"type": "sql", "sql": "select 1", "dialect": "spark"}},
	}}), 1)

	var listed []manifesttest.File
	for i := range 8 {
		id, folder := client.NewSnapshotID(), table.Metadata.Location
		body := manifesttest.Manifest(id, []manifesttest.Entry{{Path: fmt.Sprintf("%s/data/%d.parquet", folder, i)}})
		listed = append(listed, manifesttest.File{Path: put(fmt.Sprintf("%s/metadata/%d-m0.avro", folder, id), body), Length: int64(len(body))})
		put(fmt.Sprintf("%s/metadata/snap-%d.avro", folder, id), manifesttest.List(id, listed))
		requirements, updates := table.Append("main", id)
		gate.want(t, "append", func() {
			table = must.TableOf(t, must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, requirements, updates)))
		}, 1)
	}
	gate.want(t, "drop", func() {
		must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name)})
	})
	gate.want(t, "register", post(http.StatusOK, c.NamespacePath(ns)+"/register", client.Object{"name": name, "metadata-location": table.MetadataLocation}), 1, 8)
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPatch, Path: warehousesPath + "/default", Body: client.Object{"server_planning": true}})
	plan := post(http.StatusOK, c.TablePath(ns, name)+"/plan", client.Object{"filter": true})
	gate.want(t, "first plan", plan, 1, 8)
	gate.want(t, "second plan", plan)
	post(http.StatusOK, warehousesPath+"/default/namespaces/"+ns+"/tables/"+name+"/adopt", client.Object{})()
	gate.want(t, "purge", func() {
		must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name) + "?purgeRequested=true"})
		await.True(t, "the purge", func() bool {
			_, err := files.StatObject(t.Context(), "lake", strings.TrimPrefix(table.MetadataLocation, "s3://lake/"), minio.StatObjectOptions{})
			return err != nil
		})
	}, 1, 8, 8, 1, 8, 8) // waves: metadata file, manifest lists, manifests, oldest metadata file; then the search for shared files

	name, table = must.Table(t, c, ns)
	rebased := func() {
		id := client.NewSnapshotID()
		added := put(fmt.Sprintf("%s/metadata/%d-m0.avro", table.Metadata.Location, id), manifest.Adding(fmt.Sprint(table.Metadata.Location, "/data/", id)))
		put(fmt.Sprintf("%s/metadata/snap-%d.avro", table.Metadata.Location, id), manifest.NewList(2, -1).Add(added, id, 1, 0, 1, false).File(-1, 1, 0))
		requirements, updates := table.Append("main", id)
		commit := client.CommitRequest(c, ns, name, requirements, updates)
		commit.Header = http.Header{"Floeberg-Rebase-Appends": {"true"}}
		must.Do(t, c, http.StatusOK, commit)
	}
	gate.want(t, "append that may be rebased", rebased, 1, 1, 1)
	gate.want(t, "rebased append", rebased, 1, 1, 2)

	ns = must.Namespace(t, c)
	var changes []client.Object
	for range 40 {
		name, _ := must.Table(t, c, ns)
		changes = append(changes, client.Object{
			"identifier":   client.Object{"namespace": []string{ns}, "name": name},
			"requirements": []client.Object{}, "updates": []client.Object{client.SetProperty("a", "b")},
		})
	}
	gate.want(t, "transaction", post(http.StatusNoContent, "/v1/default/transactions/commit", client.Object{"table-changes": changes}), 40)
	gate.want(t, "table verify", func() {
		if code, _, stderr := floeberg(t, nodes.Nodes[0].URL, "table", "verify", "--namespace", ns); code != 0 {
			t.Errorf("exit code %d: %s", code, stderr)
		}
	}, 16, 16, 16, 16, 8, 8)
}
