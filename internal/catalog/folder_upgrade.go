package catalog

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// upgradePoll is how often a node checks whether it can upgrade the tables. After the upgrade it
	// checks every upgradedPoll, because a restore can bring older tables at any time.
	upgradePoll, upgradedPoll = 250 * time.Millisecond, 2 * time.Second
	// upgradeRetry is the pause after an attempt that has failed.
	upgradeRetry = 30 * time.Second
	// upgradePage is how many tables are found by one scan, and upgradesAtOnce how many are changed at a time.
	upgradePage    = 1000
	upgradesAtOnce = 4
)

// KeepUpgrading calls UpgradeFolders while this node leads, until the context ends.
func (c *Catalog) KeepUpgrading(ctx context.Context) {
	for pause := upgradePoll; backoff.Sleep(ctx, pause); {
		if upgrade, err := c.upgradeState(); err == nil && upgrade.finished {
			pause = upgradedPoll
			continue
		}
		pause = upgradePoll
		if !c.opts.Leads() {
			continue
		}
		if err := c.UpgradeFolders(ctx); err != nil && ctx.Err() == nil && c.opts.Leads() {
			c.opts.Logger.Warn("failed to record the folders of some tables; retrying", "error", err)
			pause = upgradeRetry
		}
	}
}

// UpgradeFolders records the folders of the tables that older programs have created, once all
// members of the cluster keep them. It can be interrupted and repeated, also on another node.
func (c *Catalog) UpgradeFolders(ctx context.Context) error {
	upgrade, err := c.upgradeState()
	if err != nil || !upgrade.possible || upgrade.finished {
		return err
	}
	begun, err := c.recordUpgrade(ctx, upgrade.revision, false)
	if err != nil || begun == 0 {
		return err
	}
	// A rename can move a table behind the scan, so only a scan that finds none ends the upgrade.
	for {
		found, err := c.upgradeAll(ctx)
		if err != nil {
			return err
		}
		if found == 0 {
			break
		}
		c.opts.Logger.Info("recorded the folders of tables from before the upgrade", "tables", found)
	}
	_, err = c.recordUpgrade(ctx, begun, true)
	return err
}

// upgradeState is the state of the upgrade on this node.
type upgradeState struct {
	possible, finished bool
	revision           uint64
}

func (c *Catalog) upgradeState() (upgradeState, error) {
	v, err := c.ledger.Local()
	if err != nil {
		return upgradeState{}, err
	}
	defer v.Close()
	rec := &state.FolderUpgrade{}
	value, _, err := v.Get(state.FolderUpgradeKey())
	err = errors.Join(err, state.Decode(value, rec))
	return upgradeState{possible: v.CommandVersion >= command.FoldersVersion, finished: rec.Finished, revision: value.Revision}, err
}

// recordUpgrade writes the state of the upgrade and returns its revision, or 0 if another node or a
// restore has changed it.
func (c *Catalog) recordUpgrade(ctx context.Context, revision uint64, finished bool) (uint64, error) {
	data, err := state.Encode(&state.FolderUpgrade{Finished: finished})
	if err != nil {
		return 0, err
	}
	return c.ledger.Apply(ctx, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(state.FolderUpgradeKey(), revision)},
		Writes:        []*command.Write{command.PutValue(state.FolderUpgradeKey(), data)},
	})
}

// upgradeAll goes through the tables once and returns how many lacked their folders. It goes on
// after an error, because only the store of one warehouse may be down.
func (c *Catalog) upgradeAll(ctx context.Context) (found int, err error) {
	var failed error
	for rest := state.SpaceRange(state.SpaceTable); ; {
		keys, err := c.incompleteTables(ctx, rest)
		if err != nil || len(keys) == 0 {
			return found, errors.Join(err, failed)
		}
		failed = cmp.Or(failed, parallel.All(ctx, parallel.AtOnce(upgradesAtOnce), keys, c.upgradeTable))
		found += len(keys)
		rest.Start = append(bytes.Clone(keys[len(keys)-1]), 0)
	}
}

// incompleteTables returns the keys of the first tables in a range that lack their folders.
func (c *Catalog) incompleteTables(ctx context.Context, r state.KeyRange) (keys [][]byte, err error) {
	v, err := c.ledger.View(ctx, ledger.Read{})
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

// upgradeTable records the folders of one table. Its metadata and its files stay as they are.
func (c *Catalog) upgradeTable(ctx context.Context, key []byte) error {
	warehouse, namespace, name, err := state.TableName(key)
	if err != nil {
		return err
	}
	id := Identifier{Namespace: namespace, Name: name}
	tableID, paths, err := c.pathsEver(ctx, warehouse, id)
	if err == nil {
		// Not c.transact, which refuses warehouses that are read only.
		_, err = c.ledger.Transact(ctx, ledger.Change{}.On(key), func(_ context.Context, lp *ledger.Plan) error {
			p, err := c.plan(lp, warehouse)
			if err != nil {
				return err
			}
			return p.completeFolders(id, tableID, paths)
		})
	}
	if err == nil || ledger.KindOf(err) == ledger.KindNoSuchTable {
		return nil
	}
	return fmt.Errorf("table %s in warehouse %s: %w", id, warehouse, err)
}

// pathsEver returns the id of a table and all paths that it is known to have had.
func (c *Catalog) pathsEver(ctx context.Context, warehouse string, id Identifier) ([]byte, []iceberg.NamedLocation, error) {
	v, wh, err := c.view(ctx, local, warehouse)
	if err != nil {
		return nil, nil, err
	}
	var t *iceberg.Table
	e, err := tables.find(v, wh, id)
	if err == nil {
		t, err = metadata.ReadWhole(v, e.record.Id) // past the cache, which is for the tables in use
	}
	v.Close() // a slow store must not hold the state
	if err != nil {
		return nil, nil, err
	}
	// The search skips files that the store refuses. With wrong credentials it would find nothing, for good.
	if len(t.MetadataLog()) > 0 && checkInside(wh, id, e.record.Location) == nil {
		if err := c.files.CheckExists(ctx, wh.Name, e.record.MetadataLocation); ledger.KindOf(err) == ledger.KindUnavailable {
			return nil, nil, err
		}
	}
	paths, err := earlierPaths(ctx, c.files, wh, t)
	return e.record.Id, paths, err
}

func (p *plan) completeFolders(id Identifier, tableID []byte, paths []iceberg.NamedLocation) error {
	e, err := tables.find(p.View, p.wh, id)
	if err != nil {
		return err
	}
	if e.record.FoldersComplete || !bytes.Equal(e.record.Id, tableID) {
		p.Nothing = true
		return nil
	}
	if err := p.foldersOf(id, e.record, nil).adopt(paths); err != nil {
		return err
	}
	e.record.FoldersComplete = true
	p.Require(command.KeyUnchanged(e.key, e.revision))
	return p.Put(e.key, e.record)
}
