//go:build integration || long_random

package maintenance_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/long"
)

var cloneWarehouses = []string{"default", "dev"}

// cloneModel makes random changes to tables in the default warehouse, and to their clones in dev.
type cloneModel struct {
	*lake
	random *rand.Rand
	names  int
	// revisions has the revision after each step.
	revisions []uint64
}

// TestRandomClones runs rounds with consecutive seeds. The environment variable CLAIMS_SEED sets the first one.
func TestRandomClones(t *testing.T) {
	t.Parallel()
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("CLAIMS_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal("CLAIMS_SEED:", err)
	}
	for i := range long.Size(4, 100) {
		seed := first + uint64(i)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				(&cloneModel{lake: l, random: rand.New(rand.NewPCG(seed, 0))}).round(seed)
			})
		})
	}
}

func (m *cloneModel) round(seed uint64) {
	m.createGenerated(nil)
	m.addDev(time.Duration(seed%2) * 3 * day)
	m.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = max(w.PurgeDelayMs, seed%3*uint64(day.Milliseconds())) })
	if seed%4 < 2 {
		m.withoutDelay()
	}
	_, err := m.cat.CreateNamespace(m.t.Context(), ledger.Change{}, "dev", []string{"ns"}, nil)
	m.check(err)
	steps := slices.Concat(
		[]func(){m.createSource, m.renameOne, m.dropOne, m.dropOne, m.purgeDroppedOne, m.undropOne, m.undropOne, m.undoSome, m.undoSome},
		slices.Repeat([]func(){m.commitOne, m.commitOne, m.cloneOne, m.expireAll}, 3),
	)
	for range 100 {
		m.revisions = append(m.revisions, m.currentRevision())
		steps[m.random.IntN(len(steps))]()
		m.pass(10 * time.Minute)
		m.checkReadable()
	}
	// The sources go first, so that their purges must wait.
	for _, warehouse := range cloneWarehouses {
		m.purgeAll(warehouse)
		m.trimAfter(day)
		for _, d := range m.droppedIn("dev") {
			m.check(m.undropIn("dev", d))
		}
		m.checkReadable()
	}
	m.trimAfter(8 * day)
	m.trimAfter(8 * day)
	m.wantFiles(nil)
	m.wantNoClaims()
}

func (m *cloneModel) newName() catalog.Identifier {
	m.names++
	return ident(fmt.Sprint("t", m.names))
}

func (m *cloneModel) tablesIn(warehouse string) (tables []catalog.Identifier) {
	list, err := m.cat.ListTables(m.t.Context(), ledger.Read{}, warehouse, catalog.Namespace{"ns"}, ledger.Page{})
	m.check(err)
	defer list.Close()
	_, err = list.Each(m.t.Context(), func(id catalog.Identifier) error {
		tables = append(tables, id)
		return nil
	})
	m.check(err)
	return tables
}

func (m *cloneModel) anyWarehouse() string { return cloneWarehouses[m.random.IntN(2)] }

// onTable calls do with a random table of a warehouse, if it has one.
func (m *cloneModel) onTable(step, warehouse string, do func(warehouse string, id catalog.Identifier)) {
	if tables := m.tablesIn(warehouse); len(tables) > 0 {
		id := tables[m.random.IntN(len(tables))]
		m.t.Log(step, warehouse, id)
		do(warehouse, id)
	}
}

func (m *cloneModel) onDropped(step string, do func(warehouse string, d *catalog.Dropped) error) {
	warehouse := m.anyWarehouse()
	if dropped := m.droppedIn(warehouse); len(dropped) > 0 {
		d := dropped[m.random.IntN(len(dropped))]
		m.t.Log(step, warehouse, d.Names[0].Path)
		m.check(do(warehouse, d))
	}
}

func (m *cloneModel) snapshotsOf(t *catalog.Table) (all []iceberg.Snapshot) {
	for s, err := range t.Decoded.AllSnapshots() {
		m.check(err)
		all = append(all, s)
	}
	return all
}

func (m *cloneModel) checkReadable() {
	for _, warehouse := range cloneWarehouses {
		for _, id := range m.tablesIn(warehouse) {
			m.dataOf(m.snapshotsOf(m.loadFrom(warehouse, id))...)
		}
	}
}

