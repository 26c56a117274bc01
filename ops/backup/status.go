package backup

import (
	"fmt"
	"time"

	"github.com/floeberg/floeberg/internal/base/health"
)

var (
	kindFails = health.Register(health.Kind{
		Code: "backups-fail", Severity: health.Warning, Alert: "FloebergSnapshotsFail",
		Summary: "The backup store can't be written or read",
		Runbook: "troubleshooting.md#backups-fail",
	})
	kindDamaged = health.Register(health.Kind{
		Code: "backup-damaged", Severity: health.Warning,
		Summary: "The newest backup is damaged",
		Runbook: "backup.md#a-damaged-backup",
	})
	kindOld = health.Register(health.Kind{
		Code: "backup-overdue", Severity: health.Warning, Alert: "FloebergSnapshotOld",
		Summary: "The newest backup is too old, or there is none yet",
		Runbook: "troubleshooting.md#backups-fail",
	})
)

// Status is one node's view of the cluster's snapshots.
type Status struct {
	// Newest is nil if there is no snapshot or the store has not been listed yet.
	Newest *Manifest
	// AgeSeconds is the age of the newest snapshot. It is 0 if nothing has changed since that snapshot, and nil if there is no snapshot.
	AgeSeconds *float64
	// Writing is true while this node writes a snapshot.
	Writing bool
	// Problems lists the backup problems that this node sees.
	Problems []health.Problem
}

// overdue returns the age at which a snapshot counts as too old. The result exceeds the backup interval, because writing the next
// snapshot takes time.
func (k *Scheduler) overdue() time.Duration {
	return k.opts.Interval + max(k.opts.Interval/2, time.Minute)
}

// Status returns this node's view, without asking other nodes.
func (k *Scheduler) Status() Status {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := Status{Newest: k.newest, Writing: k.writing}
	warn := func(kind *health.Kind, public, detail string) {
		s.Problems = append(s.Problems, kind.Problemf("%s%s", public, detail).WithPublic(public))
	}
	if k.failed != nil {
		warn(kindFails, "backups can't be written to the backup store", fmt.Sprintf(" (%d attempts): %s", k.failures, k.failed))
	}
	if k.listFailed != nil {
		warn(kindFails, "the backup store can't be read", ": "+k.listFailed.Error())
	}
	if k.damage != nil {
		warn(kindDamaged, "the newest backup is damaged", fmt.Sprintf(" (%s): run floeberg backup create", k.damage))
	}
	switch {
	case k.newest != nil:
		age := time.Duration(0)
		if k.changed(k.newest) {
			age = max(k.opts.Now().Sub(k.newest.Time), 0)
		}
		seconds := age.Seconds()
		s.AgeSeconds = &seconds
		if age > k.overdue() {
			warn(kindOld, fmt.Sprintf("the newest backup is %s old", age.Round(time.Second)), "")
		}
	case k.listFailed == nil && !k.listed.IsZero() && !k.writing && time.Since(k.started) > time.Minute:
		warn(kindOld, "there is no backup of this cluster in the backup store yet", "")
	}
	if k.opts.ExtraProblems != nil {
		s.Problems = append(s.Problems, k.opts.ExtraProblems()...)
	}
	return s
}
