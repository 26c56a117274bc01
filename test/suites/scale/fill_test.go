//go:build integration

package scale_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/suites/scale"
)

// fillWith creates a template table and the given number of copies. It returns the template's metadata.
func fillWith(t *testing.T, s *cluster.Cluster, count int) client.Object {
	t.Helper()
	fill, pattern := filler(t, s)
	fill(0, count)
	return pattern
}

// filler creates a template table, and returns a function and the template's metadata. The function creates copies of the template, numbered from
// first to last-1.
func filler(t *testing.T, s *cluster.Cluster) (fill func(first, last int), pattern client.Object) {
	t.Helper()
	c := s.Client()
	must(t, c, client.NamespaceRequest(c, nil, "many"))
	document := read[json.RawMessage](t, must(t, c, client.CreateTableRequest(c, "many", "pattern")))
	if err := json.Unmarshal(document, &pattern); err != nil {
		t.Fatal(err)
	}
	var ports []string
	for _, n := range s.Nodes {
		ports = append(ports, n.ClusterAddress())
	}
	filler, err := scale.NewFiller(ports, "many", s.Warehouse()+"/many", document)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(filler.Close)
	return func(first, last int) {
		t.Helper()
		begun := time.Now()
		if err := filler.Fill(t.Context(), first, last); err != nil {
			t.Fatal(err)
		}
		t.Logf("created %d tables in %s", last-first, time.Since(begun).Round(time.Second))
	}, pattern
}

// read parses the table metadata in the response to a load, a create or a commit.
func read[T any](t *testing.T, res *client.Response) T {
	t.Helper()
	var shown struct {
		Metadata T `json:"metadata"`
	}
	if err := res.Decode(&shown); err != nil {
		t.Fatal(err)
	}
	return shown.Metadata
}

func loadFilled(t *testing.T, c *client.Client, n int) client.Object {
	t.Helper()
	return read[client.Object](t, must(t, c, client.Request{Method: http.MethodGet, Path: c.TablePath("many", scale.Name(n))}))
}

// likePattern loads some of the tables. They must equal the template except for their identity
// and location.
func likePattern(t *testing.T, c *client.Client, pattern client.Object, some ...int) {
	t.Helper()
	slices.Sort(some)
	seen := make(map[any]bool)
	for _, n := range slices.Compact(some) {
		got := loadFilled(t, c, n)
		if id := got["table-uuid"]; seen[id] {
			t.Errorf("table %d has another table's UUID: %v", n, id)
		} else {
			seen[id] = true
		}
		for _, field := range []string{"table-uuid", "location"} {
			if got[field] == pattern[field] {
				t.Errorf("table %d has the template's %s: %v", n, field, got[field])
			}
			got[field] = pattern[field]
		}
		if diff := cmp.Diff(pattern, got); diff != "" {
			t.Errorf("table %d differs from the template (-template +table):\n%s", n, diff)
		}
	}
}

// commits sets a property on table n as a client would, and asserts that a load then returns the property.
func commits(t *testing.T, c *client.Client, n int) {
	t.Helper()
	id := loadFilled(t, c, n)["table-uuid"]
	must(t, c, client.CommitRequest(c, "many", scale.Name(n),
		[]client.Object{{"type": "assert-table-uuid", "uuid": id}},
		[]client.Object{{"action": "set-properties", "updates": client.Object{"filled": "in"}}}))
	got := loadFilled(t, c, n)
	properties, ok := got["properties"].(client.Object)
	if !ok || properties["filled"] != "in" || got["table-uuid"] != id {
		t.Errorf("table %d after a commit: %v", n, got)
	}
}
