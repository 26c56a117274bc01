package backups

import (
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/ops"
	"github.com/floeberg/floeberg/ops/archive"
	"github.com/floeberg/floeberg/ops/backup"
)

// archivedLog is a node's log as the archiver sees it.
type archivedLog struct {
	*cluster.Node
	writes func() bool
}

// Leads implements archive.Log. The first leader of a cluster starts archiving only once the cluster has an id, because the
// archive is named after that id.
func (l archivedLog) Leads() bool { return l.writes() && l.ClusterID() != "" }

// startArchiver starts the archiver, which copies the Raft log to the backup store while this node is the leader.
func (s *Store) startArchiver() error {
	if s.opts.Config.LogArchiveInterval == 0 {
		return nil
	}
	archiver, err := archive.StartArchiver(archive.ArchiverOptions{
		Archive:  s.openArchive,
		Log:      archivedLog{s.opts.Node, s.writes},
		LogCut:   cluster.ErrLogCut,
		Bases:    s,
		Interval: s.opts.Config.LogArchiveInterval,
		Logger:   s.opts.Logger.With("component", "archive"),
	})
	if err != nil {
		return err
	}
	s.archiver.Store(archiver)
	return nil
}

// openArchive opens the log archive of the current series of backups. It first checks for a revert, which means that the backup store has log
// entries that the cluster lacks. A revert starts a new series. See backup.Revert.
func (s *Store) openArchive(ctx context.Context) (*archive.Archive, error) {
	repository, err := s.Repository()
	if err != nil {
		return nil, err
	}
	line, err := repository.Mark(ctx)
	if err != nil {
		return nil, err
	}
	return repository.Archive(line)
}

// Bases implements archive.Bases.
func (s *Store) Bases(ctx context.Context) (oldest, newest archive.Position, ok bool, err error) {
	list, err := s.List(ctx)
	if err != nil {
		return oldest, newest, false, err
	}
	own := slices.DeleteFunc(list.Snapshots, func(m *backup.Manifest) bool { return m.Abandoned || m.ClusterID != s.opts.Node.ClusterID() })
	if len(own) == 0 {
		return oldest, newest, false, nil
	}
	first, last := own[len(own)-1], own[0]
	return archive.Position{Index: first.Index, Term: first.Term}, archive.Position{Index: last.Index, Term: last.Term}, true, nil
}

// requestTimeout limits how long the start of a requested snapshot may take. It does not limit how long the snapshot itself takes.
const requestTimeout = 10 * time.Second

// Request implements archive.Bases: it starts a snapshot in the background. It does nothing if a snapshot is already being
// written. It also does nothing if no snapshot exists yet, because the first one is then due anyway.
func (s *Store) Request(reason string) {
	if status := s.Status(); status.Writing || status.Newest == nil || s.requesting.Swap(true) {
		return
	}
	go func() {
		defer s.requesting.Store(false)
		defer background.Recover(s.opts.Logger, nil)
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		if _, err := s.Create(ctx, ""); err != nil {
			s.opts.Logger.Warn("starting a backup for the log archive failed; retrying", "reason", reason, "error", err)
		}
	}()
}

func (s *Store) archiveGauges() ops.Gauges {
	archiver := s.archiver.Load()
	if archiver == nil {
		return ops.Gauges{}
	}
	status := archiver.Status()
	out := ops.Gauges{
		ops.LogArchiveEntriesTotal:  float64(status.Entries),
		ops.LogArchiveBytesTotal:    float64(status.Bytes),
		ops.LogArchiveFailuresTotal: float64(status.Failed),
	}
	if status.Active {
		out[ops.LogArchiveIndex], out[ops.LogArchivePending] = float64(status.Archived), float64(status.Pending)
	}
	if status.Known {
		out[ops.LogArchiveGap] = 0
		if status.Gap != nil {
			out[ops.LogArchiveGap] = 1
		}
	}
	return out
}

var kindNotArchived = health.Register(health.Kind{
	Code: "log-not-archived", Severity: health.Warning, Alert: "FloebergLogNotArchived",
	Summary: "The latest changes are in no backup",
	Runbook: "troubleshooting.md#backups-fail",
})

func (s *Store) archiveProblems() []health.Problem {
	archiver := s.archiver.Load()
	if archiver == nil {
		return nil
	}
	var out []health.Problem
	add := func(text string) { out = append(out, kindNotArchived.Problemf("%s", text).WithPublic(text)) }
	status := archiver.Status()
	if status.Failures > 0 {
		add("the log can't be archived to the backup store")
	}
	if status.Gap != nil {
		add("entries are missing in the log archive until the next backup")
	}
	return out
}
