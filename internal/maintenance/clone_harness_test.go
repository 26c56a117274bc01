package maintenance_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/clonetest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// addDev creates the warehouse dev. A purgeDelay of 0 means none.
func (l *lake) addDev(purgeDelay time.Duration) {
	delayMs := uint64(purgeDelay.Milliseconds())
	if delayMs == 0 {
		delayMs = warehouse.NoPurgeDelayMs
	}
	l.log.Put(l.t, state.WarehouseKey("dev"), &state.Warehouse{Name: "dev", Root: l.root + "/dev", PurgeDelayMs: delayMs})
	l.before.Store(new(func(c *worker.Call) error {
		if atStep("orphans: listing")(c) {
			l.pass(0) // The search infers the store's clock from the times of the files.
		}
		return nil
	}))
}

// cloneToDev clones t into a new warehouse dev.
func (l *lake) cloneToDev() *catalog.Table {
	l.t.Helper()
	l.addDev(0)
	return clonetest.Clone(l.t, l.cat, "default", "dev", ident("t"))
}

func (l *lake) loadFrom(warehouse string, id catalog.Identifier) *catalog.Table {
	l.t.Helper()
	t, err := l.cat.LoadTable(l.t.Context(), warehouse, id, catalog.LoadOptions{Decode: true})
	l.check(err)
	return t
}

// dataOf returns the data files of snapshots. It fails the test if any file of the snapshots is missing.
func (l *lake) dataOf(snapshots ...iceberg.Snapshot) (data []string) {
	l.t.Helper()
	walker := reach.Walker{Store: l.store, Folders: []string{l.root}}
	l.check(walker.Snapshots(l.t.Context(), reach.Uncounted(snapshots), func(f reach.File) error {
		if !l.exists(f.Location) {
			return fmt.Errorf("%s is missing", f.Location)
		}
		if f.Height == reach.HeightLeaf {
			data = append(data, f.Location)
		}
		return nil
	}))
	return data
}

// commitTo commits a snapshot with the given data files, and with a new one in a directory.
func (l *lake) commitTo(warehouse string, id catalog.Identifier, directory string, others ...string) {
	l.t.Helper()
	table := l.loadFrom(warehouse, id)
	l.lastID++
	entries := []manifesttest.Entry{{Path: l.write(directory+"/"+uuid.NewString()+".parquet", []byte("rows"))}}
	for _, other := range others {
		entries = append(entries, manifesttest.Entry{Path: other})
	}
	body := manifesttest.Manifest(l.lastID, entries)
	manifest := manifesttest.File{Path: l.write(fmt.Sprintf("%s/metadata/"+byWriter+"%d-m0.avro", table.Location, l.lastID), body), Length: int64(len(body))}
	list := l.write(fmt.Sprintf("%s/metadata/snap-"+byWriter+"%d.avro", table.Location, l.lastID), manifesttest.List(l.lastID, []manifesttest.File{manifest}))
	parent := "null"
	if head, ok := table.Decoded.CurrentSnapshotID(); ok {
		parent = fmt.Sprint(head)
	}
	sequence, _ := table.Decoded.Numbers()
	l.updateIn(warehouse, id, fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"parent-snapshot-id":%s,"sequence-number":%d,
		"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"overwrite"}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]`, l.lastID, parent, sequence, l.log.NowMs(), list))
}

func (l *lake) updateIn(warehouse string, id catalog.Identifier, updates string) {
	l.t.Helper()
	ups, err := iceberg.ParseUpdates(l.t.Context(), []byte(updates))
	l.check(err)
	_, err = l.cat.CommitTable(l.t.Context(), ledger.Change{}, warehouse, catalog.CommitTable{Identifier: id, Updates: ups})
	l.check(err)
}

func (l *lake) droppedIn(warehouse string) []*catalog.Dropped {
	l.t.Helper()
	list, _, err := l.cat.History.ListDropped(l.t.Context(), ledger.Read{}, warehouse, catalog.TableObject, nil, ledger.Page{}, seesAll{})
	l.check(err)
	return list
}

func (l *lake) undropIn(warehouse string, d *catalog.Dropped) error {
	name := d.Names[0].Path
	_, err := l.cat.History.Undrop(l.t.Context(), ledger.Change{}, warehouse, catalog.Undrop{Kind: catalog.TableObject, Path: name, Dropped: d, As: name})
	return err
}

// filesOutsideDev returns the files that are not in the warehouse dev.
func (l *lake) filesOutsideDev() []string {
	return slices.DeleteFunc(l.files(), func(file string) bool { return strings.HasPrefix(file, l.root+"/dev/") })
}
