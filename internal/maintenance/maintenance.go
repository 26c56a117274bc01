// Package maintenance compacts tables, deletes their unused files, and deletes the files of purged tables. It is a layer above the
// catalog, and reads and changes the catalog through catalog.Tx. DESIGN.md has the rules.
package maintenance

import (
	"context"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/tasks"
)

// Schedule starts maintenance runs, on request or when they are due, and manages their settings and status. The type Maintain executes the runs.
// All fields are required.
type Schedule struct {
	Catalog *catalog.Catalog
	Ledger  *ledger.Ledger
	Tasks   *tasks.Queue

	counter reach.Counter
}

// readIn opens a view of the replicated state, and calls fn with a catalog.Tx that reads the given warehouse.
func readIn(ctx context.Context, l *ledger.Ledger, c *catalog.Catalog, read ledger.Read, warehouse string, fn func(*catalog.Tx) error) error {
	v, err := l.View(ctx, read)
	if err != nil {
		return err
	}
	defer v.Close()
	tx, err := c.Begin(&ledger.Plan{View: v}, warehouse)
	if err != nil {
		return err
	}
	return fn(tx)
}

// changeIn changes records of a warehouse, as transactIn does, but only while the attempt holds its task's lease.
func changeIn(ctx context.Context, attempt *tasks.Attempt, l *ledger.Ledger, c *catalog.Catalog, warehouse string, plan func(*catalog.Tx) error) error {
	return attempt.Guard(ctx, func(ctx context.Context) error { return transactIn(ctx, l, c, warehouse, plan) })
}

// transactIn changes records of a warehouse, even if the warehouse is read-only.
func transactIn(ctx context.Context, l *ledger.Ledger, c *catalog.Catalog, warehouse string, plan func(*catalog.Tx) error) error {
	_, err := l.Transact(ctx, ledger.Change{}, func(_ context.Context, p *ledger.Plan) error {
		tx, err := c.Begin(p, warehouse)
		if err != nil {
			return err
		}
		err = plan(tx)
		p.Nothing = len(p.Writes) == 0
		p.Require(command.KeyPresent(state.WarehouseKey(warehouse)))
		return err
	})
	return err
}
