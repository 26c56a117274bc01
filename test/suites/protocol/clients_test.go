//go:build integration

package protocol_test

import (
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// This file tests requests of released clients that go beyond the protocol's specification.

// TestTrinoPlacesTables asks for a namespace's location, and stages a table in a directory below that location, as Trino does. The directory
// must stay empty, or Trino refuses to write to it.
func TestTrinoPlacesTables(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	top := must.Namespace(t, c)
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, map[string]string{"owner": "trino"}, top, "below"))
	for _, levels := range [][]string{{top}, {top, "below"}} {
		root := locationOf(t, c, levels...)
		for _, place := range []string{"/orders-5f3e1c9a8d", "/a/b c/orders-77", "/ünï+code-1"} {
			name := client.NewName("orders")
			stage := client.Request{
				Method: http.MethodPost, Path: c.NamespacePath(levels...) + "/tables",
				Body: client.Object{"name": name, "schema": client.Schema(), "location": root + place, "stage-create": true},
			}
			staged := must.TableOf(t, must.Do(t, c, http.StatusOK, stage))
			if staged.Metadata.Location != root+place {
				t.Fatalf("want location %s, staged at %s", root+place, staged.Metadata.Location)
			}
			err := filepath.WalkDir(folder(staged.Metadata.Location), func(path string, d fs.DirEntry, err error) error {
				if err == nil && !d.IsDir() {
					t.Errorf("a staged create left the file %s", path)
				}
				return err
			})
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				t.Fatal(err)
			}
			// The client writes its first files and commits them.
			data := filepath.Join(folder(staged.Metadata.Location), "data", "1.parquet")
			if err := os.MkdirAll(filepath.Dir(data), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(data, []byte("PAR1"), 0o600); err != nil {
				t.Fatal(err)
			}
			commit := client.Request{
				Method: http.MethodPost, Path: c.NamespacePath(levels...) + "/tables/" + name,
				Body: client.Object{"requirements": []client.Object{{"type": "assert-create"}}, "updates": createUpdates(staged)},
			}
			landed := must.TableOf(t, must.Do(t, c, http.StatusOK, commit))
			if landed.Metadata.Location != staged.Metadata.Location || !strings.HasPrefix(landed.MetadataLocation, staged.Metadata.Location+"/") {
				t.Errorf("staged at %s, committed at %s with %s", staged.Metadata.Location, landed.Metadata.Location, landed.MetadataLocation)
			}
			if _, err := os.Stat(data); err != nil {
				t.Errorf("the client's file: %v", err)
			}
		}
	}
}

// TestTrinoPlacesViews creates a view at a location that Trino chooses.
func TestTrinoPlacesViews(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	location := locationOf(t, c, ns) + "/" + client.NewName("view") + "-5f3e1c9a8d"
	view := viewBody(ns, "v")
	view["location"] = location
	var made struct {
		MetadataLocation string `json:"metadata-location"`
		Metadata         struct{ Location string }
	}
	res := must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.NamespacePath(ns) + "/views", Body: view})
	if err := res.Decode(&made); err != nil {
		t.Fatal(err)
	}
	if made.Metadata.Location != location || !strings.HasPrefix(made.MetadataLocation, location+"/") {
		t.Errorf("want location %s, got %s with %s", location, made.Metadata.Location, made.MetadataLocation)
	}
}

// TestDuckDBWritesAfterAStagedCreate checks that the metadata folder exists after a staged
// create, because DuckDB does not create it.
func TestDuckDBWritesAfterAStagedCreate(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	ns := must.Namespace(t, c)
	for i := range s.Nodes {
		stage := client.CreateTableRequest(c, ns, client.NewName("duck"))
		stage.Body.(client.Object)["stage-create"] = true
		staged := must.TableOf(t, must.Do(t, s.At(i), http.StatusOK, stage))
		entries, err := os.ReadDir(filepath.Join(folder(staged.Metadata.Location), "metadata"))
		if err != nil || len(entries) != 0 {
			t.Errorf("node %d: want an empty metadata/ in %s, got %v, %v", i, staged.Metadata.Location, entries, err)
		}
	}
}

// TestSeparatorThatAlwaysWorks uses 0x1F to separate the levels of nested namespaces on every kind of path. The Rust client, DuckDB and Trino
// always send 0x1F, even if the catalog advertises another separator.
func TestSeparatorThatAlwaysWorks(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	top := must.Namespace(t, c)
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, top, "b.c"))
	path := c.NamespacePath() + "/" + top + "%1Fb.c"
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodHead, Path: path})
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: path + "/properties", Body: `{"updates": {"a": "1"}, "removals": []}`})
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: path + "/tables", Body: client.Object{"name": "t", "schema": client.Schema()}})
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: path + "/views", Body: viewBody(top, "v")})
	must.Do(t, c, http.StatusOK, client.Get(path+"/tables/t"))
	must.Do(t, c, http.StatusOK, client.Get(path+"/views/v"))
	for _, listing := range []string{path + "/tables", path + "/views"} {
		var list struct {
			Identifiers []struct{ Namespace []string }
		}
		if err := must.Do(t, c, http.StatusOK, client.Get(listing)).Decode(&list); err != nil {
			t.Fatal(err)
		}
		if len(list.Identifiers) != 1 || strings.Join(list.Identifiers[0].Namespace, "/") != top+"/b.c" {
			t.Errorf("%s: %+v", listing, list.Identifiers)
		}
	}
	must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+"?parent="+top+"%1Fb.c"))
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: path + "/tables/t"})
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: path + "/views/v"})
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: path})
}

// locationOf returns the location of a namespace.
func locationOf(t *testing.T, c *client.Client, levels ...string) string {
	t.Helper()
	var info struct{ Properties map[string]string }
	if err := must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath(levels...))).Decode(&info); err != nil {
		t.Fatal(err)
	}
	location := info.Properties["location"]
	if location == "" {
		t.Fatalf("namespace %v has no location", levels)
	}
	return location
}

// createUpdates returns the updates that commit a staged table.
func createUpdates(staged *client.Table) []client.Object {
	return []client.Object{
		{"action": "assign-uuid", "uuid": staged.Metadata.UUID},
		{"action": "upgrade-format-version", "format-version": 2},
		{"action": "add-schema", "schema": client.Schema(), "last-column-id": 2},
		{"action": "set-current-schema", "schema-id": -1},
		{"action": "add-spec", "spec": client.Object{"spec-id": 0, "fields": []client.Object{}}},
		{"action": "set-default-spec", "spec-id": -1},
		{"action": "add-sort-order", "sort-order": client.Object{"order-id": 0, "fields": []client.Object{}}},
		{"action": "set-default-sort-order", "sort-order-id": -1},
		{"action": "set-location", "location": staged.Metadata.Location},
	}
}

// viewBody returns the body of a request that creates a view.
func viewBody(ns, name string) client.Object {
	return client.Object{
		"name": name, "schema": client.Schema(), "properties": client.Object{},
		"view-version": client.Object{
			"version-id": 1, "schema-id": 0, "timestamp-ms": 1_780_000_000_000,
			"summary": client.Object{"engine-name": "test"}, "default-namespace": []string{ns},
			"representations": []client.Object{{"type": "sql", "sql": "SELECT 1 AS id, '' AS data", "dialect": "trino"}},
		},
	}
}

// folder returns the local path of a location.
func folder(location string) string { return strings.TrimPrefix(location, "file://") }
