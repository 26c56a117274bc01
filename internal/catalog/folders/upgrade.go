package folders

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// upgradePoll is how often a node checks whether it can upgrade the tables. upgradedPoll is the interval after the upgrade has finished. The
	// checks continue, because a restore can bring back older tables at any time.
	upgradePoll, upgradedPoll = 250 * time.Millisecond, 2 * time.Second
	// upgradeRetry is the pause after an attempt that has failed.
	upgradeRetry = 30 * time.Second
	// upgradePage is how many tables are found by one scan, and upgradesAtOnce how many are changed at a time.
	upgradePage    = 1000
	upgradesAtOnce = 4
)

// Upgrade records the folders of the tables that older versions have created. All fields are required.
type Upgrade struct {
	Ledger *ledger.Ledger
	Files  *metadata.Files
	// Leads reports whether this node is the leader.
	Leads  func() bool
	Logger *slog.Logger
}

// KeepRunning calls Run while this node leads, until the context ends.
func (u *Upgrade) KeepRunning(ctx context.Context) {
	for pause := upgradePoll; backoff.Sleep(ctx, tick.Next(pause)); {
		if upgrade, err := u.upgradeState(); err == nil && upgrade.finished {
			pause = upgradedPoll
			continue
		}
		pause = upgradePoll
		if !u.Leads() {
			continue
		}
		if err := u.Run(ctx); err != nil && ctx.Err() == nil && u.Leads() {
			u.Logger.Warn("failed to record the directories of some tables; retrying", "error", err)
			pause = upgradeRetry
		}
	}
}

// Run upgrades the tables once all members of the cluster support folder records. It can be interrupted and repeated,
// also on another node.
func (u *Upgrade) Run(ctx context.Context) error {
	upgrade, err := u.upgradeState()
	if err != nil || !upgrade.possible || upgrade.finished {
		return err
	}
	begun, err := u.recordUpgrade(ctx, upgrade.revision, false)
	if err != nil || begun == 0 {
		return err
	}
	// A rename can move a table to a key that the scan has already passed. So repeat the scan until it finds no table
	// to upgrade.
	for {
		found, err := u.upgradeAll(ctx)
		if err != nil {
			return err
		}
		if found == 0 {
			break
		}
		u.Logger.Info("recorded the directories of tables from before the upgrade", "tables", found)
	}
	_, err = u.recordUpgrade(ctx, begun, true)
	return err
}

// upgradeState is the state of the upgrade on this node.
type upgradeState struct {
	possible, finished bool
	revision           uint64
}

func (u *Upgrade) upgradeState() (upgradeState, error) {
	v, err := u.Ledger.Local()
	if err != nil {
		return upgradeState{}, err
	}
	defer v.Close()
	rec := &state.FolderUpgrade{}
	value, _, err := v.Get(state.FolderUpgradeKey())
	err = errors.Join(err, state.Decode(value, rec))
	return upgradeState{possible: v.CommandVersion >= command.FoldersVersion, finished: rec.Finished, revision: value.Revision}, err
}

// recordUpgrade records whether the upgrade has finished, and returns the record's new revision. It returns 0 if
// another node or a restore has changed the record since the given revision.
func (u *Upgrade) recordUpgrade(ctx context.Context, revision uint64, finished bool) (uint64, error) {
	data, err := state.Encode(&state.FolderUpgrade{Finished: finished})
	if err != nil {
		return 0, err
	}
	return u.Ledger.Apply(ctx, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(state.FolderUpgradeKey(), revision)},
		Writes:        []*command.Write{command.PutValue(state.FolderUpgradeKey(), data)},
	})
}

// upgradeAll upgrades the tables in one pass, and returns how many had no recorded folders. It continues after an
// error, because the error may affect only the store of one warehouse.
func (u *Upgrade) upgradeAll(ctx context.Context) (found int, err error) {
	var failed error
	for rest := state.SpaceRange(state.SpaceTable); ; {
		keys, err := u.incompleteTables(ctx, rest)
		if err != nil || len(keys) == 0 {
			return found, errors.Join(err, failed)
		}
		// A failed batch does not stop the later ones.
		err = parallel.All(ctx, parallel.AtOnce(upgradesAtOnce), keys, u.upgradeTable)
		failed = cmp.Or(failed, err)
		found += len(keys)
		rest.Start = append(bytes.Clone(keys[len(keys)-1]), 0)
	}
}

// incompleteTables scans a key range for tables that have no recorded directories yet. It returns the keys of up to upgradePage such tables.
func (u *Upgrade) incompleteTables(ctx context.Context, r state.KeyRange) (keys [][]byte, err error) {
	v, err := u.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	for e, err := range state.All[state.Table](v, r) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		if !e.Record.FoldersComplete {
			if keys = append(keys, e.Key); len(keys) == upgradePage {
				break
			}
		}
	}
	return keys, nil
}

// olderTable identifies a table from an older release. The table's record does not list the table's directories yet.
type olderTable struct {
	key             []byte
	warehouse, name string
	namespace       []string
}

// upgradeTable records the folders of one table, even in a read-only warehouse. It does not change the table's metadata or files.
func (u *Upgrade) upgradeTable(ctx context.Context, key []byte) (err error) {
	t := &olderTable{key: key}
	if t.warehouse, t.namespace, t.name, err = state.TableName(key); err != nil {
		return err
	}
	id, paths, err := u.pathsEver(ctx, t)
	if err == nil && id != nil {
		_, err = u.Ledger.Transact(ctx, ledger.Change{}.On(key), func(_ context.Context, p *ledger.Plan) error { return t.complete(p, id, paths) })
	}
	if err != nil {
		return fmt.Errorf("table %s in warehouse %s: %w", tableName(t.namespace, t.name), t.warehouse, err)
	}
	return nil
}

// pathsEver returns the id of a table and all paths that it is known to have had. The id is nil if the table is gone.
func (u *Upgrade) pathsEver(ctx context.Context, t *olderTable) ([]byte, []iceberg.NamedLocation, error) {
	wh, rec, table, err := u.read(t) // closes its view, so that a slow store does not pin the state
	if err != nil || table == nil {
		return nil, nil, err
	}
	// Check first that the store is accessible. EarlierPaths skips files that the store refuses to read. With wrong credentials it
	// would thus find no paths, and the upgrade would record that result permanently.
	if _, inside := wh.rootOf(rec.Location); inside && len(table.MetadataLog()) > 0 {
		if err := u.Files.CheckExists(ctx, wh.Name, rec.MetadataLocation); ledger.KindOf(err) == ledger.KindUnavailable {
			return nil, nil, err
		}
	}
	paths, err := EarlierPaths(ctx, u.Files, wh, table)
	return rec.Id, paths, err
}

// read reads a table from this node's state. The results are nil if the table does not exist. read bypasses the cache, so that the upgrade
// does not evict the tables that are in use.
func (u *Upgrade) read(t *olderTable) (wh *Warehouse, rec *state.Table, table *iceberg.Table, err error) {
	v, err := u.Ledger.Local()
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
	if p.Nothing = !ok || rec.FoldersComplete || !bytes.Equal(rec.Id, id); p.Nothing {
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
