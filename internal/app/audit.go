package app

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/floeberg/floeberg/internal/app/metrics"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/ops/audit/heads"
)

func (a *App) openAudit(ctx context.Context) error {
	newFolder, err := a.dir.IsNew()
	if err != nil {
		return fmt.Errorf("data-dir: %w", err)
	}
	sinks, err := auditSinks(a.config.Audit, a.logger)
	if err != nil {
		return fmt.Errorf("audit-log: %w", err)
	}
	a.audit, err = audit.Open(audit.Options{
		Node: a.config.NodeID, Sinks: sinks, OnFailure: a.config.Audit.OnFailure, Version: a.opts.Version, NewFolder: newFolder,
		Disk: &a.disk, Withdrawn: func() error { return a.node.CheckDisk() }, // No change begins before the node exists.
		Logger:   a.logger.With("component", "audit"),
		Observer: a.alarmOnAuditFailure(metrics.AuditObserver(a.metrics, func() []audit.SinkStatus { return a.audit.Status() })),
	})
	if err != nil {
		return fmt.Errorf("audit-log: %w", err)
	}
	if len(sinks) == 0 {
		a.logger.WarnContext(ctx, "--audit-log is off: the latest audit records are kept in memory only")
	}
	a.cleanup.add("closing the audit log", a.audit.Close)
	return nil
}

func auditSinks(c config.Audit, logger *slog.Logger) ([]audit.Sink, error) {
	var sinks []audit.Sink
	if c.File != "" {
		file, err := audit.OpenFile(audit.FileOptions{
			Path: c.File, MaxBytes: int64(c.FileMB) << 20, MaxAge: c.FileAge, Keep: c.Files, Now: time.Now, Logger: logger,
		})
		if err != nil {
			return nil, err
		}
		if n := file.Torn(); n > 0 {
			logger.Warn("removed an incomplete record from the end of the audit log; the node or the machine crashed while writing it",
				"file", c.File, "bytes", n)
		}
		sinks = append(sinks, file)
	}
	if c.Stdout {
		sinks = append(sinks, audit.NewStream("stdout", os.Stdout))
	}
	if c.Syslog != "" {
		collector, err := audit.NewSyslog(c.Syslog, c.TLS, time.Now)
		if err != nil {
			return nil, err
		}
		sinks = append(sinks, collector)
	}
	return sinks, nil
}

// publishAuditHeads records in the replicated state how long this node's audit log is, so that
// a truncation is detected.
func (a *App) publishAuditHeads(context.Context) error {
	publisher := heads.Start(heads.Options{
		Log: a.audit, Ledger: a.ledger, Node: a.config.NodeID, Logger: a.logger,
		HasLeader: func() bool { return a.node.LeaderID() != "" },
	})
	a.cleanup.add("publishing the end of the audit log", publisher.Close)
	return nil
}

var kindAuditFails = health.Register(health.Kind{
	Code: "audit-log-fails", Severity: health.Critical, Alert: "FloebergAuditLogFails",
	Summary: "A node can't write its audit log",
	Runbook: "troubleshooting.md#the-audit-log-fails",
})

// auditProblems returns a problem for each sink that can't be written.
func (a *App) auditProblems() []health.Problem {
	destinations := map[string]string{"file": a.config.Audit.File, "stdout": "stdout", "syslog": a.config.Audit.Syslog}
	var out []health.Problem
	for _, s := range a.audit.Status() {
		if s.Problem == nil {
			continue
		}
		consequence := "changes go on without this destination, which may miss records"
		if s.Required {
			consequence = "this node refuses changes"
		}
		problem := kindAuditFails.Problemf("node %s can't write its audit log to %s: %v; %s", a.config.NodeID, destinations[s.Sink], s.Problem, consequence)
		out = append(out, problem.WithPublic(fmt.Sprintf("the audit log (%s) can't be written: %s", s.Sink, consequence)))
	}
	return out
}
