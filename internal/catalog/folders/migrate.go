package folders

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// migrationPage is how many tables are found by one scan, and migrationsAtOnce how many are changed at a time.
	migrationPage    = 1000
	migrationsAtOnce = 4
)

// Migration records the directories of the tables whose records lack FoldersComplete. All fields are required.
type Migration struct {
	Ledger *ledger.Ledger
	Files  *metadata.Files
	Logger *slog.Logger
}

// NeedsMigration reports whether Migration.Run may find a table to convert. An undrop makes it true again if the table is not converted.
func NeedsMigration(v *state.View) bool {
	finished, _, err := readProgress(v)
	return err != nil || !finished
}

// Run converts the tables. It can be interrupted and repeated, also on another node. If an undrop or a restore intervenes, NeedsMigration
// may still be true after Run has succeeded.
func (m *Migration) Run(ctx context.Context) error {
	v, err := m.Ledger.Local()
	if err != nil {
		return err
	}
	finished, revision, err := readProgress(v)
	v.Close()
	if err != nil || finished {
		return err
	}
	begun, err := m.recordProgress(ctx, revision, false)
	if err != nil || begun == 0 {
		return err
	}
	// A rename can move a table to a key that the scan has already passed. So repeat the scan until it finds no table
	// to convert.
	for {
		found, err := m.migrateAll(ctx)
		if err != nil {
			return err
		}
		if found == 0 {
			break
		}
		m.Logger.Info("recorded the directories of older tables", "tables", found)
	}
	_, err = m.recordProgress(ctx, begun, true)
	return err
}

// readProgress returns whether the migration has finished, and the revision of the record that says so.
func readProgress(v *state.View) (finished bool, revision uint64, err error) {
	rec := &state.FolderUpgrade{}
	value, _, err := v.Get(state.FolderUpgradeKey())
	err = errors.Join(err, state.Decode(value, rec))
	return rec.Finished, value.Revision, err
}

// recordProgress records whether the migration has finished, and returns the record's new revision. It returns 0 if
// another node or a restore has changed the record since the given revision.
func (m *Migration) recordProgress(ctx context.Context, revision uint64, finished bool) (uint64, error) {
	data, err := state.Encode(&state.FolderUpgrade{Finished: finished})
	if err != nil {
		return 0, err
	}
	return m.Ledger.Apply(ctx, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(state.FolderUpgradeKey(), revision)},
		Writes:        []*command.Write{command.PutValue(state.FolderUpgradeKey(), data)},
	})
}

// migrateAll converts the tables in one pass, and returns how many had no recorded folders. It continues after an
// error, because the error may affect only the store of one warehouse.
func (m *Migration) migrateAll(ctx context.Context) (found int, err error) {
	var failed error
	for rest := state.SpaceRange(state.SpaceTable); ; {
		keys, err := m.incompleteTables(ctx, rest)
		if err != nil || len(keys) == 0 {
			return found, errors.Join(err, failed)
		}
		// A failed batch does not stop the later ones.
		err = parallel.All(ctx, parallel.AtOnce(migrationsAtOnce), keys, m.migrateTable)
		failed = cmp.Or(failed, err)
		found += len(keys)
		rest.Start = append(bytes.Clone(keys[len(keys)-1]), 0)
	}
}

// incompleteTables scans a key range for tables that have no recorded directories yet. It returns the keys of up to migrationPage such tables.
func (m *Migration) incompleteTables(ctx context.Context, r state.KeyRange) (keys [][]byte, err error) {
	v, err := m.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	for e, err := range state.All[state.Table](v, r) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		if !e.Record.FoldersComplete {
			if keys = append(keys, e.Key); len(keys) == migrationPage {
				break
			}
		}
	}
	return keys, nil
}

// olderTable identifies a table whose record does not list its directories yet.
type olderTable struct {
	key             []byte
	warehouse, name string
	namespace       []string
}

// migrateTable records the folders of one table, even in a read-only warehouse. It does not change the table's metadata or files.
func (m *Migration) migrateTable(ctx context.Context, key []byte) (err error) {
	t := &olderTable{key: key}
	t.warehouse, t.namespace, t.name, err = state.TableName(key)
	if err != nil {
		return err
	}
	id, paths, err := m.pathsEver(ctx, t)
	if err == nil && id != nil {
		_, err = m.Ledger.Transact(ctx, ledger.Change{}.On(key), func(_ context.Context, p *ledger.Plan) error { return t.complete(p, id, paths) })
	}
	if err != nil {
		return fmt.Errorf("table %s in warehouse %s: %w", tableName(t.namespace, t.name), t.warehouse, err)
	}
	return nil
}

// pathsEver returns the id of a table and all paths that it is known to have had. The id is nil if the table is gone.
func (m *Migration) pathsEver(ctx context.Context, t *olderTable) ([]byte, []iceberg.NamedLocation, error) {
	wh, rec, table, err := m.read(t) // closes its view, so that a slow store does not pin the state
	if err != nil || table == nil {
		return nil, nil, err
	}
	// Check first that the store is accessible. EarlierPaths skips files that the store refuses to read. With wrong credentials it
	// would thus find no paths, and the migration would record that result permanently.
	if _, inside := wh.rootOf(rec.Location); inside && len(table.MetadataLog()) > 0 {
		if err := m.Files.CheckExists(ctx, wh.Name, rec.MetadataLocation); ledger.KindOf(err) == ledger.KindUnavailable {
			return nil, nil, err
		}
	}
	paths, err := EarlierPaths(ctx, m.Files, wh, table)
	return rec.Id, paths, err
}

// read reads a table from this node's state. The results are nil if the table does not exist. read bypasses the cache, so that the migration
// does not evict the tables that are in use.
func (m *Migration) read(t *olderTable) (wh *Warehouse, rec *state.Table, table *iceberg.Table, err error) {
	v, err := m.Ledger.Local()
	if err != nil {
		return nil, nil, nil, err
	}
	defer v.Close()
	rec, _, ok, err := v.Table(t.warehouse, t.namespace, t.name)
	if err != nil || !ok {
		return nil, nil, nil, err
	}
	if wh, _, err = readWarehouse(v, t.warehouse); err == nil {
		table, err = metadata.ReadWhole(v, rec.Id)
	}
	return wh, rec, table, err
}

// complete adds the folders to the table's record. It does nothing if the name no longer belongs to the table with this
// id, or if the folders are already recorded.
func (t *olderTable) complete(p *ledger.Plan, id []byte, paths []iceberg.NamedLocation) error {
	rec, revision, ok, err := p.View.Table(t.warehouse, t.namespace, t.name)
	if err != nil {
		return ledger.Unreadable(err)
	}
	p.Nothing = !ok || rec.FoldersComplete || !bytes.Equal(rec.Id, id)
	if p.Nothing {
		return nil
	}
	wh, whRevision, err := readWarehouse(p.View, t.warehouse)
	if err != nil {
		return err
	}
	p.Require(command.KeyUnchanged(state.WarehouseKey(wh.Name), whRevision))
	if err := NewIndex(p, wh).SetOf(t.namespace, t.name, rec).adopt(paths); err != nil {
		return err
	}
	rec.FoldersComplete = true
	p.Require(command.KeyUnchanged(t.key, revision))
	return p.Put(t.key, rec)
}
