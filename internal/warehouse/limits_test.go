package warehouse_test

import (
	"encoding/json"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// A warehouse's read-only flag and format version limit apply from the next change on. This also holds for the default warehouse.
func TestLimitsOfAWarehouse(t *testing.T) {
	t.Parallel()
	y := newYard(t)
	set := func(readOnly bool, version uint32) {
		t.Helper()
		if _, err := y.Update(t.Context(), by(""), warehouse.Update{Name: "default", ReadOnly: &readOnly, MaxFormatVersion: &version}); err != nil {
			t.Fatal(err)
		}
	}
	create := func(name, version string) error {
		_, err := y.cat.CreateTable(t.Context(), by(""), "default", catalog.CreateTable{
			Identifier: catalog.Identifier{Namespace: catalog.Namespace{"db"}, Name: name},
			Schema:     json.RawMessage(`{"type":"struct","fields":[{"id":1,"name":"a","type":"long","required":false}]}`),
			Properties: map[string]string{"format-version": version},
		})
		return err
	}
	if _, err := y.cat.CreateNamespace(t.Context(), by(""), "default", catalog.Namespace{"db"}, nil); err != nil {
		t.Fatal(err)
	}
	if err := create("before", "3"); err != nil {
		t.Fatal(err)
	}
	set(false, 2)
	refused(t, create("new", "3"), ledger.KindInvalid, "up to version 2")
	if err := create("new", "2"); err != nil {
		t.Error(err)
	}
	set(true, 2)
	refused(t, create("more", "2"), ledger.KindReadOnly, "warehouse default is read only")
	_, err := y.cat.DropTable(t.Context(), by(""), "default", catalog.Identifier{Namespace: catalog.Namespace{"db"}, Name: "before"}, false)
	refused(t, err, ledger.KindReadOnly, "read only")
	set(false, 0)
	if err := create("more", "3"); err != nil {
		t.Error(err)
	}
}

// An update that does not mention ServerPlanning leaves it unchanged.
func TestServerPlanning(t *testing.T) {
	t.Parallel()
	y := newYard(t)
	q := y.folder("planned")
	q.Clients.ServerPlanning = true
	y.create(q)
	for _, tc := range []struct {
		warehouse.Update
		want bool
	}{{warehouse.Update{ReadOnly: new(true)}, true}, {warehouse.Update{ServerPlanning: new(false)}, false}, {warehouse.Update{ServerPlanning: new(true)}, true}} {
		tc.Name = "planned"
		info, err := y.Update(t.Context(), by(""), tc.Update)
		if err != nil {
			t.Fatal(err)
		}
		if info.Clients.ServerPlanning != tc.want {
			t.Errorf("%+v: %v", tc.Update, info.Clients.ServerPlanning)
		}
	}
}
