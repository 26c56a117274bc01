package catalog

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// withDev adds the warehouse "dev", whose store can't reach the default warehouse. Pass the result to site.node.
func (s *site) withDev() func(*Options) {
	s.t.Helper()
	root := "file://" + filepath.Join(filepath.Dir(s.dir), "dev")
	dev, err := provider.Open(root, storage.Config{})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = dev.Close() })
	s.log.Put(s.t, state.WarehouseKey("dev"), &state.Warehouse{Name: "dev", Root: root, PurgeDelayMs: warehouse.NoPurgeDelayMs})
	return func(o *Options) {
		o.Stores = func(_ context.Context, name string) (metadata.Store, error) {
			if name == "dev" {
				return dev, nil
			}
			return s.st, nil
		}
	}
}

func (s *site) decoded(c *Catalog, warehouse string, id Identifier) *iceberg.Table {
	s.t.Helper()
	t, err := c.LoadTable(s.t.Context(), warehouse, id, LoadOptions{Decode: true})
	if err != nil {
		s.t.Fatal(err)
	}
	return t.Decoded
}

// commitFiles adds a snapshot to a table of the default warehouse, with one manifest for each group of data files. The files are relative to
// the table's location, and are not written. The snapshot's id is one above its parent's.
func (s *site) commitFiles(c *Catalog, id Identifier, groups ...[]string) {
	s.t.Helper()
	t := s.decoded(c, "", id)
	snapshot, parentField := int64(1), ""
	if parent, ok := t.CurrentSnapshotID(); ok {
		snapshot, parentField = parent+1, fmt.Sprintf(`"parent-snapshot-id":%d,`, parent)
	}
	put := func(name string, body []byte) string {
		location := fmt.Sprintf("%s/metadata/%d-%s.avro", t.Location(), snapshot, name)
		if err := s.st.Put(s.t.Context(), location, body); err != nil {
			s.t.Fatal(err)
		}
		return location
	}
	var manifests []manifesttest.File
	for i, files := range groups {
		var entries []manifesttest.Entry
		for _, file := range files {
			entries = append(entries, manifesttest.Entry{Path: "file://" + filepath.Join(t.Location()[len("file://"):], file)})
		}
		manifests = append(manifests, manifesttest.File{Path: put(fmt.Sprint("m", i), manifesttest.Manifest(snapshot, entries))})
	}
	updates := fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,%s"sequence-number":%[1]d,"timestamp-ms":%[3]d,"manifest-list":%[4]q,
		"summary":{"operation":"overwrite"},"schema-id":0}},{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]`,
		snapshot, parentField, s.log.NowMs(), put("list", manifesttest.List(snapshot, manifests)))
	if _, err := c.CommitTable(s.t.Context(), ledger.Change{}, "", commit(s.t, id, `[]`, updates)); err != nil {
		s.t.Fatal(err)
	}
}

// cloneRequest returns the request to clone the current snapshot of a table into "dev", under the same name. It creates the namespace there.
func (s *site) cloneRequest(c *Catalog, id Identifier) CloneTable {
	s.t.Helper()
	if _, err := c.CreateNamespace(s.t.Context(), ledger.Change{}, "dev", id.Namespace, nil); err != nil && ledger.KindOf(err) != ledger.KindAlreadyExists {
		s.t.Fatal(err)
	}
	t := s.decoded(c, "", id)
	req := CloneTable{Identifier: id, SourceWarehouse: "default", Source: id, SourceUUID: t.UUID(), RequireOwner: func() error { return nil }}
	if snapshot, ok := t.CurrentSnapshotID(); ok {
		req.SnapshotID = &snapshot
	}
	return req
}

// clone carries out cloneRequest.
func (s *site) clone(c *Catalog, id Identifier) *Table {
	s.t.Helper()
	made, err := c.CloneTable(s.t.Context(), ledger.Change{}, "dev", s.cloneRequest(c, id))
	if err != nil {
		s.t.Fatal(err)
	}
	return made
}
