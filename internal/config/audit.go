package config

import (
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/ops/audit"
)

// Audit is the audit log's destinations and limits.
type Audit struct {
	// File is the log file; if empty, none is written.
	File string
	// Stdout writes records to standard output.
	Stdout bool
	// Syslog is the URL of a collector; if empty, none gets records.
	Syslog string
	// TLS is the client certificate for a collector that requires one.
	TLS tlsfiles.Files
	// OnFailure says how to treat changes while the log can't be written.
	OnFailure audit.OnFailure
	// FileMB and FileAge are the limits at which the file is rotated, 0 disables one;
	// Files is the number of files to keep.
	FileMB  int
	FileAge time.Duration
	Files   int
}

func defaultAudit(dataDir string) string { return filepath.Join(dataDir, "audit", "audit.jsonl") }

const maxAuditFiles = 10_000

func auditSettings() []Setting {
	return []Setting{
		{
			Name: "audit-log", Note: "<data-dir>/audit/audit.jsonl", Usage: "destinations of the audit log, comma-separated: an absolute path, stdout, syslog://HOST:PORT, syslog+tcp://…, syslog+tls://…, syslog+unix:///PATH; or none",
			parse: auditSinks,
		},
		{
			Name: "audit-tls-cert", Usage: "client certificate file for a syslog+tls collector that requires one", File: true,
			parse: parsePath(func(c *Config) *string { return &c.Audit.TLS.Cert }),
		},
		{
			Name: "audit-tls-key", Usage: "key file of --audit-tls-cert", File: true,
			parse: parsePath(func(c *Config) *string { return &c.Audit.TLS.Key }),
		},
		{
			Name: "audit-on-failure", Default: string(audit.RefuseWithoutFile), Shared: true,
			Usage: "what a node does while a destination of the audit log fails: refuse stops all changes; " +
				"refuse-without-file stops them only if the file fails, and acts as refuse if no file is configured; " +
				"count allows them and counts the lost records",
			olderValues: map[string]string{string(audit.RefuseWithoutFile): string(audit.Refuse)},
			parse: func(c *Config, value string) error {
				return oneOf(&c.Audit.OnFailure, value, audit.RefuseWithoutFile, audit.Refuse, audit.Count)
			},
		},
		{
			Name: "audit-file-mb", Default: "100", Usage: "rotate the audit log at this size in MB; 0 never does",
			parse: parseCount(func(c *Config) *int { return &c.Audit.FileMB }, 0, 1<<20),
		},
		{
			Name: "audit-file-age", Default: "0s", Usage: "rotate the audit log at this age; 0s never does",
			parse: parseDuration(func(c *Config) *time.Duration { return &c.Audit.FileAge }, 0, 366*24*time.Hour),
		},
		{
			Name: "audit-files", Default: "20", Usage: "number of audit log files to keep; 0 keeps all",
			parse: func(c *Config, value string) error {
				if value == "1" { // a rotation would leave no record
					return errors.New("expected 0 or at least 2")
				}
				return parseCount(func(c *Config) *int { return &c.Audit.Files }, 0, maxAuditFiles)(c, value)
			},
		},
	}
}

// auditSinks parses the destinations. Each kind may occur once, because metrics and
// warnings identify a destination by its kind.
func auditSinks(c *Config, value string) error {
	items := splitList(value)
	c.Audit.File, c.Audit.Stdout, c.Audit.Syslog = "", false, ""
	if len(items) == 1 && items[0] == "none" {
		return nil
	}
	for _, item := range items {
		switch item = usertext.Path(item); {
		case item == "none":
			return errors.New("none can't be combined with other destinations")
		case item == "stdout":
			if c.Audit.Stdout {
				return errors.New("names stdout twice")
			}
			c.Audit.Stdout = true
		case strings.HasPrefix(item, "syslog"):
			if _, _, err := audit.ParseSyslog(item); err != nil {
				return err
			}
			if c.Audit.Syslog != "" {
				return errors.New("names two syslogs; only one is possible")
			}
			c.Audit.Syslog = item
		case filepath.IsAbs(item):
			if c.Audit.File != "" {
				return errors.New("names two files; only one is possible")
			}
			c.Audit.File = filepath.Clean(item)
		default:
			return errors.New("expected an absolute path, stdout, syslog://HOST:PORT, syslog+tcp://HOST:PORT, syslog+tls://HOST:PORT, syslog+unix:///PATH, or none")
		}
	}
	if len(items) == 0 {
		return errors.New("must not be empty; use none to turn the audit log off")
	}
	return nil
}
