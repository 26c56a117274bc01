// Package must sends requests for a test, and fails the test unless they get the expected response.
package must

import (
	"context"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// Send sends a request and returns the response whatever its status.
func Send(t testing.TB, c *client.Client, r client.Request) *client.Response {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), await.Timeout)
	defer cancel()
	res, err := c.Do(ctx, r)
	if err != nil {
		t.Fatal(err)
	}
	return res
}

// Do is like Send, but the response must have the wanted status.
func Do(t testing.TB, c *client.Client, want int, r client.Request) *client.Response {
	t.Helper()
	res := Send(t, c, r)
	if res.Status != want {
		t.Fatalf("%s %s: want %d, got %s", r.Method, r.Path, want, res)
	}
	return res
}

// Refuse is like Do, but the response must be an Iceberg error of the wanted type.
func Refuse(t testing.TB, c *client.Client, want int, wantType string, r client.Request) client.Error {
	t.Helper()
	res := Do(t, c, want, r)
	e := res.Error()
	if e.Code != want || e.Type != wantType || e.Message == "" {
		t.Fatalf("%s %s: want an Iceberg error %s with code %d, got %s", r.Method, r.Path, wantType, want, res)
	}
	return e
}

// Namespace creates a namespace and returns its name.
func Namespace(t testing.TB, c *client.Client) string {
	t.Helper()
	ns := client.NewName("ns")
	Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, ns))
	return ns
}

// Table creates a table and returns it with its name.
func Table(t testing.TB, c *client.Client, ns string) (string, *client.Table) {
	t.Helper()
	name := client.NewName("t")
	return name, TableOf(t, Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, name)))
}

// Load loads a table.
func Load(t testing.TB, c *client.Client, ns, name string) *client.Table {
	t.Helper()
	return TableOf(t, Do(t, c, http.StatusOK, client.Get(c.TablePath(ns, name))))
}

// Append appends a snapshot to a table that has no other writer.
func Append(t testing.TB, c *client.Client, ns, name string) *client.Table {
	t.Helper()
	requirements, updates := Load(t, c, ns, name).Append("main", client.NewSnapshotID())
	return TableOf(t, Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, requirements, updates)))
}

// Grow appends many snapshots to a table that has no other writer, in a few large commits.
func Grow(t testing.TB, c *client.Client, ns, name string, snapshots int) {
	t.Helper()
	now := Load(t, c, ns, name)
	parent, sequence := now.Metadata.Current(), now.Metadata.LastSequenceNumber
	for left := snapshots; left > 0; {
		n := min(left, 1000)
		left -= n
		requirements := []client.Object{client.AssertRef("main", parent)}
		var updates []client.Object
		for range n {
			id := client.NewSnapshotID()
			sequence++
			updates = append(updates, client.Object{"action": "add-snapshot", "snapshot": now.NewSnapshot(id, parent, sequence)})
			parent = id
		}
		updates = append(updates, client.SetRef("main", parent))
		Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, requirements, updates))
	}
}

// TableOf returns the table in a response.
func TableOf(t testing.TB, res *client.Response) *client.Table {
	t.Helper()
	table, err := res.Table()
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// HaveMaintenance checks the maintenance setting of a warehouse.
func HaveMaintenance(t testing.TB, c *client.Client, warehouse, want string) {
	t.Helper()
	var got struct{ Maintenance string }
	if err := Do(t, c, http.StatusOK, client.Get("/management/v1/warehouses/"+warehouse)).Decode(&got); err != nil {
		t.Fatal(err)
	}
	if got.Maintenance != want {
		t.Errorf("warehouse %s has the maintenance %q, want %q", warehouse, got.Maintenance, want)
	}
}