func (m *cloneModel) createSource() {
	id := m.newName()
	m.t.Log("create", id)
	made, err := m.cat.CreateTable(m.t.Context(), ledger.Change{}, "", catalog.CreateTable{Identifier: id, Schema: []byte(schema)})
	m.check(err)
	m.commitTo("", id, made.Location+"/data")
}

func (m *cloneModel) commitOne() {
	m.onTable("commit", cloneWarehouses[m.random.IntN(3)/2], func(warehouse string, id catalog.Identifier) {
		t := m.loadFrom(warehouse, id)
		kept := slices.DeleteFunc(m.dataOf(t.Decoded.Heads()...), func(string) bool { return m.random.IntN(2) == 0 })
		m.commitTo(warehouse, id, t.Location+"/data", kept...)
	})
}

func (m *cloneModel) cloneOne() {
	m.onTable("clone", "default", func(warehouse string, id catalog.Identifier) {
		t := m.loadFrom(warehouse, id)
		req := catalog.CloneTable{Identifier: m.newName(), SourceWarehouse: warehouse, Source: id, SourceUUID: t.Decoded.UUID()}
		if all := m.snapshotsOf(t); len(all) > 0 {
			req.SnapshotID = &all[m.random.IntN(len(all))].ID
		}
		_, err := m.cat.CloneTable(m.t.Context(), ledger.Change{}, "dev", req)
		m.check(err)
	})
}

func (m *cloneModel) expireAll() {
	days := []time.Duration{1, 3, 6, 8}[m.random.IntN(4)]
	m.t.Log("expire after days:", int(days))
	m.trimAfter(days * day)
	for _, id := range m.tablesIn("default") {
		_, err := m.schedule.Start(m.t.Context(), ledger.Change{}, "", maintenance.Request{Identifier: id, Parts: []worker.Part{worker.Expire, worker.Orphans}})
		m.check(err)
	}
	settle()
}

func (m *cloneModel) renameOne() {
	m.onTable("rename", m.anyWarehouse(), func(warehouse string, id catalog.Identifier) {
		_, err := m.cat.RenameTable(m.t.Context(), ledger.Change{}, warehouse, id, m.newName())
		m.check(err)
	})
}

func (m *cloneModel) dropOne() {
	purge := m.random.IntN(2) == 0
	m.onTable(fmt.Sprint("drop with purge=", purge), m.anyWarehouse(), func(warehouse string, id catalog.Identifier) {
		_, err := m.cat.DropTable(m.t.Context(), ledger.Change{}, warehouse, id, purge)
		m.check(err)
	})
	settle()
}

func (m *cloneModel) purgeNow(warehouse string, d *catalog.Dropped) error {
	_, err := m.cat.History.PurgeDropped(m.t.Context(), ledger.Change{}, warehouse, d.Names[0].Path, d, false)
	return err
}

func (m *cloneModel) purgeDroppedOne() {
	m.onDropped("purge", m.purgeNow)
	settle()
}

func (m *cloneModel) undropOne() { m.onDropped("undrop", m.undropIn) }

func (m *cloneModel) undoSome() {
	warehouse, to := m.anyWarehouse(), m.revisions[max(0, len(m.revisions)-2-m.random.IntN(6))]
	plan, err := m.cat.History.PlanUndo(m.t.Context(), warehouse, catalog.Undo{
		Path: catalog.Path{"ns"}, To: catalog.AtRevision(to), Permissions: seesAll{}, MissingFiles: findMissingFiles,
	}, false)
	if ledger.KindOf(err) == ledger.KindGone {
		return
	}
	m.check(err)
	m.t.Log("undo", warehouse, "with steps:", len(plan.Steps))
	_, err = m.cat.History.Undo(m.t.Context(), ledger.Change{}, plan, plan.Revision, true)
	m.check(err)
}

func (m *cloneModel) purgeAll(warehouse string) {
	m.t.Log("purge all of", warehouse)
	for _, id := range m.tablesIn(warehouse) {
		_, err := m.cat.PurgeTable(m.t.Context(), ledger.Change{}, warehouse, id, false)
		m.check(err)
	}
	for _, d := range m.droppedIn(warehouse) {
		m.check(m.purgeNow(warehouse, d))
	}
	ended, _, err := m.cat.History.ListReclaimable(m.t.Context(), ledger.Read{}, warehouse, nil, ledger.Page{}, seesAll{})
	m.check(err)
	for _, d := range ended {
		m.check(m.purgeNow(warehouse, d))
	}
}
