package app

import (
	"context"

	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/internal/app/migration"
	"github.com/floeberg/floeberg/internal/catalog/folders"
)

// startMigrations starts converting the stored records that have an older form.
func (a *services) startMigrations(context.Context) error {
	a.migrations = migration.New(migration.Options{
		Steps: []migration.Step{
			{Name: "table directories", Run: a.catalog.MigrateFolders, Pending: folders.NeedsMigration},
			{Name: "dropped tables", Run: a.catalog.History.MigrateDrops},
			{Name: "tasks", Run: a.tasks.Migrate},
			{Name: "API keys", Run: func(ctx context.Context) error { return identity.MigrateKeys(ctx, a.ledger) }},
		},
		Machine: a.machine, LeaderTerm: a.leaderTerm, Logger: a.logger.With("component", "migration"),
	})
	a.cleanup.background("migrating records", a.logger, a.migrations.Run)
	return nil
}

// leaderTerm implements migration.Options.LeaderTerm. It does not call Leads, which becomes true only after the term's first entry
// has woken the steps.
func (a *App) leaderTerm() uint64 {
	if a.node.LeaderID() != a.node.ID() {
		return 0
	}
	_, term := a.machine.Applied()
	return term
}
