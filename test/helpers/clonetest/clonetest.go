// Package clonetest makes clones for tests that have a catalog. The tests inside of package catalog use their own site.clone.
package clonetest

import (
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// Clone clones the current snapshot of a table into another warehouse, under the same name. It creates the missing namespaces.
func Clone(t testing.TB, c *catalog.Catalog, from, to string, id catalog.Identifier) *catalog.Table {
	t.Helper()
	change := ledger.Change{Permissions: permit.Writer{}}
	for depth := range id.Namespace {
		if _, err := c.CreateNamespace(t.Context(), change, to, id.Namespace[:depth+1], nil); err != nil && ledger.KindOf(err) != ledger.KindAlreadyExists {
			t.Fatal(err)
		}
	}
	source, err := c.LoadTable(t.Context(), from, id, catalog.LoadOptions{Decode: true})
	if err != nil {
		t.Fatal(err)
	}
	req := catalog.CloneTable{Identifier: id, SourceWarehouse: from, Source: id, SourceUUID: source.Decoded.UUID(), RequireOwner: func() error { return nil }}
	if snapshot, ok := source.Decoded.CurrentSnapshotID(); ok {
		req.SnapshotID = &snapshot
	}
	made, err := c.CloneTable(t.Context(), change, to, req)
	if err != nil {
		t.Fatal(err)
	}
	return made
}
