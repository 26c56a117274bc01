package app

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/app/collector"
	"github.com/floeberg/floeberg/internal/base/health"
)

// Halt reports a fatal error, as the parts of a node do.
func (a *App) Halt(err error) { a.halt(err) }

// SetHaltGrace sets the time limit for the shutdown after a fatal error.
func (a *App) SetHaltGrace(d time.Duration) { a.haltGrace = d }

// Snapshot takes a snapshot of the state now.
func (a *App) Snapshot() error { return a.node.Snapshot() }

// Write stores records as they are.
func (a *App) Write(ctx context.Context, writes ...*command.Write) error {
	_, err := a.ledger.Apply(ctx, &command.Transaction{Writes: writes})
	return err
}

// SetProblems replaces the node's health checks with one that finds the given problems.
func (a *App) SetProblems(problems []health.Problem) {
	s := a.current.Load()
	replaced := collector.New(collector.Options{
		Node: a.config.NodeID, Logger: a.logger, Proxy: s.probeProxy, BackupAge: s.backupAge, Settings: s.settings.Values,
		ClusterChecks: collector.Checks{"a test": health.Infallible(func() []health.Problem { return problems })},
	})
	a.node.HandleService(collector.Service, replaced.Handle)
}
