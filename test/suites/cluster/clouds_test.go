//go:build long_stores

package cluster_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/process"
	"github.com/floeberg/floeberg/test/servers/azurite"
	"github.com/floeberg/floeberg/test/servers/gcsserver"
)

// TestClouds runs nodes with a warehouse in Google Cloud Storage and in Azure. Tables are
// created there, an unreachable store is reported as such, and a purge deletes the files that
// the table's metadata lists.
func TestClouds(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	for name, begin := range map[string]func(t *testing.T) (server *process.Service, root string, o cluster.Options, cfg storage.Config){
		"gs": func(t *testing.T) (*process.Service, string, cluster.Options, storage.Config) {
			server := gcsserver.Start(t, "lake")
			return server.Service, "gs://lake/warehouse",
				cluster.Options{Args: []string{"--gcs-endpoint", server.Endpoint, "--gcs-no-auth"}},
				storage.Config{GCS: storage.GCSConfig{Endpoint: server.Endpoint, NoAuth: true}}
		},
		"abfss": func(t *testing.T) (*process.Service, string, cluster.Options, storage.Config) {
			server := azurite.Start(t, "lake")
			return server.Service, server.Location("lake") + "/warehouse",
				cluster.Options{Args: []string{"--azure-endpoint", server.Endpoint}, Env: []string{"FLOEBERG_AZURE_ACCOUNT_KEY=" + server.AccountKey}},
				storage.Config{Azure: storage.AzureConfig{Endpoint: server.Endpoint, AccountKey: server.AccountKey}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			server, root, o, cfg := begin(t)
			store, err := provider.Open(root, cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close()
			put := func(location string, body []byte) string {
				if err := store.Put(t.Context(), location, body); err != nil {
					t.Fatal(err)
				}
				return location
			}
			o.Warehouse, o.PurgeAtOnce = root, true
			s := start(t, o)
			c := s.Client()
			ns := must.Namespace(t, c)
			name, made := must.Table(t, c, ns)
			if !strings.HasPrefix(made.MetadataLocation, root+"/") {
				t.Fatalf("the table's metadata is at %s", made.MetadataLocation)
			}

			id := client.NewSnapshotID()
			place := made.Metadata.Location
			manifest := manifesttest.Manifest(id, []manifesttest.Entry{{Path: put(place+"/data/p=1/a b.parquet", nil)}})
			file := manifesttest.File{Path: put(fmt.Sprintf("%s/metadata/%d-m0.avro", place, id), manifest), Length: int64(len(manifest))}
			put(fmt.Sprintf("%s/metadata/snap-%d.avro", place, id), manifesttest.List(id, []manifesttest.File{file}))
			requirements, updates := made.Append("main", id)
			landed := must.TableOf(t, must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, requirements, updates)))
			for i := range s.Nodes {
				if got := must.Load(t, s.At(i), ns, name); got.MetadataLocation != landed.MetadataLocation {
					t.Errorf("node %d shows %s, not %s", i, got.MetadataLocation, landed.MetadataLocation)
				}
			}
			if found, err := store.Exists(t.Context(), landed.MetadataLocation); err != nil || !found {
				t.Errorf("the metadata file is there: %v, %v", found, err)
			}

			server.Stop()
			requirements, updates = landed.Append("main", client.NewSnapshotID())
			commit := client.CommitRequest(c, ns, name, requirements, updates)
			commit.Key = client.NoKey
			began := time.Now()
			res := must.Do(t, c, http.StatusServiceUnavailable, commit)
			t.Logf("a commit without the store was refused after %s", time.Since(began).Round(time.Millisecond))
			if res.Header.Get("Retry-After") == "" || res.Error().Code != http.StatusServiceUnavailable {
				t.Errorf("want Retry-After and an Iceberg error body, got %s %v", res, res.Header)
			}
			must.Load(t, c, ns, name)
			server.Restart(t)
			if after := must.TableOf(t, must.Do(t, c, http.StatusOK, commit)); len(after.Metadata.Snapshots) != 2 {
				t.Errorf("with the store back the table has %d snapshots, want 2", len(after.Metadata.Snapshots))
			}

			_, other := must.Table(t, c, ns)
			must.Do(t, c, http.StatusNoContent, purgeRequest(c, ns, name))
			done := awaitTask(t, c, ns, name, "done", 30*time.Second)
			t.Logf("the purge ended as %+v", done)
			var left []string
			for object, err := range store.List(t.Context(), root) {
				if err != nil {
					t.Fatal(err)
				}
				if !strings.Contains(object.Location, "/.floeberg-probe-") { // a node may be checking the store
					left = append(left, object.Location)
				}
			}
			if len(left) != 1 || left[0] != other.MetadataLocation {
				t.Errorf("after the purge there is %q, want only %s", left, other.MetadataLocation)
			}
		})
	}
}
