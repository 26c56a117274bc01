package maintenance_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// This test is not parallel, because it counts the reads of the whole process.
func TestUsageAndStatusOfManyTablesTakeFewReads(t *testing.T) {
	const tables = 300
	s := apitest.NewSite(t)
	schedule := s.Maintenance(s.Catalog())
	s.Log.Put(t, state.NamespaceKey("default", []string{"n"}), &state.Namespace{Path: []string{"n"}})
	for i := range tables {
		id := fmt.Appendf(nil, "%016d", tables-i)
		s.Log.Put(t, state.TableKey("default", []string{"n"}, fmt.Sprint(i)), &state.Table{Id: id})
		s.Log.Put(t, state.MaintenanceKey(id), &state.TableMaintenance{DueMs: 1, RanMs: uint64(i), Usage: &state.TableUsage{Files: int64(i)}})
		path, id := []string{"n", "0"}, fmt.Appendf(nil, "d%015d", i)
		s.Log.Put(t, state.DroppedKey("default", state.SpaceTable, path, id), &state.Dropped{
			Warehouse: "default", Path: path, Id: id, Object: &state.Dropped_Table{Table: &state.Table{Id: id, Location: fmt.Sprint(s.Root, "/default/", i, "/t")}},
		})
	}
	taken := []string{"1", "2/t", "3/t/inner"}
	for _, location := range taken {
		s.Log.Put(t, state.LocationKey(s.Root+"/default/"+location), &state.LocationOwner{Id: []byte("later")})
	}
	if _, err := schedule.Usage(t.Context(), ledger.Read{}, "default", nil, nil); err != nil {
		t.Fatal(err)
	}
	s.Log.Put(t, state.MaintenanceKey([]byte("of another table")), &state.TableMaintenance{})
	before := fsm.CountAccesses()
	usage, err := schedule.Usage(t.Context(), ledger.Read{}, "default", nil, nil)
	if err != nil || len(usage.Tables) != 2*tables-len(taken) {
		t.Fatalf("%d tables: %v", len(usage.Tables), err)
	}
	for _, table := range usage.Tables[:tables] {
		if table.Name.Name != fmt.Sprint(table.Stats.Files) {
			t.Fatalf("table %s has the figures %v", table.Name.Name, table.Stats)
		}
	}
	status, err := schedule.Status(t.Context(), ledger.Read{}, &maintenance.Selection{Warehouse: "default"})
	if err != nil || status.Backlog != tables || status.Recent[0].Table.Name != fmt.Sprint(tables-1) {
		t.Fatalf("%+v: %v", status, err)
	}
	after := fsm.CountAccesses()
	if reads := after.Gets + after.Iterators - before.Gets - before.Iterators; reads == 0 || reads > tables/10 {
		t.Errorf("%d reads for %d tables", reads, tables)
	}
}
